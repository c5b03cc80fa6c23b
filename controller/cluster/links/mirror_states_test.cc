// Tests how a mirror's stored losses and its changes of state affect each other.
#include <gtest/gtest.h>

#include "common/meta/tier/loss.h"
#include "controller/cluster/links/test_links.h"

namespace controller::cluster {
namespace {

class MirrorLosses : public DecideLinks {
 protected:
  MirrorLosses() { sync(source_topic("t")); }

  void store(meta::LossKind kind, bool is_acknowledged = false) {
    const meta::Loss loss{.id = 1,
                          .kind = kind,
                          .topic_id = image->topic("t")->id,
                          .partition = 1,
                          .is_acknowledged = is_acknowledged};
    std::vector<proto::Record> records(1);
    *records[0].mutable_loss() = meta::record_of(loss);
    apply(records);
  }
};

TEST_F(MirrorLosses, AFinishedResyncResolvesATruncation) {
  store(meta::LossKind::kNotMirrored);
  report_second([](Status& status) { status.set_problem(Status::TRUNCATED); });
  ask(Action::RESYNC);
  EXPECT_TRUE((*image->losses().find(1))->stops_mirror());
  report_finished();
  EXPECT_FALSE((*image->losses().find(1))->stops_mirror());
}

TEST_F(MirrorLosses, APromotionWaitsForAnUnverifiedPartition) {
  mirrors.set_validate_only(true);
  report();
  store(meta::LossKind::kUnverified);
  EXPECT_EQ(ask(Action::PROMOTE), Outcome::WAITING);
  EXPECT_TRUE(last_message.contains("loss acknowledge 1")) << last_message;
  store(meta::LossKind::kUnverified, true);
  EXPECT_EQ(ask(Action::PROMOTE), Outcome::DONE);
}

}  // namespace
}  // namespace controller::cluster
