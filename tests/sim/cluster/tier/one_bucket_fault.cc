// The workload `tiered-each-operation`. Each life writes to one partition until a chosen request to
// the bucket has met its fault, and then checks the whole log.
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "tests/sim/cluster/tier/tiered_cluster.h"
#include "tests/sim/cluster/tier/tiered_workloads.h"

namespace sim {
namespace {

// The faults are tried at this many requests, which cover several uploads, reads and deletions.
constexpr std::uint64_t kFaultyRequests = 61;

struct BucketMishap {
  enum class Kind : std::uint8_t { kFailedRequest, kPowerLoss, kReplacedLeader };
  const char* name;
  Kind kind = Kind::kFailedRequest;
  SimBucket::Fault fault = SimBucket::Fault::kNone;
  // The replaced leader continues while its successor waits for the answer to this request.
  int successor_request = 0;
};
constexpr BucketMishap kBucketMishaps[] = {
    {.name = "a 503", .fault = SimBucket::Fault::kRefused},
    {.name = "a lost answer", .fault = SimBucket::Fault::kAnswerLost},
    {.name = "half a request", .fault = SimBucket::Fault::kHalfDone},
    {.name = "a late effect", .fault = SimBucket::Fault::kLate},
    {.name = "a repeated effect", .fault = SimBucket::Fault::kRepeated},
    {"a power loss", BucketMishap::Kind::kPowerLoss},
    {"a power loss with a late effect", BucketMishap::Kind::kPowerLoss, SimBucket::Fault::kLate},
    {"an old leader before the successor", BucketMishap::Kind::kReplacedLeader, {}, 0},
    {"an old leader beside the successor", BucketMishap::Kind::kReplacedLeader, {}, 1},
    {"an old leader after the successor", BucketMishap::Kind::kReplacedLeader, {}, 2}};

class OneBucketFault : private TieredCluster {
 public:
  OneBucketFault(World& at, const BucketMishap& mishap, std::uint64_t index)
      : TieredCluster(at, {.controllers = 1}),
        mishap_(mishap),
        requests_left_(index + 1),
        producer_(cluster.facts, "producer", cluster.broker_hosts(), {.topic = topic_}) {}

  void run() {
    cluster.start();
    cluster.facts.history(topic_, 0).may_expire();
    const Configs configs = {{"internal.segment.bytes", "1024"},
                             {"retention.bytes", std::to_string(kRetentionBytes)}};
    if (!create_tiered(topic_, configs)) return;
    bucket.faults.late_max = std::chrono::seconds(3);
    bucket.choose_fault = [this](const SimBucket::Request& request) { return choose(request); };
    cluster.facts.slowness = 4;
    producer_.start();
    RoamingReader& reader = add_reader(topic_, {.seeks = true});
    await("the fault", [this] { return is_over_; });
    const std::uint64_t wanted = producer_.acknowledged() + 10;
    await("the producer continuing", [&] { return producer_.acknowledged() >= wanted; });
    producer_.finish();
    reader.stop();
    cluster.heal();
    if (!await("the producer finishing", [this] { return producer_.done(); })) return;
    settle(topic_);
    if (!await_remote(topic_)) return;
    await_no_garbage();
    const std::int64_t start = read_all(topic_);
    expect(start == 0 || watch.watch(topic_).size_from(start) >= kRetentionBytes,
           "retention has left too little");
  }

 private:
  static constexpr std::int64_t kRetentionBytes = 4'000;

  BrokerMachine& sender_of(const SimBucket::Request& request) {
    for (const auto& broker : cluster.brokers) {
      if (broker->host() == request.client) return *broker;
    }
    return any_broker();
  }

  std::optional<SimBucket::Fault> choose(const SimBucket::Request& request) {
    if (!request.key.contains("/" + topic_ + "-")) return std::nullopt;
    BrokerMachine& sender = sender_of(request);
    if (replaced_ != nullptr && &sender == elected()) on_successor(sender, request);
    if (requests_left_ == 0 || --requests_left_ > 0) return std::nullopt;
    world.trace(mishap_.name, request.key);
    if (mishap_.kind == BucketMishap::Kind::kPowerLoss) {
      world.after_this([&sender] { sender.crash(true); });
    }
    if (mishap_.kind == BucketMishap::Kind::kReplacedLeader) {
      world.after_this([this, &sender] { isolate(sender); });
    } else {
      is_over_ = true;
    }
    return mishap_.fault;
  }

  // The broker will reach only the bucket, so it does not hear that it is replaced.
  void isolate(BrokerMachine& sender) {
    if (&sender != elected()) {
      requests_left_ = 1;
      return;
    }
    replaced_ = &sender;
    sender.freeze();
    cluster.rpc.cut(sender.host(), cluster.controllers.front()->host());
    for (const auto& other : cluster.brokers) {
      if (other.get() != &sender) cluster.facts.network.cut(sender.host(), other->host());
    }
  }

  void on_successor(BrokerMachine& successor, const SimBucket::Request& request) {
    if (&successor == replaced_ || !request.key.contains("/manifests/")) return;
    if (successor_requests_++ != mishap_.successor_request) return;
    world.after_this([&successor] { successor.freeze(); });
    world.after(std::chrono::milliseconds(50), [this] { replaced_->thaw(); });
    world.after(std::chrono::milliseconds(600), [this, &successor] {
      successor.thaw();
      is_over_ = true;
    });
  }

  // Returns the leader that the controller names, because a replaced one still claims to lead.
  BrokerMachine* elected() {
    const meta::ImagePtr image = cluster.image();
    const meta::Partition* partition = image ? image->partition(topic_, 0) : nullptr;
    if (partition == nullptr || partition->leader == meta::kNoBroker) return nullptr;
    return cluster.brokers.at(static_cast<std::size_t>(partition->leader.value() - 1)).get();
  }

  const std::string topic_ = "stepped";
  const BucketMishap mishap_;
  std::uint64_t requests_left_;
  Writer producer_;
  BrokerMachine* replaced_ = nullptr;
  int successor_requests_ = 0;
  bool is_over_ = false;
};

}  // namespace

void run_tiered_each_operation(World& world) {
  std::uint64_t index = world.seed() * 7;
  for (const BucketMishap& mishap : kBucketMishaps) {
    index = (index + 17) % kFaultyRequests;
    World life(world.seed());
    life.set_verbose(world.verbose());
    std::make_unique<OneBucketFault>(life, mishap, index)->run();
    world.trace(mishap.name, index, life.digest());
    if (!life.failed()) continue;
    return world.fail(life.verdict(), std::string(mishap.name) + " at request " +
                                          std::to_string(index) + ": " + life.why());
  }
}

}  // namespace sim
