#include "common/client/record_accumulator.h"

#include <algorithm>
#include <string>
#include <utility>

#include "common/client/limits.h"
#include "common/record/batch_view.h"
#include "common/record/compress.h"
#include "common/record/record_view.h"

namespace client {
namespace {

std::optional<base::BytesView> view_of(const std::optional<std::string>& text) {
  return text ? std::optional(base::as_bytes(*text)) : std::nullopt;
}

// This is an upper bound, because lengths and deltas are varints.
std::size_t encoded_size_max(const OutgoingRecord& record) {
  constexpr std::size_t kPerRecord = 36;
  constexpr std::size_t kPerHeader = 10;
  const auto size_of = [](const std::optional<std::string>& text) {
    return text ? text->size() : 0;
  };
  std::size_t size = kPerRecord + size_of(record.key) + size_of(record.value);
  for (const auto& [name, value] : record.headers)
    size += kPerHeader + name.size() + size_of(value);
  return size;
}

}  // namespace

RecordAccumulator::Open RecordAccumulator::new_batch() const {
  return {.builder = record::BatchBuilder({.codec = codec_})};
}

RecordAccumulator::Batch RecordAccumulator::finish(Open& open) {
  open.batch.bytes = open.builder.build();
  return std::move(open.batch);
}

std::size_t RecordAccumulator::add(std::int32_t partition, const OutgoingRecord& record,
                                   base::WallMs timestamp, std::uint64_t index) {
  auto found = open_.find(partition);
  if (found == open_.end()) {
    found = open_.emplace(partition, new_batch()).first;
  } else if (found->second.builder.uncompressed_size() + encoded_size_max(record) >
             kBatchBytesMax) {
    ready_[partition].push_back(finish(found->second));
    found->second = new_batch();
  }
  Open& open = found->second;
  std::vector<record::HeaderView> headers;
  headers.reserve(record.headers.size());
  for (const auto& [name, value] : record.headers) headers.push_back({name, view_of(value)});
  const std::size_t before = open.builder.uncompressed_size();
  open.builder.add(timestamp, view_of(record.key), view_of(record.value), headers);
  open.batch.indexes.push_back(index);
  open.batch.timestamps.push_back(timestamp);
  return open.builder.uncompressed_size() - before;
}

void RecordAccumulator::close_all() {
  for (auto& [partition, open] : open_) ready_[partition].push_back(finish(open));
  open_.clear();
}

std::vector<std::int32_t> RecordAccumulator::ready_partitions() const {
  std::vector<std::int32_t> partitions;
  partitions.reserve(ready_.size());
  for (const auto& [partition, batches] : ready_) partitions.push_back(partition);
  return partitions;
}

RecordAccumulator::Batch RecordAccumulator::pop(std::int32_t partition) {
  std::deque<Batch>& batches = ready_.at(partition);
  Batch batch = std::move(batches.front());
  batches.pop_front();
  if (batches.empty()) ready_.erase(partition);
  return batch;
}

bool RecordAccumulator::split_front(std::int32_t partition) {
  Batch& whole = front(partition);
  const std::size_t count = whole.indexes.size();
  if (count < 2) return false;
  const auto view = record::BatchView::parse(whole.bytes);
  if (!view) return false;
  const auto section = record::decompress(codec_, view->records(), kDecompressedBytesMax);
  if (!section) return false;
  record::RecordReader reader(*section, view->count());
  record::RecordView record;
  Open halves[] = {new_batch(), new_batch()};
  for (std::size_t i = 0; i < count && reader.next(record); ++i) {
    std::vector<record::HeaderView> headers;
    for (const auto& header : record.headers) headers.push_back(header);
    Open& half = halves[i < count / 2 ? 0 : 1];
    half.builder.add(whole.timestamps[i], record.key, record.value, headers);
    half.batch.indexes.push_back(whole.indexes[i]);
    half.batch.timestamps.push_back(whole.timestamps[i]);
  }
  whole = finish(halves[1]);
  ready_.at(partition).push_front(finish(halves[0]));
  return true;
}

std::optional<std::uint64_t> RecordAccumulator::first_index() const {
  std::optional<std::uint64_t> first;
  const auto consider = [&](const Batch& batch) {
    first = std::min(first.value_or(UINT64_MAX), batch.indexes.front());
  };
  for (const auto& [partition, open] : open_) consider(open.batch);
  for (const auto& [partition, batches] : ready_) consider(batches.front());
  return first;
}

}  // namespace client
