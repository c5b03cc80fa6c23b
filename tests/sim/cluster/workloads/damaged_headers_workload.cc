// The same batch is damaged on all three brokers, in a part that followers need: its magic byte,
// its length, its producer ID, a transaction marker, or its whole header. Then a broker loses its
// disk, and must end up with the offsets and the transactions that the log had before.
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "broker/replication/batch_restore.h"
#include "tests/sim/cluster/clients/step_producer.h"
#include "tests/sim/cluster/cluster.h"
#include "tests/sim/cluster/stored_batches.h"
#include "tests/sim/cluster/workloads.h"

namespace sim {
namespace {

constexpr const char* kDamagedTopic = "damaged";

class DamagedHeadersRun {
 public:
  explicit DamagedHeadersRun(World& world)
      : world_(world),
        random_(world.random("damaged headers")),
        cluster_(world, {.controllers = 1, .brokers = 3}),
        admin_(cluster_, [this] { return cluster_.brokers[next_asked_++ % 3]->host(); }) {}

  void run() {
    cluster_.start();
    if (!write_history()) return cluster_.facts.no_progress("the transactions are not written");
    world_.run_for(std::chrono::seconds(1));  // Every replica learns that all is committed.
    const Contents before = contents_of(*cluster_.brokers.front()).value();
    damage_everywhere(static_cast<Damage>(world_.seed() % kDamageCount));
    BrokerMachine& wiped = *cluster_.brokers[random_.below(3)];
    wiped.wipe();
    for (int life = 0; life < 2; ++life) {
      wiped.start();
      world_.run_for(std::chrono::seconds(1));
      const auto is_in_sync = [&] {
        return contents_of(wiped) && cluster_.fully_replicated(kDamagedTopic);
      };
      if (!world_.run_until(is_in_sync, std::chrono::seconds(30))) {
        cluster_.describe(kDamagedTopic);
        return cluster_.facts.no_progress("a damaged batch stops a new replica");
      }
      if (contents_of(wiped) != before) {
        return cluster_.facts.wrong("the new replica has other offsets or transactions");
      }
      if (life == 0) wiped.crash(true);
    }
    if (!plain_.write()) cluster_.facts.no_progress("a damaged batch stops writes");
  }

 private:
  enum class Damage : std::uint8_t { kMagic, kLength, kOutcome, kMarkerId, kDataId, kHeader };
  static constexpr std::uint64_t kDamageCount = 6;

  struct Contents {
    base::Offset end;
    base::Offset last_stable;
    // This is what a consumer gets at each offset.
    std::vector<std::tuple<base::Offset, base::ProducerId, base::Offset>> aborted;
    std::int64_t stored_batches = 0;
    friend bool operator==(const Contents&, const Contents&) = default;
  };

  // Writes two transactions that overlap and one that does not, with plain batches between them.
  bool write_history() {
    StepProducer one(world_, admin_, kDamagedTopic, "one");
    StepProducer two(world_, admin_, kDamagedTopic, "two");
    const bool commits = random_.chance(1, 2);
    const bool wrote =
        admin_.create({.name = kDamagedTopic,
                       .configs = {{"segment.ms", "9000"}, {"min.insync.replicas", "3"}}}) &&
        one.init() && two.init() && plain_.write() && one.begin() && two.begin() && one.write() &&
        two.write() && one.write() && one.end(commits) && two.end(!commits) && plain_.write() &&
        plain_.write() && one.begin() && one.write() && one.end(random_.chance(1, 2));
    if (random_.chance(1, 2)) world_.run_for(std::chrono::seconds(10));  // The segment rolls.
    return wrote && plain_.write();
  }

  static std::vector<std::string> segments(const BrokerMachine& broker) {
    return segments_of(broker.disk, std::string(kDamagedTopic) + "-0");
  }

  static std::optional<Contents> contents_of(BrokerMachine& broker) {
    if (!broker.serving()) return std::nullopt;
    const auto partition = broker.broker()->node().partitions->find(kDamagedTopic, 0);
    if (partition == nullptr) return std::nullopt;
    Contents contents = partition->with_log([](broker::Log& log) {
      const base::Offset end = log.end_offset();
      Contents found{.end = end, .last_stable = log.producers().last_stable_offset(end)};
      for (base::Offset at(0); at < end; at = at + 1) {
        const auto aborted = log.aborted_transactions(at, at + 1);
        for (const broker::AbortedTxn& txn : aborted.value()) {
          found.aborted.emplace_back(at, txn.producer_id, txn.first_offset);
        }
      }
      return found;
    });
    for (const std::string& segment : segments(broker)) {
      contents.stored_batches += std::ssize(batches_in(broker.disk, segment));
    }
    return contents;
  }

  static bool applies_to(Damage damage, const record::BatchView& batch) {
    switch (damage) {
      case Damage::kMagic:
      case Damage::kLength:
        return true;
      case Damage::kOutcome:
      case Damage::kMarkerId:
        return batch.is_control();
      case Damage::kDataId:
        return batch.is_transactional() && !batch.is_control();
      case Damage::kHeader:
        return !batch.is_transactional();
    }
    return false;
  }

  // A bit flips in these bytes of a batch. Two bits are more than its checksum can correct.
  std::vector<std::size_t> places_of(Damage damage) {
    using record::Layout;
    switch (damage) {
      case Damage::kMagic:
        return {Layout::kMagic};
      case Damage::kLength:
        return {Layout::kLength + random_.below(4)};
      case Damage::kOutcome:
        return {broker::kTxnMarkerSize - 9, broker::kTxnMarkerSize - 2};
      case Damage::kMarkerId:
      case Damage::kDataId:
        return {Layout::kProducerId + 2, Layout::kProducerId + 7};
      case Damage::kHeader:
        return {Layout::kLength + 1, Layout::kMagic, Layout::kLastOffsetDelta, Layout::kRecords};
    }
    return {};
  }

  void damage_everywhere(Damage damage) {
    BrokerMachine& first = *cluster_.brokers.front();
    const std::string text = first.disk.read_file(segments(first).front()).value();
    record::BatchReader reader(base::as_bytes(text));
    std::vector<std::size_t> positions;
    while (const auto batch = reader.next()) {
      if (applies_to(damage, *batch)) positions.push_back(reader.position() - batch->total_size());
    }
    const std::size_t position = positions.at(random_.below(positions.size()));
    for (const std::size_t place : places_of(damage)) {
      const int bit = damage == Damage::kOutcome ? 0 : static_cast<int>(random_.below(8));
      world_.trace("damage", std::to_string(position) + " + " + std::to_string(place));
      for (const auto& broker : cluster_.brokers) {
        broker->disk.flip_bit(segments(*broker).front(), position + place, bit);
      }
    }
  }

  World& world_;
  base::Random random_;
  Cluster cluster_;
  std::size_t next_asked_ = 0;
  InsistentAdmin admin_;
  StepProducer plain_{world_, admin_, kDamagedTopic};
};

}  // namespace

void run_damaged_headers(World& world) { std::make_unique<DamagedHeadersRun>(world)->run(); }

}  // namespace sim
