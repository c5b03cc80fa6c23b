#include "broker/coordination/relocation_scan.h"

#include <gtest/gtest.h>

#include "broker/coordination/group_shard.h"
#include "broker/coordination/txn_shard.h"
#include "broker/group/consumer/consumer_codec.h"
#include "broker/group/partition_of.h"
#include "broker/group/record_codec.h"

namespace broker {
namespace {

using Offsets = std::map<std::string, std::int64_t>;
constexpr std::int32_t kCount = 3;  // 0 and 2 are partners

// This models a partition of __consumer_offsets.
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
  RelocationScan read(std::int32_t partition) const {
    RelocationScan scan({.partition = partition, .partitions = kCount});
    for (const auto& each : batches) {
      EXPECT_TRUE(scan.add_batch(*record::BatchView::parse(each)));
    }
    return scan;
  }
  // Returns the offsets that a coordinator would load, with -1 for a group that has none.
  Offsets offsets() const {
    group::GroupCoordinator core({}, base::Random(1));
    for (const auto& each : batches) {
      EXPECT_TRUE(GroupKind::replay(core, *record::BatchView::parse(each)));
    }
    Offsets found;
    for (const auto& [id, group_] : core.groups()) {
      const group::CommittedOffset* committed = core.offsets().of(id).find({"t", 0});
      found[id] = committed == nullptr ? -1 : committed->offset;
    }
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

// The log has plain commits, commits within the transactions of three producers, deletions and
// markers.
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
// their marker in the partner already; each stage is interrupted once and repeated.
TEST(RelocationScan, MoveChangesNoOffset) {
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
      const RelocationScan partner = to.read(2);
      for (std::size_t done = 0; const MovedRecord& each : from.read(0).outgoing()) {
        const auto record = partner.incoming(each);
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

// Goal: a replay of any prefix of the tombstones leaves a valid group. Method: one group with an
// offset, a member and its own records leaves its partition.
TEST(RelocationScan, DeletesOffsetsThenMembersThenTheGroup) {
  base::Random random(1);
  const std::string id = group_that_goes(0, 2, random);
  OffsetsLog log;
  log.add(group::Append{
      .records = {
          group::encode_consumer(
              {.group_id = id, .name = "", .value = wire::ConsumerGroupMetadataValue{.epoch = 1}}),
          group::encode_consumer(
              {.group_id = id,
               .name = "m",
               .value = group::member_metadata_of(group::ConsumerMember{.id = "m"})}),
          group::encode_offset(id, {.topic = "t", .partition = 0}, {.offset = 1})}});
  std::vector<int> kinds;
  for (const MovedRecord& each : log.read(0).tombstones()) {
    EXPECT_FALSE(each.value);
    kinds.push_back(base::load_be<std::int16_t>(each.key.data()));
  }
  EXPECT_EQ(kinds, (std::vector<int>{1, 5, 3, 2}));
}

// Goal: a key that is too short for its ID is not read beyond its end. Method: every prefix of a
// key that ends before the ID does.
TEST(RelocationScan, IgnoresTruncatedKeys) {
  base::Random random(1);
  const base::Bytes key = group::encode_group_tombstone(group_that_goes(0, 2, random)).key;
  OffsetsLog log;
  for (auto end = key.begin(); end != key.end(); ++end) {
    log.add(MovedRecord{.key = base::Bytes(key.begin(), end), .value = base::Bytes(1)});
  }
  EXPECT_TRUE(log.read(0).outgoing().empty());
  EXPECT_TRUE(log.read(0).tombstones().empty());
}

// Goal: an open transaction's offset moves according to what the partner knows of its producer.
// Method: a marker of the same epoch, and a commit and an abort of a later one.
TEST(RelocationScan, ResolvesAnOffsetWhoseMarkerArrivedFirst) {
  OffsetsLog partner;
  partner.mark(0, 4, true);
  partner.mark(1, 5, true);
  partner.mark(2, 5, false);
  const RelocationScan scan = partner.read(2);
  const auto producer_after = [&](std::int64_t producer) {
    return scan.incoming({.value = base::Bytes(1), .producer_id = producer, .producer_epoch = 4})
        .transform([](const MovedRecord& record) { return record.producer_id; });
  };
  EXPECT_EQ(producer_after(0), 0);
  EXPECT_EQ(producer_after(1), -1);
  EXPECT_EQ(producer_after(2), std::nullopt);
  EXPECT_EQ(producer_after(3), 3);
}

void add_transaction(RelocationScan& scan, const std::string& id, txn::State state) {
  txn::Transaction transaction;
  transaction.id = id;
  transaction.producer_id = base::ProducerId(1);
  transaction.epoch = base::ProducerEpoch(0);
  transaction.state = state;
  transaction.partitions.insert({.topic = std::string(kOffsetsTopic), .partition = 0});
  transaction.partitions.insert({.topic = "t", .partition = 0});
  BatchAppend unused;
  const base::Bytes batch =
      TxnKind::encode({.records = {txn::encode_transaction(transaction)}}, unused);
  EXPECT_TRUE(scan.add_batch(*record::BatchView::parse(batch)));
}

std::size_t partition_count_of(const MovedRecord& moved) {
  const txn::LogRecord decoded = txn::decode_record(moved.key, *moved.value);
  return std::get<txn::TransactionRecord>(decoded).value->partitions.size();
}

// Goal: the markers of an open transaction reach the partition that its group moves to, whether or
// not the transactional ID moves. Method: one ID of each kind, open and then committed.
TEST(RelocationScan, AddsThePartnerToOpenTransactionsOnly) {
  base::Random random(1);
  const std::string stays = group_that_goes(0, 0, random);
  const std::string moves = group_that_goes(0, 2, random);
  RelocationScan scan({.is_offsets_topic = false,
                       .partition = 0,
                       .partitions = kCount,
                       .offsets_partitions = kCount});
  for (const std::string& id : {stays, moves}) add_transaction(scan, id, txn::State::kOngoing);
  ASSERT_EQ(scan.updated_transactions().size(), 1U);
  EXPECT_EQ(partition_count_of(scan.updated_transactions()[0]), 3U);
  ASSERT_EQ(scan.outgoing().size(), 1U);
  EXPECT_EQ(partition_count_of(scan.outgoing()[0]), 3U);

  for (const std::string& id : {stays, moves})
    add_transaction(scan, id, txn::State::kCompleteCommit);
  EXPECT_TRUE(scan.updated_transactions().empty());
  ASSERT_EQ(scan.outgoing().size(), 1U);
  EXPECT_LT(partition_count_of(scan.outgoing()[0]), 3U);
  EXPECT_EQ(scan.tombstones().size(), 1U);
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
    return core.offsets().of("g").committed.at("t").at(0).topic_id;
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
