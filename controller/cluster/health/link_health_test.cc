#include "controller/cluster/health/link_health.h"

#include <gmock/gmock.h>

#include "controller/cluster/links/test_links.h"

namespace controller::cluster {
namespace {

class LinkHealth : public DecideLinks {
 protected:
  LinkHealth() { sync(source_topic("t")); }

  proto::ClusterHealthReply::Finding finding() {
    proto::DescribeLinksRequest request;
    request.set_all_partitions(true);
    proto::ClusterHealthReply health;
    add_link_health(health, describe(request));
    return health.notices().empty() ? proto::ClusterHealthReply::Finding() : health.notices(0);
  }
};

// Goal: problems, errors and silence are findings for as long as the topic is a mirror.
TEST_F(LinkHealth, NamesMirrorsThatDoNotCopy) {
  EXPECT_EQ(finding().count(), 2);
  report();
  EXPECT_EQ(finding().message(), "");
  proto::LinkSyncStatus failing;
  failing.set_error("It is denied.");
  report_sync(failing);
  EXPECT_EQ(finding().message(), "Link old cannot follow its source. It is denied.");
  report_second([](Status& status) {
    status.set_problem(Status::STORAGE);
    status.set_message("The disk is full.");
  });
  EXPECT_EQ(finding().message(), "Link old does not copy t-1. The disk is full.");
  wait(2 * kReportIsRecentFor);
  EXPECT_EQ(finding().partitions_size(), 2);
  ask(Action::FAILOVER);
  EXPECT_EQ(finding().message(), "");
}

// Goal: a pause excuses a source that is down, but no problem that outlasts it.
TEST_F(LinkHealth, TellsAPauseFromAProblem) {
  link.paused = true;
  update();
  report([](Status& status) { status.set_problem(Status::UNAVAILABLE); });
  EXPECT_EQ(finding().kind(), proto::FINDING_KIND_LINK_PAUSED);
  link.paused = false;
  update();
  report([](Status& status) { status.set_problem(Status::UNAVAILABLE); });
  EXPECT_EQ(finding().kind(), proto::FINDING_KIND_LINK_UNAVAILABLE);
  link.paused = true;
  update();
  report([](Status& status) { status.set_problem(Status::TRUNCATED); });
  EXPECT_EQ(finding().kind(), proto::FINDING_KIND_MIRROR_STOPPED);
}

}  // namespace
}  // namespace controller::cluster
