// Brokers are stopped one after another while transactions run, and several of them then lose old
// segments of a plain, a compacted or a tiered topic, or a transaction index. The last in-sync
// replica starts first. A consumer never gets an aborted record, and never passes a record that a
// replica or the bucket still has, or that no loss names. In the end all replicas are in sync and
// agree.
#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/log/segments/segment_name.h"
#include "common/record/record_view.h"
#include "common/wire/msg/alter_partition_reassignments_request.h"
#include "common/wire/msg/alter_partition_reassignments_response.h"
#include "common/wire/msg/fetch_request.h"
#include "common/wire/msg/fetch_response.h"
#include "common/wire/msg/incremental_alter_configs_request.h"
#include "common/wire/msg/incremental_alter_configs_response.h"
#include "common/wire/msg/list_offsets_request.h"
#include "common/wire/msg/list_offsets_response.h"
#include "tests/sim/cluster/clients/step_producer.h"
#include "tests/sim/cluster/disk_backup.h"
#include "tests/sim/cluster/stored_batches.h"
#include "tests/sim/cluster/tier/tiered_cluster.h"
#include "tests/sim/cluster/workloads.h"

namespace sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr const char* kLossy = "lossy";

struct Consumed {
  std::string key;
  std::optional<std::string> value;
  base::WallMs timestamp = 0;
  bool is_transactional = false;
};
struct Consumption {
  std::map<std::int64_t, Consumed> records;
  std::int64_t position = 0;
};

// Adds what a consumer with read_committed takes from one answer.
void take_committed(const auto& data, Consumption& into) {
  record::BatchReader batches(data.records.bytes);
  auto coming = data.aborted_transactions.value();
  std::set<std::int64_t> aborted;
  while (const auto batch = batches.next()) {
    std::erase_if(coming, [&](const auto& txn) {
      if (txn.first_offset > batch->last_offset().value()) return false;
      aborted.insert(txn.producer_id);
      return true;
    });
    into.position = batch->next_offset().value();
    if (batch->is_control()) aborted.erase(batch->producer_id().value());
    if (batch->is_control() || aborted.contains(batch->producer_id().value())) continue;
    record::RecordReader records(batch->records(), batch->count());
    for (record::RecordView each; records.next(each);) {
      Consumed& taken = into.records[batch->base_offset().value() + each.offset_delta];
      taken = {std::string(base::as_text(each.key.value())), std::nullopt, batch->max_timestamp(),
               batch->is_transactional()};
      if (each.value) taken.value = base::as_text(*each.value);
    }
  }
}

KeyValues table_of(const Consumption& consumed) {
  KeyValues values;
  for (const auto& [offset, each] : consumed.records) {
    values.erase(each.key);
    if (each.value) values.emplace(each.key, *each.value);
  }
  return values;
}

class LostSegmentsRun : private OwnedBucket, private OperatedCluster {
 public:
  explicit LostSegmentsRun(World& at)
      : OwnedBucket{SimBucket(at)},
        OperatedCluster(at, {.controllers = 1, .bucket = at.seed() % 3 == 2 ? &bucket : nullptr}) {}

  void run() {
    start_and_create();
    BrokerMachine& last = any_broker();
    write_while_stopping_others(last);
    if (world.failed()) return;
    lose_segments(last);
    if (is_tiered_ && random.chance(1, 2))
      bucket.faults.error = io::ObjectError::Kind::kUnavailable;
    last.start();
    if (!await([&] { return leader_of(kLossy) != nullptr; }, "the last replica does not lead"))
      return;
    // The first look may come before the leader knows what the bucket has.
    for (int i = 0; i < 2; ++i) {
      check_consumer(consume(/*waits=*/false));
      check_time_lookup();
      world.run_for(seconds(random.between(1, 6)));
    }
    put(plain_, "later", "later");
    if (random.chance(1, 2)) stop(last, random.chance(1, 2));
    start_all();
    for (std::uint64_t crashes = random.below(3); crashes > 0; --crashes) {
      world.run_for(milliseconds(random.between(0, 3000)));
      any_broker().crash(random.chance(1, 2));
      start_all();
    }
    world.run_for(seconds(5));
    bucket.faults.error.reset();
    compare();
  }

 private:
  bool await(const std::function<bool()>& is_done, const std::string& otherwise) {
    if (!world.run_until(is_done, seconds(60)) && !world.failed())
      cluster.facts.no_progress(otherwise);
    return !world.failed();
  }

  void start_and_create() {
    for (const auto& each : cluster.brokers) {
      each->given["transaction.state.log.min.isr"].value = "1";
      each->given["log.cleaner.backoff.ms"].value =
          std::to_string(random.chance(1, 4) ? 3'600'000 : random.between(200, 8000));
      each->given["moldau.cleaner.wait.for.offline.replicas"].value =
          random.chance(3, 4) ? "true" : "false";
    }
    cluster.start();
    InsistentAdmin::NewTopic topic{.name = kLossy,
                                   .configs = {{"min.insync.replicas", "1"},
                                               {"retention.ms", "-1"},
                                               {"internal.segment.bytes", "1024"},
                                               {"segment.ms", "1500"}}};
    if (is_compacted_) {
      topic.configs.insert({{"cleanup.policy", "compact"},
                            {"delete.retention.ms", "500"},
                            {"min.cleanable.dirty.ratio", "0.01"}});
    } else if (is_tiered_) {
      topic.configs.insert({{"remote.storage.enable", "true"},
                            {"local.retention.ms", random.chance(1, 2) ? "4000" : "-1"}});
    }
    admin.create(topic);
  }

  void put(StepProducer& producer, const std::string& key,
           const std::optional<std::string>& value) {
    if (!producer.write(key, value) && !world.failed()) cluster.facts.no_progress("a write fails");
  }

  // Two transactional producers keep transactions open across segments.
  void write_while_stopping_others(BrokerMachine& last) {
    constexpr std::uint64_t kSteps = 60;
    std::vector<StepProducer> producers{{world, admin, kLossy, "a"}, {world, admin, kLossy, "b"}};
    std::vector<std::optional<bool>> commits(producers.size());
    std::map<std::int32_t, std::uint64_t> stops_at;
    for (const auto& each : cluster.brokers) stops_at[each->id()] = random.below(kSteps * 2);
    const std::uint64_t uploads_until = random.below(kSteps * 2);
    for (StepProducer& each : producers) expect(each.init(), "a producer does not start");
    for (std::uint64_t step = 0; step < kSteps && !world.failed(); ++step) {
      for (const auto& each : cluster.brokers) {
        if (each.get() != &last && stops_at[each->id()] == step) stop(*each, random.chance(1, 2));
      }
      if (is_tiered_ && step == uploads_until) stop_copying();
      const std::string key = std::to_string(is_compacted_ ? random.below(25) : step);
      const std::string value = std::to_string(step) + std::string(100, '.');
      const std::size_t who = random.below(producers.size() + 1);
      if (who == producers.size()) {
        put(plain_, key,
            is_compacted_ && random.chance(1, 2) ? std::nullopt : std::optional(value));
      } else if (commits[who] && random.chance(1, 3)) {
        expect(producers[who].end(*std::exchange(commits[who], std::nullopt)),
               "a transaction does not end");
      } else {
        if (!commits[who]) expect(producers[who].begin(), "a transaction does not begin");
        commits[who] = commits[who].value_or(random.chance(1, 2));
        put(producers[who], key, *commits[who] ? value : "aborted");
      }
      world.run_for(milliseconds(random.between(50, 400)));
    }
    for (std::size_t who = 0; who < producers.size(); ++who) {
      if (commits[who]) expect(producers[who].end(*commits[who]), "a transaction does not end");
    }
    world.run_for(seconds(7));  // The brokers write their checkpoints.
    before_ = consume(/*waits=*/true);
  }

  void stop_copying() {
    wire::IncrementalAlterConfigsRequest request;
    request.resources.push_back({.resource_type = 2,
                                 .resource_name = kLossy,
                                 .configs = {{.name = "remote.copy.lag.ms", .value = "20000"},
                                             {.name = "remote.copy.lag.bytes", .value = "-1"},
                                             {.name = "local.retention.ms", .value = "-1"}}});
    expect(admin.insist<wire::IncrementalAlterConfigsResponse>(
               request, 1,
               [](const auto& answer) {
                 return answer.responses.at(0).error_code == wire::ErrorCode::kNone;
               }),
           "the configs cannot be altered");
  }

  void lose_segments(BrokerMachine& last) {
    const auto copied = replica_on(*leader_of(kLossy), kLossy)->bounds().copied;
    for (std::int64_t offset = 0; base::Offset(offset) < copied; ++offset) kept_.insert(offset);
    stop_all(last, random.chance(2, 3));
    for (const auto& each : cluster.brokers) {
      const bool loses = each.get() == &last || loses_fronts_ || random.chance(1, 2);
      lose_on(*each, loses ? 1 + random.below(2) : 0, each.get() != &last && random.chance(1, 3));
      if (random.chance(1, 2)) spoil_txn_index(*each);
    }
  }

  // The index is emptied, removed, or removed with its summary.
  void spoil_txn_index(BrokerMachine& broker) {
    const auto indexes = files_with(broker.disk, std::string(kLossy) + "-0/", ".txnindex");
    if (indexes.empty()) return;
    const std::string& path = indexes[random.below(indexes.size())];
    const std::uint64_t how = random.below(3);
    remove_manually(broker.disk, path);
    if (how == 0) expect(broker.disk.replace_file(path, "").has_value(), "a file is not written");
    for (const std::string& summary :
         files_with(broker.disk, path.substr(0, path.rfind('.')), ".summary")) {
      if (how == 1) remove_manually(broker.disk, summary);
    }
    world.trace("operator", broker.host() + " loses " + path);
  }

  // Notes the offsets of the segments that stay. A log that loses its end keeps only those before.
  void lose_on(BrokerMachine& broker, std::uint64_t losses, bool may_lose_newest) {
    const std::vector<std::string> segments = segments_of(broker.disk, std::string(kLossy) + "-0");
    const auto base_of = [&](std::size_t at) {
      return broker::offset_of(segments[at].substr(segments[at].rfind('/') + 1)).value().value();
    };
    std::set<std::size_t> lost;
    for (; losses > 0 && segments.size() > 2; --losses)
      lost.insert(random.below(segments.size() - (may_lose_newest ? 0 : 2)));
    // Only the bucket then knows which transactions are open at the start of the local log.
    const bool loses_front = loses_fronts_ && !lost.empty();
    for (std::size_t at = 0; loses_front && at < *lost.rbegin(); ++at) lost.insert(at);
    std::int64_t whole_until = 0;
    for (std::size_t at = 0; at < segments.size(); ++at) {
      const auto batches = batches_in(broker.disk, segments[at]);
      if (!lost.contains(at) && !batches.empty()) {
        for (std::int64_t offset = base_of(at); offset <= batches.back().value(); ++offset)
          kept_.insert(offset);
        if (lost.empty()) whole_until = batches.back().value() + 1;
      }
      if (!lost.contains(at)) continue;
      const std::string stem = segments[at].substr(0, segments[at].rfind('.') + 1);
      for (const std::string& file :
           files_with(broker.disk, loses_front || random.chance(1, 2) ? stem : segments[at]))
        remove_manually(broker.disk, file);
      world.trace("operator", broker.host() + " loses " + segments[at]);
    }
    has_whole_replica_ = has_whole_replica_ || whole_until >= before_.position;
  }

  // Without `waits`, the consumer stops at the first storage error or empty answer.
  Consumption consume(bool waits) {
    Consumption consumed;
    for (bool is_over = false; !is_over && !world.failed();) {
      wire::FetchRequest request{.max_wait_ms = 500, .min_bytes = 1, .isolation_level = 1};
      request.topics.push_back(
          {.topic = kLossy,
           .partitions = {{.fetch_offset = consumed.position, .partition_max_bytes = 400}}});
      const bool is_answered =
          admin.insist<wire::FetchResponse>(request, 10, [&](const auto& answer) {
            const auto& data = answer.responses.at(0).partitions.at(0);
            if (data.error_code == wire::ErrorCode::kOffsetOutOfRange) {
              consumed.position = data.log_start_offset;
            } else if (data.error_code == wire::ErrorCode::kNone) {
              take_committed(data, consumed);
              const bool has_records = !data.records.bytes.empty();
              is_over = consumed.position >= data.high_watermark || (!waits && !has_records);
              return is_over || has_records;
            } else {
              is_over = !waits && data.error_code == wire::ErrorCode::kKafkaStorageError;
              return is_over;
            }
            return true;
          });
      if (!is_answered)
        cluster.facts.no_progress("nobody serves offset " + std::to_string(consumed.position));
    }
    return consumed;
  }

  // A committed record is given up with its transaction's marker, which may be anywhere behind it.
  bool must_be_read(std::int64_t offset, const Consumed& record) const {
    const std::int64_t end = record.is_transactional ? before_.position : offset + 1;
    return std::distance(kept_.lower_bound(offset), kept_.lower_bound(end)) == end - offset;
  }

  bool is_reported(base::Offset offset) {
    const meta::ImagePtr image = cluster.image();
    const auto losses = meta::losses_of(*image, image->topic(kLossy)->id, 0);
    return std::ranges::any_of(losses,
                               [&](auto* at) { return at->start <= offset && offset < at->end; });
  }

  void check_consumer(const Consumption& consumed) {
    for (const auto& [offset, each] : consumed.records)
      expect(each.value != "aborted",
             "the aborted record at " + std::to_string(offset) + " is read");
    for (const auto& [offset, each] : before_.records) {
      if (is_compacted_ || offset >= consumed.position || consumed.records.contains(offset))
        continue;
      const std::string skipped = "the record at " + std::to_string(offset) + " is skipped";
      expect(!must_be_read(offset, each), skipped);
      expect(is_reported(base::Offset(offset)), skipped + ", and no loss names it");
    }
  }

  void check_time_lookup() {
    for (const auto& [offset, each] : before_.records) {
      if (is_compacted_ || !kept_.contains(offset) || !random.chance(1, 3)) continue;
      wire::ListOffsetsRequest request{.replica_id = -1};
      request.topics.push_back({.name = kLossy, .partitions = {{.timestamp = each.timestamp}}});
      admin.insist<wire::ListOffsetsResponse>(request, 5, [&, at = offset](const auto& answer) {
        const auto& found = answer.topics.at(0).partitions.at(0);
        const bool is_found = found.error_code == wire::ErrorCode::kNone;
        expect(!is_found || (found.offset >= 0 && found.offset <= at),
               "a search by time passes offset " + std::to_string(at));
        return is_found || found.error_code == wire::ErrorCode::kKafkaStorageError;
      });
    }
  }

  void assign(const std::vector<std::int32_t>& replicas) {
    wire::AlterPartitionReassignmentsRequest request{.timeout_ms = 1500};
    request.topics.push_back({.name = kLossy, .partitions = {{.replicas = replicas}}});
    expect(admin.insist<wire::AlterPartitionReassignmentsResponse>(
               request, 0,
               [](const auto& answer) { return answer.error_code == wire::ErrorCode::kNone; }),
           "a reassignment is refused");
    world.run_for(seconds(10));
  }

  bool is_repaired() {
    const BrokerMachine* leader = leader_of(kLossy);
    if (!cluster.everybody_serves() || !cluster.fully_replicated(kLossy) || leader == nullptr)
      return false;
    std::set<base::Offset> ends;
    for (const auto& each : cluster.brokers) {
      const auto replica = replica_on(*each, kLossy);
      if (!replica || replica->try_log([](broker::Log& log) { return !log.next_gap(); }) != true)
        return false;
      ends.insert({replica->bounds().end, replica->bounds().last_stable});
    }
    return ends.size() == 1;
  }

  void compare() {
    bool is_complete = std::ssize(kept_) >= before_.position && *kept_.begin() == 0 &&
                       kept_.size() == static_cast<std::size_t>(*kept_.rbegin() + 1);
    // Compacted logs cannot always be joined. The operator then keeps the leader's.
    if (is_compacted_ && !has_whole_replica_ &&
        !world.run_until([&] { return is_repaired(); }, seconds(60)) && leader_of(kLossy)) {
      world.trace("operator", "keeps the leader's log");
      is_complete = false;
      assign({leader_of(kLossy)->id()});
      assign({1, 2, 3});
    }
    if (!await([&] { return is_repaired(); }, "the replicas are not repaired"))
      return cluster.describe(kLossy);
    world.run_for(seconds(20));  // The logs are compacted or uploaded again.
    const Consumption consumed = consume(/*waits=*/true);
    check_consumer(consumed);
    KeyValues expected = table_of(before_);
    expected["later"] = "later";
    expect(!is_complete || table_of(consumed) == expected,
           "the keys have other values than before");
    for (const auto& each : cluster.brokers) {
      if (world.failed() || is_tiered_) break;
      const auto replica = replica_on(*each, kLossy);
      expect(committed_values(*replica, replica->bounds().end) == table_of(consumed),
             each->host() + " has other keys or values than the leader");
    }
  }

  const bool is_compacted_ = world.seed() % 3 == 1;
  const bool is_tiered_ = world.seed() % 3 == 2;
  const bool loses_fronts_ = world.seed() % 6 == 2;
  StepProducer plain_{world, admin, kLossy};
  Consumption before_;           // A consumer has read this before the losses.
  std::set<std::int64_t> kept_;  // A replica or the bucket still has a segment for these offsets.
  bool has_whole_replica_ = false;
};

}  // namespace

void run_lost_segments(World& world) { std::make_unique<LostSegmentsRun>(world)->run(); }

}  // namespace sim
