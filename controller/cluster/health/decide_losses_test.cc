// Tests the requests about losses, on an image that applies what is decided.
#include "controller/cluster/health/decide_losses.h"

#include "common/meta/tier/loss.h"
#include "controller/cluster/test_decide.h"

namespace controller::cluster {
namespace {

using meta::LossKind;

class Losses : public Decide {
 protected:
  Losses() { boot(1); }

  ErrorCode take(const Decision<proto::AlterLossesReply>& decision) {
    if (!decision.records.empty()) apply(decision.records);
    return static_cast<ErrorCode>(decision.reply.error().code());
  }
  void report(LossKind kind, std::int64_t start, std::int64_t end, std::int32_t partitions = 1,
              std::int64_t closed_gap = 0) {
    proto::ReportLossesRequest request;
    request.set_broker_id(1);
    request.set_broker_epoch(epoch_of(1));
    request.add_closed_gaps(closed_gap);
    for (std::int32_t index = 0; index < partitions; ++index) {
      *request.add_losses() = record_of(meta::Loss{.kind = kind,
                                                   .topic = "t",
                                                   .partition = index,
                                                   .start = base::Offset(start),
                                                   .end = base::Offset(end)});
    }
    EXPECT_EQ(take(report_losses(request, *image)), ErrorCode::kNone);
  }
  ErrorCode acknowledge(std::initializer_list<std::int64_t> ids, bool gives_up = false) {
    proto::AcknowledgeLossesRequest request;
    request.mutable_ids()->Add(ids.begin(), ids.end());
    request.set_give_up_gaps(gives_up);
    return take(acknowledge_losses(request, *image));
  }
  int open_count() const {
    proto::ClusterHealthReply health;
    add_losses(health, *image);
    return health.notices().empty() ? 0 : health.notices(0).count();
  }
};

// Goal: drops that follow each other are one finding, but an acknowledgement hides no later one.
TEST_F(Losses, ALossGrowsUntilItIsAcknowledged) {
  for (const int start : {0, 0, 10}) report(LossKind::kDropped, start, start + 10);
  EXPECT_EQ(open_count(), 1);
  EXPECT_EQ(list_losses(*image).reply.losses(0).end(), 20);
  EXPECT_EQ(acknowledge({1}), ErrorCode::kNone);
  report(LossKind::kDropped, 10, 20);
  EXPECT_EQ(open_count(), 0);
  report(LossKind::kDropped, 20, 30);
  EXPECT_EQ(open_count(), 1);
}

// Goal: a leader that has been replaced merely lacks records, and raises no alarm.
TEST_F(Losses, OnlyTheLeaderReportsWhatItsLogLacks) {
  boot(2);
  create_on("t", {{1, 2}, {2, 1}});
  proto::ReportLossesRequest request;
  request.set_broker_id(2);
  request.set_broker_epoch(epoch_of(2));
  const std::int32_t epoch = partition("t", 1).leader_epoch.value();
  for (const int index : {0, 1, 2}) {
    *request.add_losses_as_leader() = record_of(meta::Loss{.topic = "t", .partition = index});
    request.add_leader_epochs(epoch);
  }
  auto earlier = request;
  earlier.set_leader_epochs(1, epoch - 1);
  EXPECT_EQ(take(report_losses(earlier, *image)), ErrorCode::kNone);
  EXPECT_EQ(open_count(), 0) << "the broker has been elected again since its report";
  EXPECT_EQ(take(report_losses(request, *image)), ErrorCode::kNone);
  ASSERT_EQ(open_count(), 1);
  EXPECT_EQ(list_losses(*image).reply.losses(0).partition(), 1);
}

// Goal: a gap is given up only on request, and never through the ID of one that has closed.
TEST_F(Losses, AGapNeedsToBeGivenUpExplicitly) {
  report(LossKind::kCut, 0, 10);
  report(LossKind::kGap, 10, 20);
  EXPECT_EQ(acknowledge({1, 2}), ErrorCode::kInvalidRequest);
  report(LossKind::kGap, 30, 40, 1, 2);
  report(LossKind::kGap, 30, 40, 1, 1);
  EXPECT_EQ(acknowledge({2}, true), ErrorCode::kResourceNotFound);
  EXPECT_EQ(open_count(), 2);
  EXPECT_EQ(acknowledge({1, 3}, true), ErrorCode::kNone);
  EXPECT_EQ(open_count(), 0);
}

// Goal: giving up a gap says nothing about a part of it, or about the time after its withdrawal.
TEST_F(Losses, AGapIsGivenUpOnlyOnce) {
  report(LossKind::kGap, 10, 40);
  EXPECT_EQ(acknowledge({1}, true), ErrorCode::kNone);
  report(LossKind::kGap, 10, 20);
  report(LossKind::kGap, 10, 40, 1, 1);
  EXPECT_EQ(open_count(), 2);
}

TEST_F(Losses, ABrokerWithdrawsWhatItHasVerified) {
  report(LossKind::kUnverified, 10, 20);
  report(LossKind::kNotMirrored, 10, 20, 1, 1);
  report(LossKind::kNotMirrored, 10, 20, 1, 2);
  EXPECT_EQ(open_count(), 1);
  EXPECT_NE(image->losses().find(2), nullptr);
}

// Goal: the metadata stays bounded, and forgets only what was acknowledged.
TEST_F(Losses, OnlyAcknowledgedLossesMakeRoom) {
  report(LossKind::kCut, 0, 10, meta::kLossesMax + 1);
  EXPECT_EQ(acknowledge({7}), ErrorCode::kNone);
  report(LossKind::kGap, 0, 10, 2);
  EXPECT_EQ(image->losses().size(), meta::kLossesMax);
  EXPECT_EQ(open_count(), meta::kLossesMax);
}

}  // namespace
}  // namespace controller::cluster
