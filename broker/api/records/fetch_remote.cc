// The part of Fetch that waits for records which are only in the bucket.
#include <algorithm>
#include <chrono>
#include <utility>

#include "broker/api/records/fetch.h"

namespace broker::api {

void FetchOperation::note_missing_remote() {
  lacks_remote_ = true;
  if (remote_deadline_) return;
  remote_deadline_ = reactor_.executor.now() +
                     std::min(reader_.remote_wait_max(), std::chrono::milliseconds(kWaitMsMax));
}

void FetchOperation::run_if_parked() {
  if (!answered_ && std::exchange(parked_, false)) shared_from_this()->run();
}

// As in Kafka, remote.fetch.max.wait.ms applies even if the client asked for a shorter wait.
base::Instant FetchOperation::wait_end() const {
  return lacks_remote_ && bytes_ == 0 ? std::max(deadline_, *remote_deadline_) : deadline_;
}

}  // namespace broker::api
