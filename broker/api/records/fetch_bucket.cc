// The part of Fetch that names ranges in the bucket to a follower, instead of sending it records.
#include <algorithm>
#include <chrono>
#include <utility>

#include "broker/api/records/fetch.h"
#include "broker/replication/bucket/uploader.h"
#include "broker/tier/backup/ownership.h"
#include "broker/tier/tiering.h"

namespace broker::api {
namespace {

// While a fetch waits for an upload, appends make it read its partitions at most this often.
constexpr base::Duration kReadInterval = std::chrono::milliseconds(10);

}  // namespace

void FetchOperation::accept_ranges(std::int32_t bytes_max) {
  const auto image = node_.image();
  if (node_.tiering == nullptr || image->level() < base::kLossLevel) return;
  if (node_.tiering->ownership().is_read_only()) return;  // A drill writes nothing to the bucket.
  ranges_.emplace(node_.tiering->uploader(), bytes_max);
  const meta::Broker* follower = image->broker(follower_->id);
  if (follower != nullptr && !follower->rack.empty() &&
      follower->rack == node_.config.broker_rack) {
    ranges_->detour = transport::Route::kSameZone;
  } else if (bytes_max == 0) {
    ranges_->detour = transport::Route::kDownloadFailed;
  }
  follower_->awaits_uploads = !ranges_->detour;
}

void FetchOperation::begin_ranges() {
  ranges_->version = ranges_->uploader.version();
  ranges_->bytes = 0;
  ranges_->awaits_upload = false;
}

void FetchOperation::route(Item& item, const ReadRequest& request) {
  ReadAnswer& answer = item.answer;
  if (ranges_->detour) {
    item.delivery = {.route = *ranges_->detour};
    return;
  }
  // A follower that asks for one byte will not append it, and a throttle counts what is sent.
  if (answer.throttled || item.target->bytes_max <= 1 || !request.leader_epoch) {
    item.delivery = {.route = transport::Route::kCatchUp};
    return;
  }
  item.delivery =
      ranges_->uploader.deliver({.partition = {item.partition->topic_id(), item.partition->index()},
                                 .history = {*request.leader_epoch, answer.truncation_count},
                                 .follower = follower_->id,
                                 .from = request.from,
                                 .has_all_committed = request.from >= answer.high_watermark,
                                 .slice = *answer.slice,
                                 .bytes_max = ranges_->bytes_max - ranges_->bytes,
                                 .version = ranges_->version});
  if (item.delivery->route != transport::Route::kBucket) return;
  answer.slice.reset();
  ranges_->bytes += item.delivery->size();
  ranges_->awaits_upload = ranges_->awaits_upload || item.delivery->awaits_upload();
}

void FetchOperation::await_upload() {
  if (std::exchange(ranges_->awaited_version, ranges_->version) == ranges_->version) return;
  ranges_->uploader.await_version(ranges_->version, reactor_.executor, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->run_if_parked();
  });
}

// The partitions that own the operation may all have let go of it, so the reactor keeps it.
bool FetchOperation::defers_run() {
  if (!ranges_ || !ranges_->awaits_upload || !parked_) return false;
  if (std::exchange(is_run_posted_, true)) return true;
  reactor_.after(kReadInterval, [self = shared_from_this()] {
    self->is_run_posted_ = false;
    self->run_if_parked();
  });
  return true;
}

void FetchOperation::tell_ranges(Item& item, wire::FetchResponse::PartitionData& out) {
  const auto size = item.answer.slice ? item.answer.slice->bytes.length
                                      : static_cast<std::uint64_t>(item.delivery->size());
  ranges_->uploader.note_sent(item.delivery->route, size);
  out.moldau_ranges = item.delivery->ranges;
}

}  // namespace broker::api
