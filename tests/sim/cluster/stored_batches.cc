#include "tests/sim/cluster/stored_batches.h"

#include <algorithm>

#include "common/base/check.h"
#include "common/client/batch_walk.h"
#include "common/record/batch_view.h"
#include "common/record/record_view.h"

namespace sim {

std::vector<std::string> segments_of(const SimDisk& disk, const std::string& partition) {
  std::vector<std::string> segments = disk.files();
  std::erase_if(segments, [&](const std::string& path) {
    return !path.contains("/" + partition + "/0") || !path.ends_with(".log");
  });
  std::ranges::sort(segments);
  return segments;
}

std::vector<base::Offset> batches_in(SimDisk& disk, const std::string& segment) {
  const std::string text = disk.read_file(segment).value_or("");
  record::BatchReader reader(base::as_bytes(text));
  std::vector<base::Offset> offsets;
  while (const auto batch = reader.next()) offsets.push_back(batch->base_offset());
  return offsets;
}

bool flip_in_batch(SimDisk& disk, const std::string& partition, base::Offset offset) {
  for (const std::string& segment : segments_of(disk, partition)) {
    const std::string text = disk.read_file(segment).value_or("");
    record::BatchReader reader(base::as_bytes(text));
    while (const auto batch = reader.next()) {
      if (batch->base_offset() != offset) continue;
      disk.flip_bit(segment, reader.position() - 2, 0);
      return true;
    }
  }
  return false;
}

bool is_intact(SimDisk& disk, const std::string& partition) {
  for (const std::string& segment : segments_of(disk, partition)) {
    const std::string text = disk.read_file(segment).value_or("");
    record::BatchReader reader(base::as_bytes(text));
    while (const auto batch = reader.next()) {
      if (!batch->crc_ok()) return false;
    }
    if (reader.error()) return false;
  }
  return true;
}

std::string batches_from(broker::Log& log, base::Offset from) {
  std::string all;
  from = std::max(from, log.start_offset());
  while (from < log.end_offset()) {
    const auto slice = log.read(
        {.from = from, .upper_bound = log.end_offset(), .bytes_max = 1 << 24, .may_block = true});
    if (!slice || slice->bytes.length == 0) break;
    base::Bytes part(slice->bytes.length);
    CHECK(slice->bytes.file->read_at(part, slice->bytes.position).has_value());
    record::BatchReader reader(part);
    while (const auto batch = reader.next()) from = batch->next_offset();
    CHECK(!reader.error());
    all += base::as_text(part);
  }
  return all;
}

KeyValues committed_values(broker::Partition& replica, base::Offset end) {
  return replica.with_log([&](broker::Log& log) {
    end = log.producers().last_stable_offset(end);
    const auto aborted = log.aborted_transactions(log.start_offset(), log.end_offset()).value();
    const std::string bytes = batches_from(log, base::Offset(0));
    KeyValues values;
    const auto apply = [&values](const client::FetchedRecord& record) {
      const std::string key(record.key.value());
      values.erase(key);
      if (record.value) values.emplace(key, *record.value);
      return true;
    };
    record::BatchReader batches(base::as_bytes(bytes));
    for (auto batch = batches.next(); batch && batch->base_offset() < end; batch = batches.next()) {
      const auto covers = [&](const broker::AbortedTxn& txn) {
        return txn.producer_id == batch->producer_id() &&
               txn.first_offset <= batch->last_offset() && batch->base_offset() <= txn.last_offset;
      };
      if (batch->is_control() || std::ranges::any_of(aborted, covers)) continue;
      CHECK(client::walk_batches(batch->bytes(), 0, {}, {}, apply).has_value());
    }
    return values;
  });
}

}  // namespace sim
