// A Fetch with the tagged field MoldauFillsGap comes from a broker that has lost a segment of one
// partition. Any replica answers it up to its log end offset, and says how far it has compacted.
// The other broker checks the records' leader epochs against its own log.
#include <cerrno>
#include <cstdint>
#include <memory>
#include <utility>

#include "broker/api/records/fetch.h"

namespace broker::api {
namespace {

constexpr std::uint64_t kGapReadBytes = 1 << 20;

struct GapAnswer {
  wire::FetchResponse response;
  base::Bytes records;
};

void read_for_gap(Partition& partition, base::Offset from, GapAnswer& answer) {
  auto& data = answer.response.responses.front().partitions.front();
  auto& replica = answer.response.moldau_replica;
  data.high_watermark = partition.bounds().visible.value();
  io::IoResult<LogSlice> slice;
  const bool is_open = partition.with_open_log([&](Log& log) {
    const base::Offset local_start = log.local_start_offset();
    if (local_start > log.start_offset()) data.moldau_copied_offset = local_start.value();
    replica.clean_end = log.compaction().marks.clean_end.value();
    replica.removed_end = log.compaction().marks.removed_end.value();
    if (from < local_start || from >= log.end_offset()) {
      replica.next_offset = from < local_start ? local_start.value() : INT64_MAX;
      return;
    }
    slice = log.read({.from = from,
                      .upper_bound = log.end_offset(),
                      .bytes_max = kGapReadBytes,
                      .may_block = true});
    if (!slice && slice.error().code == ENODATA) {
      const base::Offset until = log.next_gap(from)->until;
      replica.next_offset = until.value();
      ProducerStates behind({});
      (void)behind.load_snapshot(
          log.stored_snapshot(until).value_or(std::nullopt).value_or(base::Bytes()), until, 0);
      for (const ProducerEntry* open : behind.with_open_transactions())
        replica.open_transactions.push_back(
            {open->producer_id.value(), open->current_txn_first_offset->value()});
      slice = {};
    }
  });
  if (!is_open) return;
  answer.records.resize(slice ? slice->bytes.length : 0);
  const bool is_read =
      slice &&
      (answer.records.empty() ||
       slice->bytes.file->read_at(answer.records, slice->bytes.position) == answer.records.size());
  data.error_code = is_read ? wire::ErrorCode::kNone : wire::ErrorCode::kKafkaStorageError;
  if (is_read) data.records = wire::Records::of(answer.records);
}

}  // namespace

void fetch_for_gap(Context& context, const wire::FetchRequest& request,
                   Reply<wire::FetchResponse> reply) {
  if (!context.may.act_as_broker())
    return reply({.error_code = wire::ErrorCode::kClusterAuthorizationFailed});
  if (request.topics.size() != 1 || request.topics.front().partitions.size() != 1)
    return reply({.error_code = wire::ErrorCode::kInvalidRequest});
  const auto& topic = request.topics.front();
  const auto& wanted = topic.partitions.front();
  const auto answer = std::make_shared<GapAnswer>();
  answer->response.responses.push_back(
      {.topic_id = topic.topic_id,
       .partitions = {{.partition_index = wanted.partition,
                       .error_code = wire::ErrorCode::kNotLeaderOrFollower,
                       .records = wire::Records::of({})}}});
  auto partition = context.node.partitions->snapshot()->find(topic.topic_id, wanted.partition);
  if (partition == nullptr) return reply(answer->response);
  context.reactor.executor.blocking(
      [partition = std::move(partition), from = base::Offset(wanted.fetch_offset), answer] {
        read_for_gap(*partition, from, *answer);
      },
      [answer, reply = std::move(reply)]() mutable { reply(answer->response); });
}

}  // namespace broker::api
