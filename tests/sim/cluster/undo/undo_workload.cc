#include "tests/sim/cluster/undo/undo_workload.h"

#include <algorithm>
#include <array>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/partition/partition.h"
#include "broker/partition/tier_state.h"
#include "broker/tier/core/manifest.h"
#include "common/base/return_if_error.h"
#include "common/client/fetcher.h"
#include "common/client/offsets.h"
#include "common/meta/tier/bucket.h"
#include "proto/topic_restore_methods.h"
#include "tests/sim/cluster/link/link_producer.h"
#include "tests/sim/cluster/link/site.h"
#include "tests/sim/cluster/tier/record_account.h"
#include "tests/sim/sim_clock.h"
#include "tests/sim/sim_object_store.h"

namespace sim {
namespace {

using std::chrono::milliseconds;

config::GivenValues undo_settings() {
  config::GivenValues settings;
  settings["moldau.s3.owner.timeout.ms"].value = "6000";
  settings["moldau.s3.backup.interval.ms"].value = "400";
  settings["moldau.s3.deleted.retention.ms"].value = "15000";
  return settings;
}

class UndoRun {
 public:
  explicit UndoRun(World& world)
      : world_(world),
        random_(world.random("undo workload")),
        facts_(world),
        bucket_(world),
        site_(facts_, "c1", undo_settings(), {.controllers = 1, .bucket = &bucket_}),
        reader_(site_.new_client("reader")) {
    bucket_.choose_fault = [this](const SimBucket::Request& request) { return disturb(request); };
  }
  ~UndoRun() { site_.shut_down_clients(); }
  UndoRun(const UndoRun&) = delete;
  UndoRun& operator=(const UndoRun&) = delete;

  void run() {
    site_.cluster.start();
    if (!await("the topic's creation", [this] { return create(); })) return;
    add_producer({.topics = {kOrders}, .pause_max = milliseconds(100)});
    add_producer({.topics = {kOrders}, .transactional_id = "payments"});
    if (!await("the first uploads", [this] { return state(0).copied > base::Offset(0); })) return;
    world_.run_for(milliseconds(random_.between(500, 3000)));
    note_moment();
    world_.run_for(milliseconds(random_.between(2, 2000)));
    make_mistake();
    world_.run_for(milliseconds(random_.between(0, 3000)));
    for (const auto& each : producers_) each->set_paused(true);
    if (!restore()) return;
    for (std::int32_t index = 0; index < kPartitions; ++index) check(index);
    const LinkProducer& producer = add_producer({.topics = {kName}});
    await("writes to the restored topic", [&] { return producer.batch_count() > 3; });
  }

 private:
  static constexpr std::int32_t kPartitions = 2;
  static constexpr const char* kName = "restored";
  using Values = RecordAccount::Values;
  using Stage = meta::TopicRestore::Stage;

  bool create() {
    return site_.create_topic(kOrders, kPartitions, 3,
                              {{"remote.storage.enable", "true"},
                               {"local.retention.ms", "1"},
                               {"moldau.remote.upload.max.ms", "600"}});
  }

  LinkProducer& add_producer(LinkProducer::Options options) {
    return *producers_.emplace_back(
        std::make_unique<LinkProducer>(site_, nullptr, std::move(options)));
  }

  bool await(const std::string& what, const std::function<bool()>& is_done) {
    const base::Instant limit = world_.now() + std::chrono::minutes(5);
    while (!world_.failed() && !is_done()) {
      if (world_.now() > limit)
        facts_.no_progress("five minutes have passed without " + what + ": " + status().message);
      world_.run_for(milliseconds(100));
    }
    return !world_.failed();
  }

  broker::TierState state(std::int32_t index) {
    BrokerMachine* leader = site_.leader_of(kOrders, index);
    if (leader == nullptr || leader->broker() == nullptr) return {};
    const auto replica = leader->broker()->node().partitions->find(kOrders, index);
    return replica == nullptr ? broker::TierState() : replica->tiers.state();
  }

  meta::TopicRestore status() {
    const meta::Bucket* bucket = site_.image().bucket();
    return bucket == nullptr || bucket->topic_restores.empty() ? meta::TopicRestore()
                                                               : bucket->topic_restores.back();
  }

  void note_moment() {
    time_ms_ = SimClock(world_).wall_ms();
    for (const auto& producer : producers_) {
      for (const auto& each : producer->acknowledged())
        acknowledged_[each.partition.second][each.record.offset] =
            std::hash<std::string_view>()(each.record.value.value_or(""));
    }
  }

  void make_mistake() {
    for (std::int32_t index = 0; index < kPartitions; ++index)
      copied_[index] = state(index).copied.value_or(base::Offset(0)).value();
    const std::uint64_t kind = random_.below(5);
    world_.trace("the operator's mistake", std::to_string(kind));
    if (kind == 0) site_.set_config(kOrders, "retention.ms", "1");
    if (kind == 1) site_.delete_records(kOrders, 0, state(0).last_stable.value());
    if (kind == 2) {
      site_.set_config(kOrders, "remote.log.delete.on.disable", "true");
      site_.set_config(kOrders, "remote.storage.enable", "false");
    }
    if (kind >= 3) site_.delete_topic(site_.image().topic(kOrders)->id);
    if (kind == 4) create();
  }

  bool restore() {
    proto::RestoreTopicRequest request;
    request.set_source_name(kOrders);
    request.set_name(kName);
    request.set_time_ms(time_ms_);
    await("the start of the restore", [&] {
      site_.call<proto::TopicRestoreReply>(proto::methods::kRestoreTopic, request);
      return !status().name.empty();
    });
    if (random_.chance(2, 3)) bucket_.faults = SimBucket::Faults::unreliable();
    mishaps_left_ = random_.below(4);
    await("the end of the restore", [this] {
      if (status().is_under_way() && site_.image().topic(kName) != nullptr)
        facts_.wrong("the topic exists before the restore has ended");
      return !status().is_under_way();
    });
    mishaps_left_ = 0;
    if (status().stage == Stage::kFailed)
      facts_.wrong("the restore has failed: " + status().message);
    await("the end of the last fault", [this] { return !is_disturbed_; });
    bucket_.faults = {};
    site_.cluster.heal();
    return await("the brokers' return", [this] { return site_.cluster.everybody_serves(); });
  }

  std::optional<SimBucket::Fault> disturb(const SimBucket::Request& request) {
    if (mishaps_left_ == 0 || is_disturbed_ || request.operation != SimBucket::Operation::kPut ||
        !request.key.contains(kName) || !random_.chance(1, 6))
      return std::nullopt;
    --mishaps_left_;
    is_disturbed_ = true;
    const auto sender = std::ranges::find(site_.cluster.brokers, request.client,
                                          [](const auto& each) { return each->host(); });
    world_.after_this([this, broker = sender->get()] { begin_mishap(*broker); });
    return random_.chance(1, 3) ? SimBucket::Fault::kLate : SimBucket::Fault::kNone;
  }

  // A long one outlasts moldau.s3.deleted.retention.ms, which must not end the source's objects.
  void begin_mishap(BrokerMachine& broker) {
    ControllerMachine& controller = *site_.cluster.controllers.front();
    const std::uint64_t kind = random_.below(5);
    world_.trace("a fault during the copy", std::to_string(kind));
    if (kind <= 1) broker.crash(kind == 1);
    if (kind == 2) site_.cluster.rpc.cut(broker.host(), controller.host());
    if (kind == 3) controller.crash(true);
    if (kind == 4) bucket_.faults.error = io::ObjectError::Kind::kUnavailable;
    world_.after(milliseconds(random_.between(50, random_.chance(1, 3) ? 20'000 : 3000)), [this] {
      bucket_.faults.error.reset();
      site_.cluster.heal();
      is_disturbed_ = false;
    });
  }

  // It reads aborted records too, and fails while a transaction is open.
  io::Task<client::Try<Values>> read(std::int32_t index) {
    const auto info = co_await reader_.topic(kName);
    CO_RETURN_IF_ERROR(info);
    std::array<std::int64_t, 3> offsets{};
    for (std::size_t i = 0; i < offsets.size(); ++i) {
      const std::vector<client::OffsetQuery> query{
          {index, i == 0 ? client::kEarliest : client::kLatest}};
      const auto answer = co_await client::list_offsets(reader_, *info, query, i == 2);
      CO_RETURN_IF_ERROR(answer);
      offsets[i] = answer->front().value_or(0);
    }
    const auto [start, end, stable] = offsets;
    if (stable < end) co_return std::unexpected(client::Error{.what = "a transaction is open"});
    client::Fetcher fetcher(reader_, {.read_committed = false},
                            [this](const std::string& why) { facts_.wrong(why); });
    if (start < end) fetcher.assign(*info, index, {.next = start, .end = end});
    Values values;
    while (!fetcher.finished()) {
      const auto waited = co_await fetcher.wait(milliseconds(500));
      CO_RETURN_IF_ERROR(waited);
      const auto good = fetcher.read([&](const client::FetchedRecord& record) {
        values[record.offset] = std::hash<std::string_view>()(record.value.value_or(""));
        // A batch that was made before the time may have been appended behind a later one.
        if (record.timestamp > time_ms_ + 500)
          facts_.wrong("offset " + std::to_string(record.offset) + " is from after the time");
        return true;
      });
      CO_RETURN_IF_ERROR(good);
    }
    co_return values;
  }

  io::Task<void> keep_reading(std::int32_t index) {
    while (!readable_.contains(index) && co_await reader_.pause(milliseconds(100))) {
      if (auto values = co_await read(index)) readable_[index] = std::move(*values);
    }
  }

  // Consumers of small segments would not notice that the indexes are missing.
  void check_objects(std::int32_t index) {
    using enum broker::tier::KeyKind;
    const broker::tier::PartitionKeys keys(kBucketPrefix, kName, status().topic_id, index);
    const auto newest = std::ranges::find_if(bucket_.objects, [&](const auto& each) {
      return each.first.starts_with(keys.manifests_folder()) && each.first.ends_with(".manifest");
    });
    if (newest == bucket_.objects.end()) return facts_.wrong(keys.folder() + " has no manifest");
    const auto manifest = broker::tier::decode_manifest(newest->second.bytes);
    if (!manifest) return facts_.wrong(newest->first + " cannot be read: " + manifest.error());
    for (const broker::tier::RemoteSegment& segment : manifest->tail) {
      for (const auto kind : {kLog, kIndexes, kSegmentManifest}) {
        const std::string key = keys.object(kind, segment.start, segment.id);
        if (!bucket_.objects.contains(key)) return facts_.wrong(key + " was not copied");
      }
    }
  }

  void check(std::int32_t index) {
    check_objects(index);
    io::spawn(keep_reading(index));
    if (!await("reading the restored topic", [&] { return readable_.contains(index); })) return;
    const Values& readable = readable_[index];
    if (auto why = find_silent_loss({kName, index, acknowledged_[index], readable}, site_.image()))
      return facts_.wrong(*why);
    for (const auto& [offset, value] : acknowledged_[index]) {
      if (readable.contains(offset)) continue;
      const std::string record =
          "offset " + std::to_string(offset) + " of partition " + std::to_string(index);
      if (offset < copied_[index])
        return facts_.wrong(record + " was uploaded, but is not restored");
      if (status().stage == Stage::kDone)
        return facts_.wrong("the restore is done without " + record);
    }
  }

  World& world_;
  base::Random random_;
  Facts facts_;
  SimBucket bucket_;
  Site site_;
  client::Client& reader_;
  std::vector<std::unique_ptr<LinkProducer>> producers_;
  base::WallMs time_ms_ = 0;
  // These three are stored by partition.
  std::map<std::int32_t, Values> acknowledged_;
  std::map<std::int32_t, Values> readable_;
  std::map<std::int32_t, std::int64_t> copied_;
  std::uint64_t mishaps_left_ = 0;
  bool is_disturbed_ = false;
};

}  // namespace

void run_tiered_undo(World& world) { std::make_unique<UndoRun>(world)->run(); }

}  // namespace sim
