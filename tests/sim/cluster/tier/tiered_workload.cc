#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "common/wire/msg/delete_topics_request.h"
#include "common/wire/msg/delete_topics_response.h"
#include "tests/sim/cluster/mischief.h"
#include "tests/sim/cluster/share/txn_writer.h"
#include "tests/sim/cluster/tier/tiered_cluster.h"
#include "tests/sim/cluster/tier/tiered_workloads.h"

namespace sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class TieredRun : private TieredCluster {
 public:
  explicit TieredRun(World& at)
      : TieredCluster(at, {.brokers = 3 + static_cast<std::int32_t>(at.random("size").below(2))}),
        mischief_(cluster, kept_, 1),
        deleter_(at, cluster.facts.network, "deleter") {}

  void run() {
    vary_bucket_settings();
    cluster.start();
    if (!create_topics()) return;
    // As in the workload `cluster`, slow clients leave more time for what is rare.
    const std::int64_t calm = random.between(1, 5);
    cluster.facts.slowness = std::int64_t{1} << calm;
    const base::Duration span = seconds(15 + (5 * calm));
    start_clients();
    mischief_.start(span);
    if (random.chance(4, 5)) bucket.faults = SimBucket::Faults::unreliable();
    bucket.faults.damaged_percent = random.chance(1, 3) ? 3 : 0;
    harm_bucket();
    world.after(milliseconds(random.between(0, span / milliseconds(1))),
                [this] { delete_topic(); });
    world.run_for(span);
    if (heal()) check_outcome();
  }

 private:
  static constexpr std::int64_t kRetentionBytes = 12'000;
  static constexpr std::int64_t kLimitedSegmentBytes = 2'000;

  bool create_topics() {
    cluster.facts.history(limited_, 0).may_expire();
    // Replicas roll their segments at different offsets if they roll by time.
    Configs kept;
    if (random.chance(1, 2)) kept["segment.ms"] = "300";
    if (random.chance(1, 3)) kept["local.retention.ms"] = "3000";
    if (!create_tiered(kept_, kept) || !create_tiered(deleted_) ||
        !create_tiered(transactional_, {{"internal.segment.bytes", "1024"}}) ||
        !create_tiered(limited_,
                       {{"retention.bytes", std::to_string(kRetentionBytes)},
                        {"internal.segment.bytes", std::to_string(kLimitedSegmentBytes)}})) {
      return false;
    }
    write(deleted_);
    return !world.failed();
  }

  void start_clients() {
    for (const Writer::Options& options :
         {Writer::Options{.topic = kept_}, Writer::Options{.topic = kept_, .idempotent = false},
          Writer::Options{.topic = limited_}}) {
      producers_.push_back(std::make_unique<Writer>(cluster.facts,
                                                    "producer" + std::to_string(producers_.size()),
                                                    cluster.broker_hosts(), options));
      producers_.back()->start();
    }
    transactions_ = std::make_unique<TxnWriter>(cluster, transactional_, 0);
    // Most seeds keep all transactions, so that they are read from the bucket.
    transactions_->deletes_records = random.chance(1, 3);
    consumers_ = {&add_reader(kept_, {}),
                  &add_reader(kept_, {.seeks = true, .looks_up_times = true}),
                  &add_reader(limited_, {}),
                  &add_reader(transactional_, {.seeks = true, .is_read_committed = true})};
  }

  void harm_bucket() {
    if (is_healed_) return;
    world.after(milliseconds(random.between(100, 4'000)), [this] { harm_bucket(); });
    bucket.faults.error.reset();
    bucket.faults.cut_off.clear();
    const std::uint64_t choice = random.below(12);
    world.trace("bucket's state", choice);
    if (choice == 0) bucket.faults.error = io::ObjectError::Kind::kUnavailable;
    if (choice == 1) bucket.faults.error = io::ObjectError::Kind::kDenied;
    if (choice == 2 || choice == 3) bucket.faults.cut_off.insert(any_broker().host());
  }

  void delete_topic() {
    watch.on_deleted(deleted_);
    const meta::ImagePtr image = cluster.image();
    // A controller that has just been elected may not have applied the creation of the topics yet.
    if (image && image->topic(limited_) != nullptr && image->topic(deleted_) == nullptr) return;
    world.after(milliseconds(500), [this] { delete_topic(); });
    deleter_.aim(any_broker().host());
    deleter_.call<wire::DeleteTopicsResponse>(
        wire::DeleteTopicsRequest{.topic_names = {deleted_}, .timeout_ms = 400}, 4,
        [](const auto*) {});
  }

  bool heal() {
    if (world.failed()) return false;
    world.trace("heal");
    is_healed_ = true;
    mischief_.stop();
    bucket.faults = {};
    cluster.facts.slowness = 1;
    cluster.heal();
    // A clock that was set back would hold back the local retention.
    for (const auto& broker : cluster.brokers) broker->skew(3'600'000);
    for (const auto& producer : producers_) producer->finish();
    transactions_->finish();
    return await("the producers finishing",
                 [&] {
                   return transactions_->is_done() &&
                          std::ranges::all_of(producers_, [](auto& each) { return each->done(); });
                 }) &&
           await("all replicas being in sync", [&] {
             return cluster.everybody_serves() && cluster.fully_replicated(kept_) &&
                    cluster.fully_replicated(limited_) && cluster.fully_replicated(transactional_);
           });
  }

  void check_outcome() {
    for (RoamingReader* consumer : consumers_) consumer->stop();
    cluster.check_replicas_equal(kept_);
    if (!await_remote(kept_) || !await_remote(transactional_) || !await_remote(limited_)) return;
    const BatchLedger& limited = watch.watch(limited_);
    await("the retention of " + limited_, [&] {
      const auto* manifest = watch.manifest(limited);
      return manifest != nullptr &&
             limited.size_from(manifest->start.value()) <= kRetentionBytes + kLimitedSegmentBytes;
    });
    await_no_garbage();
    // Whoever leads after this has nothing in memory, and no record on its disks.
    for (const auto& broker : cluster.brokers) broker->crash(true);
    cluster.heal();
    read_all(kept_);
    expect(watch.image().losses().empty(), "a loss is recorded, although nothing was lost");
    read_all(transactional_, true);
    const std::int64_t start = read_all(limited_);
    expect(start == 0 || limited.size_from(start) >= kRetentionBytes,
           "retention has left too little of " + limited_);
  }

  const std::string kept_ = "kept";
  const std::string transactional_ = "transactional";
  const std::string limited_ = "limited";
  const std::string deleted_ = "deleted";
  Mischief mischief_;
  KafkaClient deleter_;
  std::vector<std::unique_ptr<Writer>> producers_;
  std::unique_ptr<TxnWriter> transactions_;
  std::vector<RoamingReader*> consumers_;
  bool is_healed_ = false;
};

}  // namespace

void run_tiered(World& world) { std::make_unique<TieredRun>(world)->run(); }

}  // namespace sim
