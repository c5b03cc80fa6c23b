// Decides whether a consumer below the log's start goes on there instead of getting
// OFFSET_OUT_OF_RANGE, at which its auto.offset.reset could skip the records that are left.
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "broker/api/records/fetch.h"
#include "broker/api/records/fetch_position.h"
#include "broker/link/links.h"
#include "broker/link/repeat_lookup.h"
#include "common/record/builder.h"

namespace broker::api {
namespace {

// The first batch may begin with deleted records, which a consumer hides only if they are below its
// position. Returns the records to send instead of the slice, if they differ. After an error, an
// empty batch moves the consumer to the start, where it fetches as usual.
std::optional<base::Bytes> hide_deleted_records(const io::FileSlice& slice, base::Offset start) {
  constexpr std::size_t kDecompressedBytesMax = 64 << 20;
  base::Bytes empty =
      record::build_empty_batch({.base_offset = start - 1}, 0, record::kNoTimestamp);
  base::Bytes bytes(sizeof(std::int64_t));
  if (slice.file->read_at(bytes, slice.position) != bytes.size()) return empty;
  if (base::load_be<std::int64_t>(bytes.data()) >= start.value()) return std::nullopt;
  bytes.resize(slice.length);
  if (slice.file->read_at(bytes, slice.position) != bytes.size()) return empty;
  const auto first = record::BatchView::parse(bytes);
  if (!first) return empty;
  auto records = record::without_records_below(*first, start, kDecompressedBytesMax);
  if (!records) return empty;
  const base::BytesView rest = base::BytesView(bytes).subspan(first->total_size());
  records->insert(records->end(), rest.begin(), rest.end());
  return std::move(*records);
}

}  // namespace

// Returns nothing for brokers, links, the command line and the gateway, which handle the error
// without skipping. Brokers send no software name, but applications with such a new Fetch do.
std::optional<group::Fetcher> FetchOperation::application_of(const Context& context) {
  constexpr std::int16_t kBrokerVersionMin = 12;
  constexpr std::size_t kNamedClientBytesMax = 255;
  const std::string& software = context.use.software_name;
  if (software.starts_with("moldau") ||
      (software == "unknown" && context.version >= kBrokerVersionMin && context.caller.is_peer()))
    return std::nullopt;
  return group::Fetcher{group::reader_id_of(context.caller.user(), context.client_id),
                        group::member_reader_id_of(context.peer.host, context.client_id),
                        std::string(context.client_id.substr(0, kNamedClientBytesMax))};
}

tier::TieredReader::Outcome FetchOperation::on_out_of_range(Item& item,
                                                            const ReadRequest& request) {
  constexpr auto kAnswered = tier::TieredReader::Outcome::kAnswered;
  const meta::ImagePtr image = node_.image();
  const base::Uuid id = item.partition->topic_id();
  const std::int32_t index = item.target->key.partition;
  const base::Offset start = item.answer.log_start;
  if (is_in_leading_gap(meta::losses_of(*image, id, index), request.from, start))
    return read_from_log_start(item, request);
  const meta::Topic* topic = image->topic(id);
  if (!application_ || request.from >= start || topic == nullptr ||
      !may_have_repeats(*image, *topic))
    return kAnswered;
  if (!repeats_) passed_topics_.insert(topic->name);
  const bool is_known = repeats_ && repeats_->is_complete() && passed_topics_.contains(topic->name);
  FollowedBounds copied{.log_start = start.value()};
  if (topic->mirror && topic->mirror->is_promoted()) {
    const base::LeaderEpoch last_copied(topic->mirror->promoted_epoch.value() - 1);
    if (const auto promotion = item.partition->end_of_epoch(last_copied))
      copied.promotion = promotion->start.value();
  }
  if (const auto position =
          repeats_ ? repeats_->decide(*topic, index, request.from.value(), copied) : std::nullopt) {
    node_.links->repeats().report(*position);
    if (position->continues_at_log_start()) return read_from_log_start(item, request);
  }
  if (is_known) return kAnswered;
  const Partition::Bounds bounds = item.partition->bounds();
  item.awaits_repeats = true;
  item.answer = {
      .high_watermark = bounds.visible, .last_stable = bounds.last_stable, .log_start = start};
  return kAnswered;
}

void FetchOperation::look_up_repeats() {
  auto done = [self = shared_from_this()](RepeatSearch found) {
    self->repeats_ = std::move(found);
    self->run();
  };
  stop_waiting();
  node_.links->repeats().run(reactor_, passed_topics_, *application_, std::move(done));
}

tier::TieredReader::Outcome FetchOperation::read_from_log_start(Item& item, ReadRequest request) {
  ReadAnswer& answer = item.answer;
  request.last_fetched_epoch.reset();
  auto outcome = tier::TieredReader::Outcome::kAnswered;
  const auto read_from = [&](base::Offset from) {
    request.from = from;
    answer = {};
    outcome = reader_.read(*item.partition, request, answer);
  };
  // The start may rise between two reads.
  const auto is_passed = [&] {
    return answer.error == wire::ErrorCode::kOffsetOutOfRange && request.from < answer.log_start;
  };
  while (is_passed()) {
    read_from(answer.log_start);
    auto records =
        answer.slice ? hide_deleted_records(answer.slice->bytes, request.from) : std::nullopt;
    if (!records) continue;
    // KafkaJS and kafka-go advance only at a record, and compaction may have left none in this
    // batch.
    const auto first = record::BatchView::parse(*records);
    const base::Offset end = read_committed_ ? answer.last_stable : answer.high_watermark;
    if (first && first->count() == 0 && request.from < first->next_offset() &&
        first->next_offset() < end) {
      read_from(first->next_offset());
    } else {
      item.rewritten = std::make_unique<base::Bytes>(std::move(*records));
    }
  }
  return outcome;
}

}  // namespace broker::api
