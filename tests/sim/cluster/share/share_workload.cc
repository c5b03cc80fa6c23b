#include "tests/sim/cluster/share/share_workload.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "broker/partition/partition.h"
#include "common/record/batch_view.h"
#include "common/record/record_view.h"
#include "common/wire/msg/alter_share_group_offsets_request.h"
#include "common/wire/msg/alter_share_group_offsets_response.h"
#include "common/wire/msg/delete_groups_request.h"
#include "common/wire/msg/delete_groups_response.h"
#include "common/wire/msg/describe_share_group_offsets_request.h"
#include "common/wire/msg/describe_share_group_offsets_response.h"
#include "common/wire/msg/fetch_request.h"
#include "common/wire/msg/fetch_response.h"
#include "common/wire/msg/incremental_alter_configs_request.h"
#include "common/wire/msg/incremental_alter_configs_response.h"
#include "tests/sim/cluster/clients/insistent_admin.h"
#include "tests/sim/cluster/clients/load.h"
#include "tests/sim/cluster/mischief.h"
#include "tests/sim/cluster/share/share_clients.h"
#include "tests/sim/cluster/share/txn_writer.h"

namespace sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using wire::ErrorCode;

constexpr const char* kDeadLetterTopic = "dlq.jobs";
constexpr std::int8_t kGroupResource = 32;
// Later versions are also served by followers, whose high watermark may be behind.
constexpr std::int16_t kLeaderOnlyFetch = 10;
constexpr seconds kShareFaultSpan{20};
constexpr std::int64_t kRewoundRecords = 5;
// This is more than twice the smaller of the two windows.
constexpr std::int64_t kRecordsBehindSlowOne = 250;
constexpr std::string_view kRejectionReason = "the job names no customer";

// Adds the values of the dead letters, and returns the offset behind them. The dead letter of a
// deleted record has no value.
std::int64_t add_dead_letters(const wire::Records& records, std::int64_t position,
                              std::set<Value>& values, std::set<Value>& without_reason) {
  record::BatchReader batches(records.bytes);
  while (const auto batch = batches.next()) {
    record::RecordReader reader(batch->records(), batch->count());
    for (record::RecordView each; reader.next(each);) {
      if (each.value && each.value->size() >= sizeof(Value)) {
        values.insert(base::load_be<Value>(each.value->data()));
        if (std::ranges::search(each.headers.bytes(), std::as_bytes(std::span(kRejectionReason)))
                .empty()) {
          without_reason.insert(base::load_be<Value>(each.value->data()));
        }
      }
    }
    position = batch->base_offset().value() + batch->count();
  }
  return position;
}

class ShareRun {
 public:
  ShareRun(World& world, std::int32_t txn_partition, std::size_t reactor_count)
      : world_(world),
        txn_partition_(txn_partition),
        random_(world.random("workload")),
        cluster_(world, {.brokers = random_.chance(2, 3) ? 3 : 4, .reactors = reactor_count}),
        queue_{
            .partitions = txn_partition_ + (world.random("transactions").chance(1, 2) ? 1 : 0),
            .delivery_limit = static_cast<std::int16_t>(random_.between(2, 5)),
            .lock = milliseconds(random_.between(1'000, 3'000)),
            .redelivery_delay = milliseconds(random_.chance(1, 2) ? random_.between(50, 500) : 0),
            .release_delay = milliseconds(random_.between(1, 2'000)),
            .reason = std::string(kRejectionReason)},
        mischief_(cluster_, queue_.topic, queue_.partitions),
        admin_(cluster_,
               [this] { return cluster_.brokers[random_.below(cluster_.brokers.size())]->host(); }),
        load_(cluster_, queue_.topic, txn_partition_),
        ledger_(cluster_, queue_) {
    cluster_.facts.slowness = std::int64_t{8} << random_.below(3);
    for (auto& broker : cluster_.brokers) {
      broker->given = {{"group.share.min.record.lock.duration.ms", {"1000"}},
                       {"group.share.min.heartbeat.interval.ms", {"500"}},
                       {"group.share.min.session.timeout.ms", {"4000"}},
                       {"group.share.heartbeat.interval.ms", {"1000"}},
                       {"group.share.session.timeout.ms", {"4000"}},
                       {"share.coordinator.state.topic.num.partitions", {"2"}},
                       {"share.coordinator.snapshot.update.records.per.snapshot", {"7"}},
                       {"share.coordinator.state.topic.prune.interval.ms", {"1500"}},
                       {"share.coordinator.cold.partition.snapshot.interval.ms", {"2500"}}};
    }
  }

  void run() {
    cluster_.start();
    if (!create_queue()) return;
    load_.start();
    if (queue_.partitions > txn_partition_) {
      txn_writer_ = std::make_unique<TxnWriter>(cluster_, queue_.topic, txn_partition_);
    }
    const auto members = random_.between(2, 4);
    for (std::int64_t i = 0; i <= members + 1; ++i) add_worker(/*is_member=*/i < members);
    // In the other seeds, the group and the coordinators' topics are created during the faults.
    if (random_.chance(2, 3)) world_.run_for(seconds(2));
    mischief_.start(kShareFaultSpan);
    world_.run_for(kShareFaultSpan);
    if (world_.failed()) return;
    mischief_.stop();
    world_.trace("heal");
    cluster_.heal();
    workers_.front()->stop();
    for (auto& each : workers_) each->is_reliable = true;
    finish_transactions();
    load_.finish();
    cluster_.facts.slowness = 1;
    if (world_.failed() || !drain() || !members_cover_the_topic()) return;
    check_dead_letters();
    if (!world_.failed() && rewind()) delete_group();
  }

 private:
  using Offsets = wire::DescribeShareGroupOffsetsResponse;

  bool require(bool has_happened, const std::string& why) {
    if (!has_happened && !world_.failed()) cluster_.facts.no_progress(why);
    return !world_.failed();
  }

  bool create_queue() {
    // The clocks of two brokers may be two hours apart.
    if (!admin_.create({.name = queue_.topic, .partitions = queue_.partitions}) ||
        !admin_.create({.name = kDeadLetterTopic,
                        .configs = {{"errors.deadletterqueue.group.enable", "true"},
                                    {"message.timestamp.after.max.ms", "10800000"}}})) {
      return false;
    }
    const auto in_ms = [](base::Duration span) { return std::to_string(span / milliseconds(1)); };
    const std::map<std::string, std::string> configs{
        {"share.auto.offset.reset", "earliest"},
        {"share.isolation.level",
         queue_.partitions > txn_partition_ ? "read_committed" : "read_uncommitted"},
        {"share.delivery.count.limit", std::to_string(queue_.delivery_limit)},
        {"share.record.lock.duration.ms", in_ms(queue_.lock)},
        {"share.partition.max.record.locks", random_.chance(1, 2) ? "100" : "2000"},
        {"moldau.share.redelivery.delay.ms", in_ms(queue_.redelivery_delay)},
        {"moldau.share.redelivery.delay.max.ms", "1000"},
        {"moldau.share.delivery.delay.max.ms", random_.chance(1, 2) ? "0" : "1000"},
        {"errors.deadletterqueue.topic.name", kDeadLetterTopic},
        {"errors.deadletterqueue.copy.record.enable", "true"}};
    wire::IncrementalAlterConfigsRequest request;
    auto& resource = request.resources.emplace_back();
    resource.resource_type = kGroupResource;
    resource.resource_name = queue_.group;
    for (const auto& [name, value] : configs)
      resource.configs.push_back({.name = name, .value = value});
    const auto all_know = [&] {
      return std::ranges::all_of(cluster_.brokers, [&](const auto& each) {
        return each->serving() &&
               !each->broker()->node().image()->group_configs(queue_.group).empty();
      });
    };
    const bool is_set =
        admin_.insist<wire::IncrementalAlterConfigsResponse>(request, 1, [](const auto& response) {
          return response.responses.at(0).error_code == ErrorCode::kNone;
        });
    if (!require(is_set && world_.run_until(all_know, seconds(30)), "the group has no configs")) {
      return false;
    }
    queue_.topic_id = cluster_.brokers.front()->broker()->node().image()->topic(queue_.topic)->id;
    return true;
  }

  void add_worker(bool is_member) {
    workers_.push_back(std::make_unique<ShareWorker>(
        cluster_, queue_, ledger_, "worker" + std::to_string(workers_.size()), is_member));
    workers_.back()->start();
  }

  // At least one transaction is committed and one aborted, whatever the faults have prevented.
  void finish_transactions() {
    if (txn_writer_ == nullptr) return;
    txn_writer_->finish();
    require(world_.run_until([&] { return txn_writer_->is_done(); }, seconds(90)),
            "the transactional producer cannot finish");
    require(world_.run_until([&] { return is_last_marker_copied(); }, seconds(60)),
            "the last transaction marker does not reach every replica");
  }

  // The marker is written after the response to EndTxn, and replicas are compared next.
  bool is_last_marker_copied() const {
    std::set<base::Offset> ends;
    bool is_stable = false;
    for (const auto& each : cluster_.brokers) {
      if (!each->serving()) return false;
      const auto replica = each->broker()->node().partitions->find(queue_.topic, txn_partition_);
      if (replica == nullptr) continue;
      const auto bounds = replica->bounds();
      ends.insert(bounds.end);
      is_stable = is_stable || (bounds.is_leader && bounds.last_stable == bounds.end);
    }
    return is_stable && ends.size() == 1;
  }

  // Asks for the group's offsets until `is_good` holds for every partition.
  bool await_offsets(const std::function<bool(std::int64_t start, std::int64_t lag)>& is_good) {
    wire::DescribeShareGroupOffsetsRequest request;
    auto& group = request.groups.emplace_back();
    group.group_id = queue_.group;
    auto& topic = group.topics.emplace().emplace_back();
    topic.topic_name = queue_.topic;
    for (std::int32_t i = 0; i < queue_.partitions; ++i) topic.partitions.push_back(i);
    return admin_.insist<Offsets>(request, 1, [this, is_good](const Offsets& response) {
      for (const auto& each : response.groups.at(0).topics.at(0).partitions) {
        world_.trace("start and lag", static_cast<std::uint64_t>(each.start_offset),
                     static_cast<std::uint64_t>(each.lag));
      }
      return std::ranges::all_of(
          response.groups.at(0).topics.at(0).partitions, [&](const auto& each) {
            return each.error_code == ErrorCode::kNone && is_good(each.start_offset, each.lag);
          });
    });
  }

  bool drain(std::int64_t lag_max = 0) {
    const auto is_drained = [lag_max](std::int64_t /*start*/, std::int64_t lag) {
      return lag >= 0 && lag <= lag_max;
    };
    bool has_drained = false;
    for (int i = 0; i < 3 && !has_drained && !world_.failed(); ++i) {
      has_drained = await_offsets(is_drained);
    }
    return require(has_drained, "90 s after all healed, the group still has a lag");
  }

  // The first worker has stopped without leaving, so its partitions must go to the others.
  bool members_cover_the_topic() {
    const auto are_covered = [&] {
      std::set<std::int32_t> covered;
      for (std::size_t i = 1; i < workers_.size(); ++i) {
        const ShareSubscription& each = workers_[i]->subscription();
        if (!each.is_member()) continue;
        if (each.partitions().empty()) return false;
        covered.insert(each.partitions().begin(), each.partitions().end());
      }
      return std::ssize(covered) == queue_.partitions;
    };
    return require(world_.run_until(are_covered, seconds(30)),
                   "a partition has no member, or a member has no partition");
  }

  void check_dead_letters() {
    std::set<Value> dead_letters;
    std::set<Value> without_reason;
    std::int64_t position = 0;
    std::int64_t end = 1;
    const auto take = [&](const wire::FetchResponse& response) {
      const auto& data = response.responses.at(0).partitions.at(0);
      if (data.error_code != ErrorCode::kNone) return false;
      end = data.high_watermark;
      position = add_dead_letters(data.records, position, dead_letters, without_reason);
      return true;
    };
    // Only then does every broker that answers as the leader have all dead letters.
    const auto is_whole = [&] { return cluster_.fully_replicated(kDeadLetterTopic); };
    if (!require(world_.run_until(is_whole, seconds(60)), "the dead letters are not in sync"))
      return;
    while (position < end) {
      wire::FetchRequest request;
      auto& topic = request.topics.emplace_back();
      topic.topic = kDeadLetterTopic;
      topic.partitions.push_back({.fetch_offset = position, .partition_max_bytes = 1 << 15});
      if (!require(admin_.insist<wire::FetchResponse>(request, kLeaderOnlyFetch, take),
                   "the dead letters cannot be read")) {
        return;
      }
    }
    world_.trace("dead letters", dead_letters.size());
    ledger_.check_outcome(dead_letters);
    ledger_.check_reasons(without_reason);
  }

  // The leaders still have the drained state in memory, and must notice the reset.
  bool rewind() {
    for (auto& each : workers_) each->stop();
    const auto are_idle = [&] {
      return std::ranges::all_of(workers_, [](const auto& each) { return each->is_idle(); });
    };
    if (!require(world_.run_until(are_idle, seconds(30)), "a worker cannot stop")) return false;
    const auto end = std::ssize(cluster_.facts.history(queue_.topic, 0).by_offset());
    const bool has_slow_job = end > 0 && random_.chance(1, 2);
    const std::int64_t start =
        std::max<std::int64_t>(end - (has_slow_job ? kRecordsBehindSlowOne : kRewoundRecords), 0);
    wire::AlterShareGroupOffsetsRequest request{.group_id = queue_.group};
    request.topics.push_back({.topic_name = queue_.topic, .partitions = {{.start_offset = start}}});
    // This is below the start of the log, as for a partition whose state was lost.
    if (txn_writer_ != nullptr) {
      request.topics.back().partitions.push_back(
          {.partition_index = txn_partition_, .start_offset = 0});
    }
    const bool is_reset =
        admin_.insist<wire::AlterShareGroupOffsetsResponse>(request, 0, [](const auto& response) {
          return response.error_code == ErrorCode::kNone &&
                 std::ranges::all_of(response.responses.at(0).partitions, [](const auto& each) {
                   return each.error_code == ErrorCode::kNone;
                 });
        });
    if (!require(is_reset, "the group cannot be rewound")) return false;
    ledger_.reset(0, start);
    ledger_.reset(txn_partition_, 0);
    SlowWorker slow(admin_, queue_);
    if (has_slow_job && !require(slow.take(start), "the first rewound record is not delivered"))
      return false;
    add_worker(/*is_member=*/random_.chance(1, 2));
    workers_.back()->is_reliable = true;
    if (has_slow_job && (!drain(1) || !require(slow.release(start), "a long lock has ended")))
      return false;
    const auto is_read = [&] { return start == end || ledger_.was_delivered(0, start); };
    if (!require(world_.run_until(is_read, seconds(30)), "the rewound records are not delivered") ||
        !drain()) {
      return false;
    }
    workers_.back()->stop();
    return require(world_.run_until(are_idle, seconds(30)), "a worker cannot stop") &&
           require(were_commits_delivered(), "a committed record was skipped after the rewind");
  }

  bool were_commits_delivered() {
    const PartitionHistory& history = cluster_.facts.history(queue_.topic, txn_partition_);
    return std::ranges::all_of(history.by_offset(), [&](const auto& each) {
      return each.first < history.deletable() || ledger_.was_delivered(txn_partition_, each.first);
    });
  }

  void delete_group() {
    const bool is_deleted = admin_.insist<wire::DeleteGroupsResponse>(
        wire::DeleteGroupsRequest{.groups_names = {queue_.group}}, 2,
        [](const auto& response) { return response.results.at(0).error_code == ErrorCode::kNone; });
    if (!require(is_deleted, "the group cannot be deleted")) return;
    require(await_offsets([](std::int64_t start, std::int64_t /*lag*/) { return start == -1; }),
            "the deleted group still has offsets");
  }

  World& world_;
  const std::int32_t txn_partition_;  // The partitions below this one have no transactions.
  base::Random random_;
  Cluster cluster_;
  Queue queue_;
  Mischief mischief_;
  InsistentAdmin admin_;
  Load load_;
  ShareLedger ledger_;
  std::unique_ptr<TxnWriter> txn_writer_;  // It is null in seeds without transactions.
  std::vector<std::unique_ptr<ShareWorker>> workers_;
};

}  // namespace

void run_share(World& world) { std::make_unique<ShareRun>(world, 2, 1)->run(); }

void run_many_reactors(World& world) { std::make_unique<ShareRun>(world, 6, 32)->run(); }

}  // namespace sim
