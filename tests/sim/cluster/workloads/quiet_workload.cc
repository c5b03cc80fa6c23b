// Partitions get no records for long, so that the followers' fetches leave them out. Whatever
// happens to one of them next reaches the followers as soon as it would in a busy partition.
#include <chrono>
#include <iterator>
#include <memory>
#include <string>

#include "common/wire/msg/delete_records_request.h"
#include "common/wire/msg/delete_records_response.h"
#include "common/wire/msg/produce_request.h"
#include "common/wire/msg/produce_response.h"
#include "tests/sim/cluster/operated_cluster.h"
#include "tests/sim/cluster/workloads.h"

namespace sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class QuietRun : private OperatedCluster {
 public:
  explicit QuietRun(World& at) : OperatedCluster(at) {}

  void run() {
    using Event = void (QuietRun::*)();
    static constexpr Event kEvents[] = {&QuietRun::append, &QuietRun::delete_records,
                                        &QuietRun::pause_follower, &QuietRun::fence_follower,
                                        &QuietRun::kill_leader};
    for (const auto& each : cluster.brokers)
      each->given["replica.lag.time.max.ms"] = {"30000", "the workload"};
    cluster.start();
    for (int i = 0; i < kTopics; ++i) {
      if (!admin.create({.name = "topic" + std::to_string(i)})) return;
    }
    for (int round = 0; round < 5 && !world.failed(); ++round) {
      topic_ = "topic" + std::to_string(random.below(kTopics));
      settle(topic_);
      world.run_for(milliseconds(random.between(7'000, 10'000)));
      asked = leader_of(topic_);
      if (asked == nullptr) return cluster.facts.no_progress("nobody leads " + topic_);
      (this->*kEvents[random.below(std::size(kEvents))])();
    }
  }

 private:
  static constexpr int kTopics = 6;
  static constexpr base::Duration kPreferredLeadersReturn = seconds(20);
  static constexpr auto kGood = wire::ErrorCode::kNone;

  void expect_within(base::Instant began, base::Duration limit, const std::string& what) {
    const std::string took = std::to_string((world.now() - began) / milliseconds(1));
    expect(world.now() - began <= limit, what + " takes " + took + " ms");
  }

  void produce() {
    const base::Bytes bytes = make_value_batch({cluster.facts.new_value()}, 1'700'000'000'000, 10);
    wire::ProduceRequest request{.acks = -1, .timeout_ms = 1900};
    request.topic_data.push_back(
        {.name = topic_, .partition_data = {{.records = wire::Records::of(bytes)}}});
    const auto is_good = [](const wire::ProduceResponse& answer) {
      return answer.responses.at(0).partition_responses.at(0).error_code == kGood;
    };
    expect(admin.insist<wire::ProduceResponse>(request, 9, is_good), "a record is refused");
  }

  BrokerMachine& any_follower() {
    BrokerMachine& broker = any_broker();
    return &broker == asked ? any_follower() : broker;
  }

  // The limit is below the 500 ms after which a follower fetches again.
  void append() {
    const base::Instant began = world.now();
    produce();
    expect_within(began, milliseconds(250), "an acknowledgement");
  }

  // One fetch tells the new log start offset, and at most the second after it reports it back.
  void delete_records() {
    produce();
    world.run_for(milliseconds(random.between(1'500, 4'500)));
    const base::Instant began = world.now();
    const wire::DeleteRecordsRequest request{.topics = {{topic_, {{0, -1}}}}, .timeout_ms = 1900};
    admin.insist<wire::DeleteRecordsResponse>(request, 2, [](const auto& answer) {
      return answer.topics.at(0).partitions.at(0).error_code == kGood;
    });
    expect_within(began, milliseconds(1'800), "DeleteRecords");
  }

  // The follower has had nothing to fetch for longer than it may lag.
  void pause_follower() {
    world.run_for(seconds(30));
    const auto epoch = [&] {
      return cluster.image()->topic(topic_)->partitions[0].partition_epoch;
    };
    const auto before = epoch();
    BrokerMachine& follower = any_follower();
    follower.freeze();
    world.after(milliseconds(700), [&follower] { follower.thaw(); });
    produce();
    world.run_for(seconds(1));
    expect(epoch() == before, "a follower leaves the ISR after a short pause");
  }

  void fence_follower() {
    BrokerMachine& follower = any_follower();
    follower.freeze();
    world.run_until([&] { return !cluster.fully_replicated(topic_); }, seconds(10));
    follower.thaw();
    const base::Instant began = world.now();
    world.run_until([&] { return cluster.fully_replicated(topic_); }, seconds(30));
    expect_within(began, milliseconds(2'000), "joining the ISR");
    world.run_for(kPreferredLeadersReturn);
  }

  void kill_leader() {
    stop(*leader_of(topic_), random.chance(1, 2));
    asked = nullptr;
    produce();
    start_all();
    world.run_for(kPreferredLeadersReturn);
  }

  std::string topic_;
};

}  // namespace

void run_quiet(World& world) { std::make_unique<QuietRun>(world)->run(); }

}  // namespace sim
