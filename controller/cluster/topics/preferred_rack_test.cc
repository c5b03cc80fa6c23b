// Topics that prefer a rack for their leaders, through every decision that places or elects.
#include "controller/cluster/topics/preferred_rack.h"

#include <map>

#include "controller/cluster/partitions/movement.h"
#include "controller/cluster/test_decide.h"

namespace controller::cluster {
namespace {

constexpr const char* kKey = "moldau.preferred.leader.rack";
using Counts = std::map<std::int32_t, int>;

// Brokers 1 and 2 are in rack a, 3 and 4 in b, and 5 and 6 in c.
class PreferredRack : public Decide {
 protected:
  PreferredRack() {
    for (int id = 1; id <= 6; ++id) boot(id, -1, rack_of(id));
  }
  static std::string rack_of(int id) { return {"abc"[(id - 1) / 2]}; }
  void restart(int id) { boot(id, epoch_of(id), rack_of(id)); }
  void create_in(const std::string& rack, const std::string& name, int partitions, int factor) {
    auto request = create_request(name, partitions, factor);
    auto* config = request.mutable_topics(0)->add_configs();
    config->set_key(kKey);
    config->set_value(rack);
    ASSERT_EQ(create(request), ErrorCode::kNone) << last_message;
  }
  Counts leaders(const std::string& topic = "t") const {
    Counts counts;
    for (const auto& each : image->topic(topic)->partitions) ++counts[each.leader.value()];
    return counts;
  }
  ErrorCode elect() {
    proto::ElectLeadersRequest request;
    request.add_topics()->set_name("t");
    request.mutable_topics(0)->add_partitions(0);
    auto decision = elect_leaders(request, *image, settings);
    if (!decision.records.empty()) apply(decision.records);
    return static_cast<ErrorCode>(decision.reply.topics(0).partitions(0).error().code());
  }
  proto::ClusterHealthReply health() const { return cluster_health({}, *image, settings).reply; }
  void catch_up() {
    for (const meta::ImagePtr held = image; const auto& [name, topic] : held->topics()) {
      for (std::int32_t p = 0; std::cmp_less(p, topic->partitions.size()); ++p) {
        std::vector<std::int32_t> isr;
        for (const base::BrokerId id : partition(name, p).replicas) {
          if (image->broker(id)->live()) isr.push_back(id.value());
        }
        alter_isr(isr_request(isr, name, p));
      }
    }
  }
  void balance() {
    proto::RebalanceRequest request;
    request.set_execute(true);
    apply(rebalance(request, *image, settings).records);
    for (int round = 0; image->balancing() && round < 100; ++round) {
      catch_up();
      apply(rebalance_step(*image, settings));
    }
    ASSERT_FALSE(image->balancing());
  }
};

// Goal: the rack's brokers share the leaders of new and added partitions, with any number of
// replicas.
TEST_F(PreferredRack, LeadsNewPartitions) {
  for (const int factor : {1, 2, 3}) {
    const std::string name = "t" + std::to_string(factor);
    create_in(factor == 1 ? " b " : "b", name, 12, factor);
    proto::CreatePartitionsRequest request;
    request.add_topics()->set_name(name);
    request.mutable_topics(0)->set_count(24);
    apply(create_partitions(request, *image, random).records);
    EXPECT_EQ(leaders(name), (Counts{{3, 12}, {4, 12}})) << factor;
  }
  EXPECT_EQ(health().findings_size() + health().notices_size(), 0);
}

// Goal: preferred elections follow the config when it is set and when it is removed.
TEST_F(PreferredRack, FollowsTheConfig) {
  create_on("t", {{1, 3, 5}});
  set_config("t", kKey, "c");
  EXPECT_EQ(health().findings(0).kind(), proto::FINDING_KIND_LEADER_NOT_PREFERRED);
  EXPECT_EQ(elect(), ErrorCode::kNone);
  EXPECT_EQ(partition().leader.value(), 5);
  EXPECT_EQ(elect(), ErrorCode::kElectionNotNeeded);
  EXPECT_TRUE(balance_step(*image, settings).empty());
  EXPECT_EQ(health().findings_size(), 0);
  set_config("t", kKey, "");
  apply(balance_step(*image, settings));
  EXPECT_EQ(partition().leader.value(), 1);
}

// Goal: a failover stays in the rack if it can, and leaves it otherwise. Whichever of the rack's
// replicas is in sync first takes the leadership back.
TEST_F(PreferredRack, SurvivesAnOutage) {
  create_on("t", {{1, 3, 4}});
  set_config("t", kKey, "b");
  apply(balance_step(*image, settings));
  EXPECT_EQ(partition().leader.value(), 3);
  fence(3);
  EXPECT_EQ(partition().leader.value(), 4);
  fence(4);
  EXPECT_EQ(partition().leader.value(), 1);
  restart(4);
  EXPECT_EQ(elect(), ErrorCode::kPreferredLeaderNotAvailable);
  catch_up();
  apply(balance_step(*image, settings));
  EXPECT_EQ(partition().leader.value(), 4);
}

// Goal: a topic that is created while its rack is down is in sync elsewhere. The health says so,
// and a rebalance moves it there.
TEST_F(PreferredRack, RebalanceMovesReplicasIntoTheRack) {
  fence(3);
  fence(4);
  create_in("b", "t", 8, 2);
  EXPECT_EQ(partition().isr.size(), 2u);
  restart(3);
  restart(4);
  ASSERT_EQ(health().notices_size(), 1);
  EXPECT_EQ(health().notices(0).message(),
            "These partitions have no replica in their topic's moldau.preferred.leader.rack: t-0, "
            "t-1, t-2, t-3, t-4, and 3 more. `moldau balance start` moves one there.");
  balance();
  EXPECT_EQ(leaders(), (Counts{{3, 4}, {4, 4}}));
  EXPECT_EQ(health().findings_size() + health().notices_size(), 0);
}

// Goal: a rebalance leaves replicas and leaders in the rack, however uneven that is, and gives the
// leaders of other topics to the other racks.
TEST_F(PreferredRack, RebalanceWorksAroundIt) {
  create_in("a", "t", 24, 1);
  ASSERT_EQ(create(create_request("u", 12, 3)), ErrorCode::kNone);
  balance();
  EXPECT_EQ(leaders(), (Counts{{1, 12}, {2, 12}}));
  EXPECT_EQ(leaders("u").begin()->first, 3);
  EXPECT_EQ(rebalance({}, *image, settings).reply.moves_size(), 0);
}

// Goal: a rebalance evens out the leaders among the replicas in the rack.
TEST_F(PreferredRack, RebalanceEvensOutLeadersWithinTheRack) {
  create_on("t", std::vector<std::vector<std::int32_t>>(4, {1, 2, 3, 4, 5, 6}));
  set_config("t", kKey, "c");
  balance();
  EXPECT_EQ(leaders(), (Counts{{5, 2}, {6, 2}}));
}

// Goal: a drain keeps a replica in the rack although other brokers are emptier, and ends even if
// the whole rack is drained.
TEST_F(PreferredRack, DrainsStayInTheRackWhileTheyCan) {
  create_on("t", {{3, 1}, {4, 1}, {4, 1}});
  set_config("t", kKey, "b");
  const auto drain = [&](int id) {
    proto::DrainBrokerRequest request;
    request.set_broker_id(id);
    apply(drain_broker(request, *image, settings).records);
    apply(drain_step(*image, settings));
    catch_up();
  };
  drain(3);
  EXPECT_EQ(leaders(), (Counts{{4, 3}}));
  drain(4);
  EXPECT_EQ(leaders(), (Counts{{5, 2}, {6, 1}}));
}

// Goal: a topic with a misspelled rack works as any other, and the health names it.
TEST_F(PreferredRack, UnknownRackIsANotice) {
  create_in("d\ne", "t", 6, 3);
  EXPECT_EQ(leaders().size(), 6u);
  EXPECT_TRUE(health().healthy());
  EXPECT_EQ(health().findings_size(), 0);
  ASSERT_EQ(health().notices_size(), 1);
  EXPECT_EQ(health().notices(0).message(),
            "No broker is in the moldau.preferred.leader.rack of these topics: t ('d?e'). The "
            "brokers' racks are 'a', 'b', 'c'.");
}

}  // namespace
}  // namespace controller::cluster
