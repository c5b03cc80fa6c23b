// A restarted leader meets followers that have more records than it has.
#include <gtest/gtest.h>

#include "broker/partition/test_replicas.h"

namespace broker {
namespace {

using base::BrokerId;
using wire::ErrorCode;

// Replicas 1 and 2 have "a" and "b", and replica 3 has only "a". It has crashed, and leads alone.
class Handover : public testing::Test {
 protected:
  Handover() {
    replicas.role.protected_from = base::LeaderEpoch(0);
    write("a", {2, 3});
    write("b", {2});
  }
  void write(const std::string& value, const std::vector<int>& followers) {
    replicas.append(replicas.at(1), value);
    replicas.flush(replicas.at(1));
    for (const int id : followers) replicas.catch_up(replicas.at(id));
  }
  void restart(LogTrust trust) {
    leader.crash();
    leader.trust_at_boot = trust;
    leader.boot(30);
  }
  void lead_with_elr(std::vector<BrokerId> elr) {
    replicas.role.set.isr = {BrokerId(3)};
    replicas.role.set.elr = std::move(elr);
    replicas.elect(3);
    replicas.announce();
  }
  void pass(base::Duration time) {
    replicas.world.run_for(time);
    leader.partition->on_time(replicas.world.now());
  }
  std::optional<IsrProposal> proposal() {
    return leader.partition->isr.take_proposal(replicas.world.now());
  }
  ErrorCode append() { return replicas.append(leader, "c", /*acks_all=*/false).error; }

  test::Replicas replicas{1, 2};
  test::Replica& leader = replicas.at(3);
  test::Replica& follower = replicas.at(2);
};

// Goal: a follower that continues the leader's log keeps its records and is proposed alone, even if
// it is not eligible. The leader appends nothing meanwhile.
TEST_F(Handover, ProposesTheFollowerWithMore) {
  restart(LogTrust::kUnconfirmed);
  lead_with_elr({});
  EXPECT_FALSE(replicas.fetch(follower));
  EXPECT_EQ(follower.content().size(), 2U);
  EXPECT_TRUE(leader.wants_isr_change);
  EXPECT_EQ(append(), ErrorCode::kNotEnoughReplicas);
  const IsrProposal asked = proposal().value();
  EXPECT_EQ(asked.isr, (std::vector<IsrMember>{{BrokerId(2), follower.epoch}}));
  EXPECT_FALSE(asked.leaves_elr);
  pass(2 * kHandoverWait);
  EXPECT_EQ(append(), ErrorCode::kNotEnoughReplicas) << "the controller may still accept it";
}

// Goal: a later epoch in place of the leader's last records counts only on an eligible replica, as
// those records may be committed.
TEST_F(Handover, NeedsAnEligibleReplicaForALaterEpoch) {
  write("c", {3});
  replicas.elect(2);
  replicas.announce();
  replicas.append(follower, "later", /*acks_all=*/false);
  replicas.flush(follower);
  replicas.catch_up(replicas.at(1));
  restart(LogTrust::kUnconfirmed);
  lead_with_elr({BrokerId(2)});
  EXPECT_TRUE(replicas.fetch(replicas.at(1)));
  EXPECT_EQ(replicas.at(1).content().size(), 2U);
  EXPECT_FALSE(replicas.fetch(follower));
  EXPECT_EQ(follower.content().size(), 3U);
}

// Goal: a controller of an earlier release refuses, and the partition then works as it always did.
TEST_F(Handover, GivesUpIfTheControllerKeepsRefusing) {
  restart(LogTrust::kUnconfirmed);
  lead_with_elr({BrokerId(2)});
  replicas.fetch(follower);
  leader.partition->isr.on_answer(proposal().value(), {.kind = IsrAnswer::Kind::kRefused});
  pass(kHandoverWait / 2);
  leader.partition->isr.on_answer(proposal().value(), {.kind = IsrAnswer::Kind::kRefused});
  pass(kHandoverWait / 2);
  EXPECT_TRUE(replicas.fetch(follower));
  EXPECT_EQ(follower.content().size(), 1U);
  EXPECT_EQ(append(), ErrorCode::kNone);
}

// Goal: after a crash, the leader waits a while for an eligible replica. It serves nobody, and
// takes no other follower into the ISR, which would empty the ELR.
TEST_F(Handover, WaitsForAnEligibleReplicaAfterACrash) {
  replicas.catch_up(leader);
  restart(LogTrust::kRecovered);
  lead_with_elr({BrokerId(1)});
  replicas.catch_up(follower);
  EXPECT_EQ(append(), ErrorCode::kNotEnoughReplicas);
  EXPECT_EQ(leader.partition->read({}).error, ErrorCode::kNotLeaderOrFollower);
  const auto coordinator = std::make_shared<test::Ear>();
  EXPECT_FALSE(
      leader.partition->await_committed(base::Offset(0), *leader.executor, coordinator, 1));
  EXPECT_EQ(proposal(), std::nullopt);
  replicas.world.run_for(kHandoverWait);
  pass(std::chrono::seconds(1));
  EXPECT_EQ(append(), ErrorCode::kNone);
  replicas.catch_up(follower);
  EXPECT_EQ(proposal().value().isr.size(), 2U);
  EXPECT_EQ(coordinator->heard.at(1), ErrorCode::kNone);
}

// Goal: a replica that is not eligible keeps its records during the wait, and is elected after it.
TEST_F(Handover, PrefersAnEligibleReplica) {
  restart(LogTrust::kRecovered);
  lead_with_elr({BrokerId(1)});
  EXPECT_FALSE(replicas.fetch(follower));
  EXPECT_EQ(proposal(), std::nullopt);
  pass(kHandoverWait);
  EXPECT_FALSE(replicas.fetch(follower));
  EXPECT_EQ(proposal().value().isr.at(0).id, BrokerId(2));
}

// Goal: a follower that is not eligible is proposed too if it continues the log in a later epoch.
TEST_F(Handover, ProposesAFollowerThatContinuesInALaterEpoch) {
  replicas.role.set.isr = {BrokerId(1), BrokerId(2)};
  replicas.elect(2);
  replicas.announce();
  replicas.append(follower, "later", /*acks_all=*/false);
  replicas.flush(follower);
  restart(LogTrust::kUnconfirmed);
  lead_with_elr({BrokerId(1)});
  EXPECT_FALSE(replicas.fetch(follower));
  EXPECT_EQ(follower.content().size(), 3U);
  EXPECT_EQ(proposal().value().isr.at(0).id, BrokerId(2));
}

// Goal: a follower that agrees does not end the handover while a third replica is away.
TEST_F(Handover, ProposesAReplicaThatReturnsLast) {
  write("c", {});
  replicas.at(2).crash();
  replicas.at(2).trust_at_boot = LogTrust::kRecovered;
  replicas.at(2).boot(30);
  replicas.role.set.isr = {BrokerId(2)};
  replicas.role.set.elr = {BrokerId(3)};
  replicas.elect(2);
  replicas.announce();
  replicas.catch_up(replicas.at(3));
  EXPECT_FALSE(replicas.fetch(replicas.at(1)));
  EXPECT_EQ(replicas.at(1).content().size(), 3U);
}

// Goal: a replica that has copied new records in the ISR leads like one that has kept running.
TEST_F(Handover, EndsWithRecordsThatAFollowerCopies) {
  restart(LogTrust::kRecovered);
  replicas.catch_up(leader);
  replicas.role.set.isr = {BrokerId(1), BrokerId(3)};
  replicas.elect(1);
  replicas.announce();
  write("c", {3});
  write("d", {});
  lead_with_elr({BrokerId(1)});
  EXPECT_TRUE(replicas.fetch(replicas.at(1)));
  EXPECT_EQ(replicas.at(1).content().size(), 3U);
}

// Goal: a coordinator does not wait for the next timer if a refused fetch ends the wait.
TEST_F(Handover, EndsTheWaitWithAnyFetch) {
  restart(LogTrust::kRecovered);
  lead_with_elr({BrokerId(1)});
  const auto coordinator = std::make_shared<test::Ear>();
  EXPECT_FALSE(
      leader.partition->await_committed(base::Offset(0), *leader.executor, coordinator, 1));
  replicas.world.run_for(kHandoverWait + std::chrono::seconds(1));
  const ReadRequest::Follower asker{
      .id = BrokerId(2), .epoch = follower.epoch, .now = replicas.world.now(), .has_gap = true};
  leader.partition->read(
      {.from = base::Offset(2), .last_fetched_epoch = base::LeaderEpoch(0), .follower = asker});
  replicas.world.run_for(std::chrono::milliseconds(1));
  EXPECT_EQ(coordinator->heard.size(), 1U);
}

// Goal: records with acks=0 are stored during the wait, but do not prevent the handover.
TEST_F(Handover, TakesRecordsThatNobodySendsAgain) {
  restart(LogTrust::kRecovered);
  lead_with_elr({BrokerId(2)});
  base::Bytes bytes = test::one_record("c");
  BatchAppend batch{.batch = bytes, .acks_none = true};
  leader.partition->append(batch, 1000);
  EXPECT_EQ(batch.error, ErrorCode::kNone);
  EXPECT_FALSE(replicas.fetch(follower));
  EXPECT_TRUE(proposal().value().leaves_elr);
}

// Goal: a deletion that the leader has lost is not undone.
TEST_F(Handover, ProposesAFollowerThatHasDeletedMore) {
  replicas.catch_up(leader);
  follower.partition->with_log([](Log& log) { (void)log.advance_start(base::Offset(1)); });
  restart(LogTrust::kRecovered);
  lead_with_elr({BrokerId(2)});
  EXPECT_FALSE(replicas.fetch(follower));
  EXPECT_EQ(proposal().value().isr.at(0).id, BrokerId(2));
}

// Goal: the wait ends as soon as an eligible replica agrees.
TEST_F(Handover, EndsTheWaitWhenAnEligibleReplicaAgrees) {
  replicas.catch_up(leader);
  restart(LogTrust::kRecovered);
  lead_with_elr({BrokerId(1), BrokerId(2)});
  replicas.fetch(follower);
  EXPECT_EQ(append(), ErrorCode::kNone);
}

// Goal: a usual failover needs no second election, also on a broker that has crashed before.
TEST_F(Handover, IsOverOnceTheReplicaHasJoinedAnIsr) {
  restart(LogTrust::kRecovered);
  replicas.announce();
  lead_with_elr({BrokerId(2)});
  EXPECT_EQ(append(), ErrorCode::kNone);
}

// Goal: an ISR in metadata from before the restart says nothing about the log.
TEST_F(Handover, IgnoresAnIsrFromBeforeTheRestart) {
  restart(LogTrust::kRecovered);
  replicas.role.is_current = false;
  replicas.announce();
  lead_with_elr({BrokerId(2)});
  EXPECT_EQ(append(), ErrorCode::kNotEnoughReplicas);
}

}  // namespace
}  // namespace broker
