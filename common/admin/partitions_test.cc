// Checks with scripted brokers that a silent or refusing broker leaves a gap and fails nothing
// else.
#include "common/admin/partitions.h"

#include <gmock/gmock.h>

#include "common/admin/test_partitions.h"
#include "common/wire/msg/describe_log_dirs_request.h"
#include "common/wire/msg/describe_log_dirs_response.h"

namespace admin {
namespace {

using std::chrono::seconds;
using testing::ElementsAre;
using testing::Field;
using testing::Pair;

class AdminPartitions : public TestPartitions {
 protected:
  PartitionOffsets ends(Leaders leaders) {
    return run(list_offsets_of(kafka(), std::move(leaders), client::kLatest, seconds(2)));
  }
};

TEST_F(AdminPartitions, SilentBrokerDelaysNoOther) {
  ASSERT_TRUE(ends({{{"t", 0}, 1}}).errors.empty());
  one.fault = Fault::kSilence;
  ASSERT_TRUE(run(kafka().connect(Target::broker_id(2), kafka().deadline())));
  const base::Instant began = world.now();
  const PartitionOffsets found = ends({{{"t", 0}, 1}, {{"u", 0}, 2}, {{"v", 0}, -1}});
  EXPECT_LT(world.now() - began, seconds(3));
  EXPECT_THAT(found.offsets, ElementsAre(Pair(Pair("u", 0), kEnd)));
  EXPECT_THAT(found.errors, ElementsAre(Field(&Error::what, "partition v-0 has no leader"),
                                        Field(&Error::kind, Error::Kind::kTimedOut)));
}

TEST_F(AdminPartitions, AsksNewLeaderAgainButNotForever) {
  refusal_count = kLeaderAttemptsMax - 1;
  EXPECT_EQ(ends({{{"t", 0}, 1}}).find({"t", 0}), kEnd);
  refusal_count = kLeaderAttemptsMax;
  EXPECT_THAT(ends({{{"t", 0}, 1}}).errors,
              ElementsAre(Field(&Error::code, Code::kNotLeaderOrFollower)));
}

TEST_F(AdminPartitions, PartitionThatIsGoneHasNeitherEndNorError) {
  const PartitionOffsets found = run(fetch_ends(kafka(), {{"t", 0}, {"t", 1}, {"gone", 0}}));
  EXPECT_THAT(found.offsets, ElementsAre(Pair(Pair("t", 0), kEnd)));
  EXPECT_TRUE(found.errors.empty());
}

TEST_F(AdminPartitions, MetadataGetsSecondAttemptAfterSilence) {
  ASSERT_TRUE(topic());
  one.fault = Fault::kSilence;
  const base::Instant began = world.now();
  EXPECT_TRUE(run(fetch_metadata(kafka(), std::nullopt, seconds(1))));
  EXPECT_LT(world.now() - began, seconds(2));
}

TEST_F(AdminPartitions, DisksOmitFutureReplicasAndReportDenial) {
  one.serve<wire::DescribeLogDirsRequest>([](const auto&) {
    wire::DescribeLogDirsResponse response;
    response.results = {{.log_dir = "/a", .topics = {{"t", {{0, 70, 0, false}, {1, 5, 0, true}}}}}};
    return response;
  });
  two.serve<wire::DescribeLogDirsRequest>([](const auto&) {
    return wire::DescribeLogDirsResponse{.error_code = Code::kClusterAuthorizationFailed};
  });
  const auto disks = run(describe_log_dirs(kafka(), {1, 2}, std::nullopt));
  EXPECT_THAT(disks.at(1).value().at(0).replicas, ElementsAre(Pair(Pair("t", 0), 70)));
  EXPECT_EQ(disks.at(1)->at(0).total_bytes, std::nullopt);
  EXPECT_EQ(disks.at(2).error().code, Code::kClusterAuthorizationFailed);
}

}  // namespace
}  // namespace admin
