#include "broker/coordination/leavers.h"

#include <gtest/gtest.h>

#include "broker/coordination/group_shard.h"
#include "broker/group/partition_of.h"
#include "broker/group/record_codec.h"

namespace broker {
namespace {

using Offsets = std::map<std::string, std::int64_t>;
constexpr std::int32_t kCount = 3;  // 0 and 2 are partners

// A partition of __consumer_offsets.
struct OffsetsLog {
  std::vector<base::Bytes> batches;

  void add(const group::Append& append) {
    BatchAppend unused;
    batches.push_back(GroupKind::encode(append, unused));
  }
  void add(const MovedRecord& moved) {
    group::Append append{.records = {{moved.key, moved.value}}};
    if (moved.producer_id >= 0)
      append.producer = {base::ProducerId(moved.producer_id),
                         base::ProducerEpoch(moved.producer_epoch)};
    add(append);
  }
  void mark(std::int64_t producer, std::int16_t epoch, bool commit) {
    group::Append append;
    append.producer = {base::ProducerId(producer), base::ProducerEpoch(epoch)};
    append.marker = {.commit = commit};
    add(append);
  }
  Leavers read(std::int32_t partition) const {
    Leavers leavers({.partition = partition, .partitions = kCount});
    for (const auto& each : batches) EXPECT_EQ(leavers.take(*record::BatchView::parse(each)), "");
    return leavers;
  }
  // As a coordinator has them; -1 of a group that has none.
  Offsets offsets() const {
    group::GroupCoordinator core({}, base::Random(1));
    for (const auto& each : batches) GroupKind::replay(core, *record::BatchView::parse(each));
    Offsets found;
    for (const auto& [id, each] : core.groups())
      found[id] = each.offsets.empty() ? -1 : each.offsets.at("t").at(0).offset;
    return found;
  }
};

std::string group_that_goes(std::int32_t from, std::int32_t to, base::Random& random) {
  for (;;) {
    std::string id = std::to_string(random.next());
    if (group::first_partition_of(id, kCount) == from && group::partition_of(id, kCount) == to)
      return id;
  }
}

// Commits within transactions of three producers and without, deletions, markers.
OffsetsLog random_log(const std::vector<std::string>& groups, base::Random& random) {
  OffsetsLog log;
  for (std::int64_t step = 0; step < 30; ++step) {
    const std::string& id = groups[random.below(groups.size())];
    const std::int64_t producer = random.between(-1, 3);
    const group::Record record = group::encode_offset(id, {"t", 0}, {.offset = step});
    if (random.chance(3, 4)) {
      log.add(MovedRecord{
          .key = record.key, .value = record.value, .producer_id = producer, .producer_epoch = 0});
    } else if (producer >= 0) {
      log.mark(producer, 0, random.chance(1, 2));
    } else {
      log.add(MovedRecord{.key = record.key, .value = std::nullopt});
    }
  }
  return log;
}

// Goal: after the move a coordinator has the offsets that it would have had without, and nothing of
// a group is left where it was. Method: random logs with open transactions, some of which have
// their marker in the partner already; each stage is broken off once and done again.
TEST(Leavers, MoveChangesNoOffset) {
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    base::Random random(seed);
    const std::string stays = group_that_goes(0, 0, random);
    OffsetsLog from =
        random_log({stays, group_that_goes(0, 2, random), group_that_goes(0, 2, random)}, random);
    OffsetsLog unmoved = from;
    OffsetsLog to;
    const auto commits = [&](std::int64_t producer) { return (seed >> producer & 1) != 0; };
    to.mark(0, 1, commits(0));
    for (const std::size_t most : {random.below(5), SIZE_MAX}) {
      const Leavers partner = to.read(2);
      for (std::size_t done = 0; const MovedRecord& each : from.read(0).leaving()) {
        const auto record = partner.arriving(each);
        EXPECT_TRUE(!record || record->producer_id != 0) << "the log would refuse its epoch";
        if (record && done++ < most) to.add(*record);
      }
    }
    for (const std::size_t most : {random.below(5), SIZE_MAX}) {
      for (std::size_t done = 0; const MovedRecord& each : from.read(0).tombstones()) {
        if (done++ < most) from.add(each);
      }
    }
    for (OffsetsLog* log : {&from, &to, &unmoved}) {
      for (const std::int64_t producer : {0, 1, 2}) log->mark(producer, 1, commits(producer));
    }
    Offsets got = from.offsets();
    EXPECT_EQ(got.size(), got.count(stays)) << "seed " << seed;
    got.merge(to.offsets());
    Offsets want = unmoved.offsets();
    for (Offsets* each : {&got, &want})
      std::erase_if(*each, [](const auto& of) { return of.second < 0; });
    EXPECT_EQ(got, want) << "seed " << seed;
  }
}

// Goal: an offset that names another cluster's topic id goes by the topic's name; one of a topic of
// this cluster keeps its id. A later release's record is noticed, Kafka's share groups are not.
TEST(GroupLog, TellsWhoWroteARecord) {
  const base::Uuid cluster{7, 7};
  const base::Uuid own = base::Uuid{1, 2}.signed_by(cluster);
  group::GroupCoordinator core({.id_signer = cluster}, base::Random(1));
  const auto id_after = [&](base::Uuid id) {
    const group::Record record = group::encode_offset("g", {"t", 0}, {.topic_id = id});
    core.replay(record.key, record.value);
    return core.groups().at("g").offsets.at("t").at(0).topic_id;
  };
  EXPECT_EQ(id_after(own), own);
  EXPECT_TRUE(id_after(own.signed_by({8, 8})).is_zero());

  group::Record record = group::encode_offset("g", {"t", 0}, {});
  (*record.value)[1] = std::byte{99};
  core.replay(record.key, record.value);
  EXPECT_EQ(core.later_records(), 1u);
  record.key[1] = std::byte{11};
  core.replay(record.key, record.value);
  EXPECT_EQ(core.later_records(), 1u);
}

}  // namespace
}  // namespace broker
