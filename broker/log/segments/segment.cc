#include "broker/log/segments/segment.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>

#include "common/base/crc32c.h"

namespace broker {

void OffsetEntry::encode(base::Bytes& to) const {
  const std::size_t at = to.size();
  to.resize(at + kSize);
  base::store_be(to.data() + at, relative);
  base::store_be(to.data() + at + 4, position);
}

OffsetEntry OffsetEntry::decode(const std::byte* from) {
  return {base::load_be<std::int32_t>(from), base::load_be<std::int32_t>(from + 4)};
}

void TimeEntry::encode(base::Bytes& to) const {
  const std::size_t at = to.size();
  to.resize(at + kSize);
  base::store_be(to.data() + at, timestamp);
  base::store_be(to.data() + at + 8, relative);
}

TimeEntry TimeEntry::decode(const std::byte* from) {
  return {base::load_be<std::int64_t>(from), base::load_be<std::int32_t>(from + 8)};
}

std::string segment_path(const std::string& directory, base::Offset base, std::string_view suffix) {
  char digits[24];
  std::snprintf(digits, sizeof digits, "%020lld", static_cast<long long>(base.value()));
  std::string path;
  path.reserve(directory.size() + 21 + suffix.size());
  path.append(directory).append("/").append(digits).append(suffix);
  return path;
}

Segment::Segment(FileCache& files, const std::string& directory, base::Offset base,
                 base::WallMs now)
    : created(now),
      base_(base),
      directory_(directory),
      log_file_(files, segment_path(directory, base, ".log")),
      offset_file_(files, segment_path(directory, base, ".index")),
      time_file_(files, segment_path(directory, base, ".timeindex")) {}

io::IoResult<base::Bytes> Segment::aborted_entries(io::Disk& disk) const {
  base::Bytes content;
  if (aborted.file_position() > 0) {
    const auto text = disk.read_file(path(".txnindex"));
    if (!text) return std::unexpected(text.error());
    const auto bytes =
        base::as_bytes(*text).first(std::min<std::size_t>(text->size(), aborted.file_position()));
    content.assign(bytes.begin(), bytes.end());
  }
  for (const AbortedEntry& entry : aborted.tail()) entry.encode(content);
  if (base::crc32c(content) != aborted_crc)
    return io::io_failure(ENOENT, path(".txnindex") + " has lost entries or is damaged");
  return content;
}

void Segment::set_aborted(base::BytesView entries) {
  aborted = {};
  aborted.set_persisted(entries.size() / kAbortedTxnSize);
  aborted_crc = base::crc32c(entries);
}

void Segment::add_aborted(const AbortedTxn& txn) {
  base::Bytes entry;
  append_aborted_txn(entry, txn);
  aborted_crc = base::crc32c(entry, aborted_crc);
  aborted.add({txn});
}

void Segment::start_empty() {
  offsets.set_persisted(0);
  times.set_persisted(0);
  set_aborted({});
  largest = TimeEntry{};
  last_time_entry = -1;
}

void Segment::add_batch(const record::BatchView& header, std::uint64_t batch_size,
                        std::uint32_t index_interval_bytes) {
  if (!first_batch_timestamp) first_batch_timestamp = header.max_timestamp();
  const std::int32_t last = relative(header.last_offset());
  if (header.max_timestamp() > largest->timestamp) *largest = {header.max_timestamp(), last};
  if (size - last_index_position > index_interval_bytes) {
    offsets.add({last, static_cast<std::int32_t>(size)});
    add_final_time_entry();
    last_index_position = size;
  }
  size += batch_size;
}

void Segment::add_final_time_entry() {
  if (largest->timestamp <= last_time_entry) return;
  times.add(*largest);
  last_time_entry = largest->timestamp;
}

Segment::Mark Segment::mark() const {
  return {.size = size,
          .offsets = offsets.count(),
          .times = times.count(),
          .aborted = aborted.count(),
          .last_index_position = last_index_position,
          .aborted_crc = aborted_crc,
          .largest = largest,
          .last_time_entry = last_time_entry,
          .first_batch_timestamp = first_batch_timestamp};
}

void Segment::rewind(const Mark& mark) {
  size = mark.size;
  offsets.drop_to(mark.offsets);
  times.drop_to(mark.times);
  aborted.drop_to(mark.aborted);
  aborted_crc = mark.aborted_crc;
  last_index_position = mark.last_index_position;
  largest = mark.largest;
  last_time_entry = mark.last_time_entry;
  first_batch_timestamp = mark.first_batch_timestamp;
}

}  // namespace broker
