#include "broker/replica/replica_state.h"

#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/replica/test_replica_state.h"

namespace broker {
namespace {

using base::LeaderEpoch;
using base::Offset;
using test::StatedReplica;

// Each letter stands for a state, in the order of ReplicaState::Variant. M is LeadingMirror.
constexpr std::string_view kStateLetters = "OFALMTC";
static_assert(kStateLetters.size() == std::variant_size_v<ReplicaState::Variant>);

char letter_of(const StatedReplica& replica) {
  return kStateLetters[replica.state.variant().index()];
}

void give_role_for(char letter, int epoch, StatedReplica& replica) {
  replica.log.is_tiered = true;
  replica.role.is_mirror = letter == 'M';
  replica.role.protected_from = LeaderEpoch(letter == 'A' ? epoch : 0);
  replica.elect(letter == 'O' ? -1 : letter == 'F' || letter == 'T' ? 2 : 1, epoch);
}

void bring_into(char letter, StatedReplica& replica) {
  give_role_for(letter, 5, replica);
  if (letter == 'T') replica.state.begin_truncation();
  if (letter == 'C') replica.state.close(wire::ErrorCode::kKafkaStorageError);
  ASSERT_EQ(letter_of(replica), letter);
}

using StateEvent = std::function<void(StatedReplica&)>;

StateEvent role_event(char letter, int epoch) {
  return [=](StatedReplica& replica) { give_role_for(letter, epoch, replica); };
}

StateEvent truncation_event(const TruncationReason& reason, int epoch) {
  return [=](StatedReplica& replica) {
    if (replica.state.may_truncate({.leader_epoch = LeaderEpoch(epoch), .reason = reason})) {
      replica.state.begin_truncation();
    }
  };
}

// Goal: every event in every state leads to the state that the header's table names, and none
// lowers the leader epoch or the high watermark. Each row lists the results for kStateLetters.
TEST(ReplicaState, EveryEventInEveryState) {
  struct Row {
    std::string_view results;
    std::string_view name;
    StateEvent event;
  };
  const std::vector<Row> rows = {
      {"OOOOOTC", "no leader", role_event('O', 6)},
      {"OOOOOTC", "no leader in the same epoch", role_event('O', 5)},
      {"FFFFFTC", "another leader", role_event('F', 6)},
      {"AAAAATC", "an unclean election", role_event('A', 6)},
      {"LLLLLTC", "a clean election", role_event('L', 6)},
      {"MMMMMTC", "an election in a mirror", role_event('M', 6)},
      {"OFALMTC", "an older role", role_event('L', 4)},
      {"OFALMTC", "the same role", [](auto& r) { r.state.on_role(r.role, r.log, r.now); }},
      {"OFALMTC", "live brokers", [](auto& r) { r.state.on_live(r.role.live); }},
      {"OFALMTC", "an older commit", [](auto& r) { r.state.on_committed(Offset(70)); }},
      {"OFLLMTC", "the manifest", [](auto& r) { r.state.on_manifest(r.log, r.now); }},
      {"OTALTTC", "starting over", truncation_event(StartsOver{}, 5)},
      {"OTALTTC", "a diverging epoch", truncation_event(EpochDiverges{}, 5)},
      {"OTALTTC", "another batch", truncation_event(BatchDiffers{}, 5)},
      {"OTALTTC", "copying again", truncation_event(CopiesAgain{}, 5)},
      {"OTTTTTC", "skipping remote records", truncation_event(SkipsRemote{}, 5)},
      {"OFALMTC", "a stale truncation", truncation_event(SkipsRemote{}, 4)},
      {"OFALMFC", "the end of a truncation",
       [](auto& r) { r.state.end_truncation(BatchDiffers{}, {{Offset(100)}}, r.log, r.now); }},
      {"CCCCCCC", "closing", [](auto& r) { r.state.close(wire::ErrorCode::kUnknownTopicId); }},
  };
  for (const Row& row : rows) {
    std::string results;
    for (const char letter : kStateLetters) {
      StatedReplica replica;
      bring_into(letter, replica);
      row.event(replica);
      results += letter_of(replica);
      EXPECT_GE(replica.state.leader_epoch(), LeaderEpoch(5)) << row.name << letter;
      EXPECT_EQ(replica.state.high_watermark(), Offset(80)) << row.name << letter;
    }
    EXPECT_EQ(results, row.results) << row.name;
  }
}

// Goal: the newest role and live brokers from the time of a truncation apply when it ends.
TEST(ReplicaState, ARoleWaitsForTheTruncation) {
  StatedReplica replica;
  bring_into('T', replica);
  replica.elect(1, 7);
  replica.elect(2, 6);
  const auto live = std::make_shared<const LiveBrokers>();
  replica.state.on_live(live);
  replica.log.end = Offset(60);
  EXPECT_TRUE(replica.state.end_truncation(BatchDiffers{}, {{Offset(60)}}, replica.log, replica.now)
                  .changes_leadership);
  ASSERT_EQ(letter_of(replica), 'L');
  EXPECT_EQ(replica.state.leadership()->live(), live);
  EXPECT_EQ(replica.state.leadership()->epoch_start(), Offset(60));
  EXPECT_EQ(replica.state.high_watermark(), Offset(60));
}

// Goal: a replica that is closed during a truncation keeps others from its log until that ends.
TEST(ReplicaState, ClosingDoesNotEndATruncation) {
  StatedReplica replica;
  bring_into('T', replica);
  replica.state.close(wire::ErrorCode::kUnknownTopicId);
  EXPECT_TRUE(replica.state.is_truncating());
  replica.state.end_truncation(StartsOver{}, std::nullopt, replica.log, replica.now);
  EXPECT_FALSE(replica.state.is_truncating());
  EXPECT_EQ(replica.state.closed(), wire::ErrorCode::kUnknownTopicId);
}

// Goal: a leader that fails to skip remote records keeps its deadline, and one that succeeds leads
// and takes the earlier transactions for foreign ones.
TEST(ReplicaState, SkippingRemoteRecordsEndsTheWaitOnlyOnSuccess) {
  StatedReplica replica;
  bring_into('A', replica);
  ReplicaState& state = replica.state;
  const auto until = state.as<ReplicaState::AwaitingManifest>()->until;
  state.begin_truncation();
  state.end_truncation(SkipsRemote{}, std::nullopt, replica.log, *until);
  ASSERT_EQ(letter_of(replica), 'A');
  EXPECT_EQ(state.as<ReplicaState::AwaitingManifest>()->until, until);
  state.begin_truncation();
  replica.log.end = Offset(200);
  state.end_truncation(SkipsRemote{}, {{Offset(200), true}}, replica.log, *until);
  EXPECT_EQ(letter_of(replica), 'L');
  EXPECT_EQ(state.high_watermark(), Offset(200));
  EXPECT_EQ(state.foreign_before(), LeaderEpoch(5));
  replica.elect(2, 6);
  replica.elect(1, 7);
  EXPECT_EQ(state.foreign_before(), std::nullopt) << "it may have copied running transactions";
}

// Goal: an empty log waits for the bucket without a limit only until a leader has served it.
TEST(ReplicaState, AnUploadedLogLeadsDuringAnOutage) {
  StatedReplica replica;
  bring_into('L', replica);
  replica.log.is_empty = true;
  replica.role.protected_from = LeaderEpoch(6);
  replica.elect(-1, 6);
  replica.elect(1, 7);
  EXPECT_FALSE(replica.state.as<ReplicaState::AwaitingManifest>()->until);
  replica.elect(2, 8);
  replica.state.on_agreed();
  replica.elect(1, 9);
  EXPECT_TRUE(replica.state.as<ReplicaState::AwaitingManifest>()->until);
}

// Goal: a leader does not truncate while the controller may still accept a change of its ISR.
TEST(ReplicaState, NoTruncationDuringAnIsrChange) {
  StatedReplica replica;
  bring_into('M', replica);
  replica.state.leadership()->on_time(replica.now + std::chrono::minutes(1));
  ASSERT_TRUE(replica.state.leadership()->propose());
  EXPECT_FALSE(replica.state.may_truncate({.leader_epoch = LeaderEpoch(5)}));
  replica.role.set.isr.pop_back();
  ++replica.role.set.partition_epoch;
  const auto transition = replica.elect(1, 5);
  EXPECT_TRUE(transition.changes_isr && !transition.changes_leadership);
  EXPECT_TRUE(replica.state.may_truncate({.leader_epoch = LeaderEpoch(5)}));
}

}  // namespace
}  // namespace broker
