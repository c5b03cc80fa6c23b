// Decides whether a consumer below the log's start goes on there instead of getting
// OFFSET_OUT_OF_RANGE, at which its auto.offset.reset could skip the records that are left.
#include <optional>
#include <string>

#include "broker/api/records/fetch.h"
#include "broker/api/records/fetch_position.h"
#include "broker/link/repeat_notices.h"
#include "common/record/builder.h"

namespace broker::api {

// Returns nothing for brokers, links, the command line and the gateway, which handle the error
// without skipping.
std::optional<std::string> FetchOperation::application_client_id(const Context& context) {
  const std::string& software = context.use.software_name;
  if (software.starts_with("moldau") ||
      (software == "unknown" && context.client_id.starts_with("broker-")))
    return std::nullopt;
  return std::string(context.client_id.substr(0, kNoticeClientIdBytesMax));
}

bool FetchOperation::continues_at_log_start(const Item& item) {
  const meta::ImagePtr image = node_.image();
  const base::Uuid id = item.partition->topic_id();
  const std::int32_t index = item.target->key.partition;
  const base::Offset from(item.target->fetch_offset);
  const base::Offset start = item.answer.log_start;
  if (is_in_leading_gap(meta::losses_of(*image, id, index), from, start)) return true;
  const meta::Topic* topic = image->topic(id);
  if (!application_client_id_ || topic == nullptr || !topic->mirror) return false;
  RepeatNotices notices(*node_.loss_reports, image, {.client_id = *application_client_id_},
                        node_.clock.wall_ms());
  return notices.passes(*topic, index, from, start);
}

// The first batch may begin with deleted records, which a consumer hides only if they are below its
// position. Returns a batch to send instead of the slice, if one is needed. That is empty only as a
// last resort, because KafkaJS and kafka-go advance only at a record.
std::optional<base::Bytes> FetchOperation::hide_deleted_records(io::FileSlice& slice,
                                                                base::Offset start) {
  constexpr std::size_t kRewrittenBytesMax = 64 << 20;
  base::Bytes empty =
      record::build_empty_batch({.base_offset = start - 1}, 0, record::kNoTimestamp);
  base::Bytes bytes(record::kLogOverhead);
  if (slice.file->read_at(bytes, slice.position) != bytes.size()) return empty;
  if (base::load_be<std::int64_t>(bytes.data()) >= start.value()) return std::nullopt;
  const std::size_t size =
      bytes.size() + base::load_be<std::uint32_t>(bytes.data() + record::Layout::kLength);
  if (size > slice.length) return base::Bytes();  // A later response has room for all of it.
  bytes.resize(size);
  if (slice.file->read_at(bytes, slice.position) != size) return empty;
  const auto batch = record::BatchView::parse(bytes);
  if (!batch) return empty;
  base::Bytes rest =
      record::without_records_below(*batch, start, kRewrittenBytesMax).value_or(empty);
  if (rest == empty || rest.size() > record::kHeaderSize || size == slice.length) return rest;
  slice.position += size;
  slice.length -= size;
  return std::nullopt;
}

}  // namespace broker::api
