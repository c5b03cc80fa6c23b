#include "broker/tier/read/tiered_reader.h"

#include "broker/tier/read/remote_reader.h"

namespace broker::tier {

TieredReader::Outcome TieredReader::read_remote(Partition& partition, const ReadRequest& request,
                                                ReadAnswer& answer) {
  if (remote_ == nullptr) {
    failure_ = "Partition " + partition.name().to_string() + " cannot be read at offset " +
               std::to_string(request.from.value()) + ": the broker has no bucket.";
  } else {
    if (wait_ == nullptr) wait_ = std::make_shared<RemoteWait>(home_, retry_);
    auto found = remote_->read(partition, request, answer, *wait_);
    if (found) return Outcome::kAnswered;
    failure_ = std::move(found.error().failure);
    if (failure_.empty()) return Outcome::kWaiting;
  }
  answer.error = wire::ErrorCode::kKafkaStorageError;
  return Outcome::kFailed;
}

std::chrono::milliseconds TieredReader::remote_wait_max() const {
  return std::chrono::milliseconds(remote_ == nullptr ? 0 : remote_->limits().fetch_max_wait_ms);
}

void TieredReader::count_remote(std::uint64_t size) const { remote_->stats().read_bytes += size; }

void TieredReader::warm_up(std::vector<io::FileSlice> slices, io::Executor::Work done) {
  ++warm_ups_;
  home_.blocking(
      [slices = std::move(slices)] {
        for (const auto& slice : slices) slice.file->prefetch(slice.position, slice.length);
      },
      std::move(done));
}

}  // namespace broker::tier
