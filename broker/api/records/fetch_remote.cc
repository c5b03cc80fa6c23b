// The part of Fetch that reads offsets which are only in the bucket.
#include <algorithm>
#include <chrono>
#include <memory>

#include "broker/api/records/fetch.h"
#include "broker/tier/read/remote_reader.h"

namespace broker::api {

void FetchOperation::read_remote(Item& item, const ReadRequest& request) {
  tier::RemoteReader* reader = node_.remote_reader;
  if (reader == nullptr) {
    item.answer.error = wire::ErrorCode::kKafkaStorageError;
    return;
  }
  if (remote_wait_ == nullptr) {
    remote_deadline_ =
        reactor_.executor.now() +
        std::chrono::milliseconds(std::min(reader->limits().fetch_max_wait_ms, kWaitMsMax));
    remote_wait_ = std::make_shared<tier::RemoteWait>(reactor_.executor, [this] {
      if (answered_ || !parked_) return;
      const auto self = shared_from_this();
      parked_ = false;
      run();
    });
  }
  const auto read = reader->read(*item.partition, request, item.answer, *remote_wait_);
  if (read) return;
  lacks_remote_ = true;
  if (!read.error().failure.empty()) item.answer.error = wire::ErrorCode::kKafkaStorageError;
}

// As in Kafka, remote.fetch.max.wait.ms applies even if the client asked for a shorter wait.
base::Instant FetchOperation::wait_end() const {
  return lacks_remote_ && bytes_ == 0 ? std::max(deadline_, remote_deadline_) : deadline_;
}

}  // namespace broker::api
