// The workload `tiered-gaps`. The seed chooses what becomes of the gap.
#include <algorithm>
#include <chrono>
#include <list>
#include <memory>
#include <string>

#include "broker/partition/partition.h"
#include "proto/link_methods.h"
#include "proto/loss_methods.h"
#include "tests/sim/cluster/share/txn_writer.h"
#include "tests/sim/cluster/tier/tiered_cluster.h"
#include "tests/sim/cluster/tier/tiered_workloads.h"

namespace sim {
namespace {

class TieredGaps : private TieredCluster {
 public:
  explicit TieredGaps(World& at)
      : TieredCluster(at, {.controllers = 1, .site = "source"}),
        mirror_(at, {.controllers = 1, .shared_facts = &cluster.facts, .site = "mirror"}) {}

  void run() {
    cluster.start();
    if (!write_transactions()) return;
    lose_segments();
    if (remedy_ == Remedy::kRecopied) await_recopy();
    if (mirrors_early_) lose_what_the_mirror_has();
    RoamingReader& reader = start_reader(*this);
    if (remedy_ == Remedy::kGivenUp || remedy_ == Remedy::kPutBack) settle_gap();
    expect_other_records(reader);

    if (!mirrors_early_) start_mirror();
    world.run_for(std::chrono::milliseconds(random.below(2'000)));
    restart_leader(random.chance(1, 2) ? mirror_ : *this);
    if (mirrors_early_) resync_if_stopped();
    if (await("the mirror catching up", [this] { return mirror_ends_at(manifest_.end); }))
      expect_other_records(start_reader(mirror_));
  }

 private:
  enum class Remedy : std::uint8_t { kLeftOut, kGivenUp, kPutBack, kRecopied };

  // Replicas roll their segments at different offsets if they roll by time.
  bool write_transactions() {
    Configs configs{{"internal.segment.bytes", "1024"}};
    if (remedy_ == Remedy::kRecopied)
      configs.insert({{"local.retention.ms", "-2"}, {"moldau.remote.upload.max.ms", "50"}});
    if (!create_tiered(topic_, configs)) return false;
    writer_ = std::make_unique<TxnWriter>(cluster, topic_, 0);
    writer_->deletes_records = false;
    const auto newest = [this] { return watch.manifest(watch.watch(topic_)); };
    await("five segments", [&] { return newest() != nullptr && newest()->tail.size() >= 5; });
    writer_->finish();
    await("the producer finishing", [this] { return writer_->is_done(); });
    world.run_for(std::chrono::seconds(5));
    if (world.failed() || (remedy_ != Remedy::kRecopied && !await_remote(topic_))) return false;
    manifest_ = *newest();
    return true;
  }

  void lose_segments() {
    watch.on_deleted(topic_);
    for (const auto& broker : cluster.brokers) stop(*broker, false);
    world.run_for(std::chrono::seconds(1));
    const broker::tier::PartitionKeys keys(kBucketPrefix, topic_, manifest_.topic_id, 0);
    const auto first = manifest_.tail.begin() + (mirrors_early_ ? 2 : random.between(1, 2));
    const auto behind = first + random.between(1, 2);
    gap_start_ = first->start.value();
    gap_end_ = behind->start.value();
    for (auto each = first; each != behind; ++each)
      lost_.insert(bucket.objects.extract(keys.log(*each)));
    if (remedy_ == Remedy::kLeftOut) {
      (first - 1)->end = behind->start;
      manifest_.tail.erase(first, behind);
      bucket.objects.at(keys.manifest(manifest_.name)).bytes = encode_manifest(manifest_);
      may_skip_ = true;
    }
    start_all();
  }

  void start_mirror() {
    mirror_.cluster.start();
    create_link(mirror_, *this, false);
  }

  bool mirror_ends_at(base::Offset end) {
    BrokerMachine* leader = mirror_.leader_of(topic_);
    return leader != nullptr && replica_on(*leader, topic_)->bounds().visible == end;
  }

  // The gap grows backwards while the mirror waits at it, perhaps with an open transaction.
  void lose_what_the_mirror_has() {
    start_mirror();
    const broker::tier::RemoteSegment& last = manifest_.tail[1];
    await("the mirror reaching the gap", [&] { return mirror_ends_at(last.end); });
    for (const auto& broker : cluster.brokers) stop(*broker, false);
    const broker::tier::PartitionKeys keys(kBucketPrefix, topic_, manifest_.topic_id, 0);
    bucket.objects.erase(keys.log(last));
    gap_start_ = last.start.value();
    start_all();
  }

  void resync_if_stopped() {
    const auto has_stopped = [this] {
      const meta::ImagePtr image = mirror_.cluster.image();
      return image != nullptr &&
             std::ranges::any_of(meta::losses_of(*image, image->topic(topic_)->id, 0),
                                 &meta::Loss::stops_mirror);
    };
    await("the mirror stopping or catching up",
          [&] { return has_stopped() || mirror_ends_at(manifest_.end); });
    if (!has_stopped()) return;
    proto::AlterMirrorsRequest request;
    request.set_link("link");
    request.set_action(proto::AlterMirrorsRequest::RESYNC);
    request.add_topics(topic_);
    call_until(
        mirror_, proto::methods::kAlterMirrors, request.SerializeAsString(),
        [this](const meta::Image& image) { return image.topic(topic_)->mirror->attempt > 0; });
  }

  // The local retention ends while leaders change and cannot upload.
  void await_recopy() {
    bucket.choose_fault = [](const SimBucket::Request& request) {
      return request.key.ends_with(".log") ? SimBucket::Fault::kRefused : SimBucket::Fault::kNone;
    };
    await("the report of the gap", [this] { return !watch.image().losses().empty(); });
    world.run_for(std::chrono::seconds(2));
    alter(topic_, {{"local.retention.ms", "100"}});
    restart_leader(*this);
    world.run_for(std::chrono::seconds(random.below(8)));
    bucket.choose_fault = nullptr;
    world.run_for(std::chrono::milliseconds(random.below(1'000)));
    restart_leader(*this);
    await("the gap closing", [this] { return watch.image().losses().empty(); });
    await_remote(topic_);
  }

  void settle_gap() {
    const auto is_reported = [this] {
      return end_of_losses(watch.image(), topic_, 0, gap_start_) > gap_start_;
    };
    if (!await("the report of the gap", is_reported)) return;
    expect(end_of_losses(watch.image(), topic_, 0, gap_start_) == gap_end_,
           "the gap has other offsets than the missing segments");
    restart_leader(*this);
    if (remedy_ == Remedy::kPutBack) {
      bucket.objects.merge(lost_);
      await("the gap closing", [this] { return watch.image().losses().empty(); });
      return;
    }
    may_skip_ = true;
    proto::AcknowledgeLossesRequest request;
    request.add_ids(watch.image().last_loss_id());
    request.set_give_up_gaps(true);
    call_until(*this, proto::methods::kAcknowledgeLosses, request.SerializeAsString(),
               [id = request.ids(0)](const meta::Image& image) {
                 const auto* gap = image.losses().find(id);
                 return gap != nullptr && (*gap)->is_acknowledged;
               });
    world.run_for(std::chrono::milliseconds(random.below(1'000)));
    restart_leader(*this);
  }

  void restart_leader(OperatedCluster& site) {
    BrokerMachine* leader = site.leader_of(topic_);
    if (leader == nullptr || random.chance(1, 2)) return;
    site.stop(*leader, false);
    site.start_all();
  }

  std::int64_t behind_gap(std::int64_t from) const {
    return may_skip_ && from >= gap_start_ ? std::max(from, gap_end_) : from;
  }

  // It has a ledger of its own, because the gap gets new markers.
  RoamingReader& start_reader(OperatedCluster& site) {
    return consumers_.emplace_back(
        cluster.facts, "consumer" + std::to_string(consumers_.size()), site.cluster.broker_hosts(),
        ledgers_.emplace_back(cluster.facts, topic_, 0),
        RoamingReader::Options{.is_read_committed = true,
                               .behind_losses = [this](auto from) { return behind_gap(from); }});
  }

  // The reader itself fails the run if it gets an aborted record.
  void expect_other_records(RoamingReader& reader) {
    await("a consumer reaching the end",
          [&] { return reader.position() >= manifest_.end.value(); });
    reader.stop();
    for (const auto& [offset, value] : cluster.facts.history(topic_, 0).by_offset()) {
      expect(reader.values().contains(offset) || behind_gap(offset) > offset,
             "the committed record at offset " + std::to_string(offset) + " is not delivered");
    }
  }

  const std::string topic_ = "holed";
  const Remedy remedy_ = static_cast<Remedy>(world.seed() % 4);
  const bool mirrors_early_ = remedy_ == Remedy::kGivenUp && world.seed() % 8 > 3;
  OperatedCluster mirror_;
  std::unique_ptr<TxnWriter> writer_;
  std::list<BatchLedger> ledgers_;
  std::list<RoamingReader> consumers_;
  broker::tier::Manifest manifest_;
  decltype(SimBucket::objects) lost_;
  std::int64_t gap_start_ = 0;
  std::int64_t gap_end_ = 0;
  bool may_skip_ = false;
};

}  // namespace

void run_tiered_gaps(World& world) { std::make_unique<TieredGaps>(world)->run(); }

}  // namespace sim
