// Decides whether a consumer below the log's start goes on there instead of getting
// OFFSET_OUT_OF_RANGE, at which its auto.offset.reset could skip the records that are left.
#include <vector>

#include "broker/api/records/fetch.h"
#include "broker/link/core/repeated_records.h"
#include "broker/membership/loss_reports.h"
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

// The consumer gets an empty batch that ends at the start, as after a compaction. The first real
// batch may begin with deleted records, which a consumer hides only if they are below its position.
void FetchOperation::move_to_log_start(const Item& item, wire::FetchResponse::PartitionData& out) {
  const meta::ImagePtr image = node_.image();
  const base::Uuid id = item.partition->topic_id();
  const std::int32_t index = item.target->key.partition;
  const base::Offset from(item.target->fetch_offset);
  const base::Offset start = item.answer.log_start;
  const meta::Topic* topic = image->topic(id);
  if (!application_client_id_ || from >= start || topic == nullptr || !topic->mirror) return;
  LossReports& reports = *node_.loss_reports;
  const std::vector<meta::Loss> topic_losses = reports.of(id, -1);
  std::vector<meta::Loss> partition_losses = reports.of(id, index);
  for (const meta::Loss& each : reports.unrecorded()) {
    if (each.topic_id == id && each.partition == index) partition_losses.push_back(each);
  }
  const PassedFetch passed{
      *topic, index, from, start, topic_losses, partition_losses, *application_client_id_};
  if (!passed.continues_at_log_start(node_.clock.wall_ms())) return;
  if (passed.needs_loss()) reports.record(passed.loss());
  out.error_code = wire::ErrorCode::kNone;
  out.records = wire::Records::of(empty_batches_.emplace_back(
      record::build_empty_batch({.base_offset = start - 1}, 0, record::kNoTimestamp)));
}

}  // namespace broker::api
