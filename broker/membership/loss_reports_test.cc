// The reports of losses against a controller that stores them once it is told to.
#include "broker/membership/loss_reports.h"

#include <gtest/gtest.h>

#include "common/base/level.h"
#include "common/meta/apply.h"
#include "proto/loss_methods.h"
#include "tests/sim/sim_clock.h"
#include "tests/sim/sim_executor.h"
#include "tests/sim/sim_rpc.h"

namespace broker {
namespace {

class ReportedLosses : public testing::Test {
 protected:
  ReportedLosses() {
    endpoint->serve(proto::methods::kReportLosses,
                    [this](const std::string& bytes, io::RpcReply reply) {
                      proto::ReportLossesRequest request;
                      EXPECT_TRUE(request.ParseFromString(bytes));
                      ++request_count;
                      proto::RecordBatch batch;
                      for (const auto& each : request.losses())
                        *batch.add_records()->mutable_loss() = each;
                      if (is_storing) apply(batch);
                      reply("");
                    });
  }
  ~ReportedLosses() override { executor.kill(); }

  void apply(const proto::RecordBatch& batch) {
    image =
        meta::apply_entry(image, image->offset() + 1, 1, batch.SerializeAsString()).value().image;
  }
  void finalize() {
    proto::RecordBatch batch;
    auto& feature = *batch.add_records()->mutable_feature();
    feature.set_name(std::string(base::kLevelFeature));
    feature.set_level(base::kLossLevel);
    apply(batch);
  }
  void run() { world.run_for(std::chrono::seconds(3)); }

  sim::World world{3};
  sim::SimRpc rpc{world};
  sim::SimClock clock{world};
  base::SilentDiag diag;
  sim::SimExecutor executor{world, "broker"};
  std::unique_ptr<io::RpcServer> endpoint = rpc.serve("controller", executor);
  std::unique_ptr<io::RpcClient> channel = rpc.connect("broker", "controller", executor);
  ControllerClient client{executor, *channel};
  meta::ImagePtr image = std::make_shared<const meta::Image>();
  bool is_storing = true;
  int request_count = 0;
  const meta::Loss loss{
      .kind = meta::LossKind::kDropped, .partition = 0, .message = "not \xff UTF-8"};
  LossReports reports{{executor, clock, diag, client, base::BrokerId(1),
                       [] { return base::BrokerEpoch(1); }, [this] { return image; }}};
};

// Goal: nothing is given up before the metadata has the loss, which is sent until then.
TEST_F(ReportedLosses, ALossCountsOnlyOnceTheMetadataHasIt) {
  finalize();
  is_storing = false;
  EXPECT_FALSE(reports.record(loss));
  run();
  EXPECT_FALSE(reports.record(loss));
  EXPECT_TRUE(reports.of({}, 0).empty());
  is_storing = true;
  run();
  EXPECT_TRUE(reports.record(loss));
  EXPECT_TRUE(reports.unrecorded().empty());
}

// Goal: a broker that does not lead the partition may give up nothing, and stops sending.
TEST_F(ReportedLosses, AReplacedLeaderDropsItsLoss) {
  finalize();
  EXPECT_FALSE(reports.record_as_leader(loss, base::LeaderEpoch(0)));
  run();
  EXPECT_EQ(request_count, 0);
  EXPECT_FALSE(reports.record_as_leader(loss, base::LeaderEpoch(0)));
}

// Goal: a broker that leads again, perhaps with another log, does not send what it found before.
TEST_F(ReportedLosses, ALeaderSendsItsLossOnlyInItsEpoch) {
  finalize();
  proto::RecordBatch batch;
  auto& topic = *batch.add_records()->mutable_topic();
  topic.set_name("t");
  topic.mutable_topic_id()->set_low(7);
  auto& partition = *batch.add_records()->mutable_partition();
  partition.mutable_topic_id()->set_low(7);
  partition.add_replicas(1);
  partition.add_isr(1);
  partition.set_leader(1);
  partition.set_leader_epoch(4);
  apply(batch);
  for (const int epoch : {2, 4}) {
    EXPECT_FALSE(
        reports.record_as_leader({.topic = "t", .partition = 0}, base::LeaderEpoch(epoch)));
    run();
    EXPECT_EQ(request_count > 0, epoch == 4);
  }
}

TEST_F(ReportedLosses, AWithdrawalLeavesOtherLosses) {
  const meta::Loss unverified{.kind = meta::LossKind::kUnverified, .partition = 0};
  reports.record(loss);
  reports.record(unverified);
  reports.withdraw(unverified);
  ASSERT_EQ(reports.unrecorded().size(), 1U);
  EXPECT_EQ(reports.unrecorded()[0].kind, loss.kind);
}

TEST_F(ReportedLosses, AResyncResolvesALossThatOnlyTheBrokerHas) {
  reports.record({.kind = meta::LossKind::kNotMirrored, .partition = 0});
  reports.note_resync({}, 1);
  EXPECT_TRUE(reports.of({}, 0).at(0).stops_mirror());
  reports.note_resync({}, 0);
  EXPECT_FALSE(reports.of({}, 0).at(0).stops_mirror());
}

// Goal: an upgrade that is not finalized blocks nothing, and its losses are recorded afterwards.
TEST_F(ReportedLosses, TheBrokerKeepsALossUntilTheUpgradeIsFinalized) {
  EXPECT_TRUE(reports.record(loss));
  run();
  EXPECT_TRUE(image->losses().empty());
  EXPECT_EQ(reports.of({}, 0).size(), 1U);
  finalize();
  run();
  EXPECT_EQ(image->losses().size(), 1U);
}

}  // namespace
}  // namespace broker
