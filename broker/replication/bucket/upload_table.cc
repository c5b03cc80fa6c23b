#include "broker/replication/bucket/upload_table.h"

#include <algorithm>

namespace broker::transport {

Delivery UploadTable::deliver(const Demand& demand, base::Instant now) {
  const auto found = streams_.find(demand.partition);
  Stream* stream = found == streams_.end() ? nullptr : &found->second;
  if (stream == nullptr || stream->history != demand.history) {
    if (!demand.has_all_committed) return {.route = Route::kCatchUp};
    stream = &streams_[demand.partition];
    *stream = {.id = ++last_stream_id_,
               .history = demand.history,
               .published_end = demand.from,
               .uploading_end = demand.from};
  }
  if (stream->is_given_up) return {.route = Route::kCatchUp};
  Delivery delivery =
      demand.from >= stream->published_end ? Delivery{} : ranges_of(*stream, demand);
  if (delivery.route == Route::kBucket) {
    stream->wanted_at = std::max(stream->wanted_at, now);
    stream->follower_bits |= std::uint64_t{1}
                             << (static_cast<std::uint32_t>(demand.follower.value()) % 64U);
  }
  return delivery;
}

Delivery UploadTable::ranges_of(const Stream& stream, const Demand& demand) {
  const io::FileSlice& wanted = demand.slice.bytes;
  auto at = std::ranges::find_if(stream.ranges, [&](const Range& range) {
    return range.file_position <= wanted.position &&
           std::cmp_less(wanted.position - range.file_position, range.place.length) &&
           range.file.lock() == wanted.file;
  });
  if (at == stream.ranges.end()) return {.route = Route::kCatchUp};
  Delivery delivery;
  const auto skipped = static_cast<std::int32_t>(wanted.position - at->file_position);
  for (std::int64_t size = 0;
       at != stream.ranges.end() && at->version <= demand.version && size < demand.bytes_max;
       ++at) {
    delivery.ranges.push_back(at->place);
    size += at->place.length;
  }
  if (!delivery.ranges.empty()) delivery.ranges.front().skipped = skipped;
  return delivery;
}

std::vector<UploadTable::Cursor> UploadTable::begin_round(base::Instant now,
                                                          base::Instant wanted_since) {
  std::erase_if(streams_,
                [&](const auto& each) { return now - each.second.wanted_at > retention_; });
  std::multimap<std::uint64_t, Cursor> by_followers;
  for (auto& [partition, stream] : streams_) {
    std::erase_if(stream.ranges,
                  [&](const Range& range) { return now - range.published_at > retention_; });
    if (stream.is_given_up || stream.wanted_at < wanted_since) continue;
    by_followers.emplace(stream.follower_bits,
                         Cursor{partition, stream.id, stream.history, stream.uploading_end});
  }
  std::vector<Cursor> cursors;
  cursors.reserve(by_followers.size());
  for (const auto& [bits, cursor] : by_followers) cursors.push_back(cursor);
  return cursors;
}

void UploadTable::publish(const Cursor& cursor, const LogSlice& slice, const ObjectRange& range,
                          base::Instant now) {
  Stream* stream = find(cursor);
  if (stream == nullptr) return;
  stream->published_end = slice.end_bound;
  stream->ranges.push_back({slice.bytes.file, slice.bytes.position, range, version_ + 1, now});
}

void UploadTable::advance(const Cursor& cursor, base::Offset end) {
  if (Stream* stream = find(cursor)) stream->uploading_end = end;
}

void UploadTable::give_up(const Cursor& cursor) {
  if (Stream* stream = find(cursor)) stream->is_given_up = true;
}

UploadTable::Stream* UploadTable::find(const Cursor& cursor) {
  const auto found = streams_.find(cursor.partition);
  return found != streams_.end() && found->second.id == cursor.stream_id ? &found->second : nullptr;
}

}  // namespace broker::transport
