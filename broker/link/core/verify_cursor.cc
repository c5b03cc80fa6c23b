#include "broker/link/core/verify_cursor.h"

#include <utility>

#include "broker/link/core/limits.h"
#include "common/wire/reader.h"
#include "common/wire/writer.h"

namespace broker {
namespace {

// Brokers of two releases may take turns during an upgrade, so a change of the format raises this.
constexpr std::int8_t kCursorFormat = 1;
// Adding the time of a call to this cannot overflow.
constexpr std::int64_t kCursorMillisecondsMax = std::int64_t{1} << 40;

void write_partition_cursor(wire::Writer& out, const VerifiedPartition& partition) {
  const LogComparison& log = partition.log;
  out.write_uuid(partition.topic_id);
  out.write_number(partition.index);
  out.write_number(partition.wanted_bytes);
  out.write_number(partition.failing_ms);
  out.write_number(std::to_underlying(log.stage));
  out.write_number(log.next);
  out.write_number(log.end);
  out.write_number(log.steps_ahead);
  out.write_number(log.difference_count);
  for (const bool flag : {partition.has_range, log.is_compacted, log.has_source_moved_on,
                          log.has_mirror_moved_on, log.has_begun}) {
    out.write_number(flag);
  }
  out.write_number(static_cast<std::uint32_t>(log.unexplained.size()));
  for (const auto& [key, record] : log.unexplained) {
    out.write_number(key);
    out.write_number(record.offset);
    out.write_number(record.producer_id);
    out.write_number(record.is_at_source);
  }
}

template <class Number>
Number read_up_to(wire::Reader& in, Number max) {
  const auto value = in.read_number<Number>("cursor");
  if (std::cmp_greater_equal(value, 0) && value <= max) return value;
  in.fail("cursor", "a number is out of range");
  return 0;
}

VerifiedPartition read_partition_cursor(wire::Reader& in, std::uint32_t& unexplained_left) {
  VerifiedPartition partition{.topic_id = in.read_uuid("cursor")};
  LogComparison& log = partition.log;
  partition.index = read_up_to<std::int32_t>(in, INT32_MAX);
  partition.wanted_bytes = read_up_to(in, kVerifyRoundBytes);
  partition.failing_ms = read_up_to(in, kCursorMillisecondsMax);
  log.stage = LogComparison::Stage{read_up_to(in, std::to_underlying(LogComparison::Stage::kDone))};
  log.next = read_up_to<std::int64_t>(in, INT64_MAX);
  log.end = read_up_to<std::int64_t>(in, INT64_MAX);
  log.steps_ahead = read_up_to(in, kVerifyStepsAheadMax);
  log.difference_count = read_up_to(in, kVerifyPartitionDifferencesMax);
  for (bool* flag : {&partition.has_range, &log.is_compacted, &log.has_source_moved_on,
                     &log.has_mirror_moved_on, &log.has_begun}) {
    *flag = in.read_number<bool>("cursor");
  }
  std::uint32_t count = read_up_to(in, unexplained_left);
  unexplained_left -= count;
  for (; count > 0 && in.ok(); --count) {
    UnexplainedRecord& record = log.unexplained[in.read_number<std::uint64_t>("cursor")];
    record.offset = read_up_to<std::int64_t>(in, INT64_MAX);
    record.producer_id = in.read_number<std::int64_t>("cursor");
    record.is_at_source = in.read_number<bool>("cursor");
  }
  return partition;
}

}  // namespace

void VerifyCursor::begin_next_phase() {
  *this = {.phase = Phase{static_cast<std::uint8_t>(std::to_underlying(phase) + 1)}};
}

std::string encode_cursor(const VerifyCursor& cursor) {
  if (cursor.phase == VerifyCursor::Phase::kDone) return "";
  wire::Writer out;
  out.write_number(kCursorFormat);
  out.write_number(std::to_underlying(cursor.phase));
  out.write_string("cursor", cursor.name, false);
  out.write_number(cursor.partition);
  out.write_number(static_cast<std::uint32_t>(cursor.partitions.size()));
  for (const VerifiedPartition& partition : cursor.partitions)
    write_partition_cursor(out, partition);
  out.write_number(cursor.recheck.waited_ms);
  out.write_number(cursor.recheck.is_open);
  out.write_number(static_cast<std::uint32_t>(cursor.recheck.since_ms.size()));
  for (const auto& [hash, since] : cursor.recheck.since_ms) {
    out.write_number(hash);
    out.write_number(since);
  }
  return std::string(base::as_text(out.bytes()));
}

std::optional<VerifyCursor> decode_cursor(std::string_view bytes) {
  VerifyCursor cursor;
  if (bytes.empty()) return cursor;
  wire::Reader in(base::as_bytes(bytes));
  if (in.read_number<std::int8_t>("cursor") != kCursorFormat) return std::nullopt;
  cursor.phase =
      VerifyCursor::Phase{read_up_to(in, std::to_underlying(VerifyCursor::Phase::kAcls))};
  cursor.name = in.read_string("cursor", false);
  cursor.partition = read_up_to<std::int32_t>(in, INT32_MAX);
  std::uint32_t unexplained_left = kVerifyUnexplainedMax;
  for (auto count = read_up_to<std::uint32_t>(in, kVerifyPartitionsAtOnce); count > 0 && in.ok();
       --count)
    cursor.partitions.push_back(read_partition_cursor(in, unexplained_left));
  cursor.recheck.waited_ms = read_up_to(in, kCursorMillisecondsMax);
  cursor.recheck.is_open = in.read_number<bool>("cursor");
  for (auto count = read_up_to<std::uint32_t>(in, kVerifySuspicionsMax); count > 0 && in.ok();
       --count) {
    const auto hash = in.read_number<std::uint64_t>("cursor");
    cursor.recheck.since_ms[hash] = read_up_to(in, kCursorMillisecondsMax);
  }
  if (!in.ok() || in.remaining() > 0) return std::nullopt;
  return cursor;
}

}  // namespace broker
