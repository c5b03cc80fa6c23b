// The simulated consumers of a share group.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/cluster/clients/insistent_admin.h"
#include "tests/sim/cluster/clients/keepers.h"
#include "tests/sim/cluster/share/share_ledger.h"

namespace sim {

// Keeps a consumer in the group, as a member or, like the gateway, by MoldauShareSubscribe.
class ShareSubscription : public Keeper {
 public:
  ShareSubscription(Cluster& cluster, const Queue& queue, const std::string& name, bool is_member);

  void start_for(const std::string& group) { turn_to(0, group); }
  bool is_member() const { return is_member_; }
  const std::set<std::int32_t>& partitions() const { return partitions_; }
  // Sends no more requests, so that a member's session expires.
  void stop() { is_stopped_ = true; }

 private:
  void ask() override;
  void heartbeat();
  void subscribe();

  const Queue& queue_;
  const bool is_member_;
  bool is_stopped_ = false;
  std::int32_t member_epoch_ = 0;
  std::set<std::int32_t> partitions_;
};

// Reads its partitions from one broker at a time, in a share session if it is a member. It picks
// brokers at random, so it also asks leaders that have been replaced. It never accepts a poison
// record, and while it is unreliable it also releases, forgets, disconnects and overstays locks.
class ShareWorker {
 public:
  ShareWorker(Cluster& cluster, const Queue& queue, ShareLedger& ledger, const std::string& name,
              bool is_member);

  void start();
  void stop();
  // Returns whether it has stopped and has no request under way.
  bool is_idle() const { return is_stopped_ && client_.idle(); }
  const ShareSubscription& subscription() const { return subscription_; }

  bool is_reliable = false;

 private:
  struct Sent {
    Delivery delivery;
    AckType type;
  };
  // What was known when the request under way was sent.
  struct Asked {
    base::Instant at;
    std::vector<Leadership> leaderships;  // The index is the partition.
    std::vector<Sent> acknowledgements;
  };

  void step();
  void step_soon();
  void turn_to_any_broker();
  AckType decide(const Delivery& delivery);
  // Begins a request, and adds the acknowledgements of the held records to its topic.
  template <class Topic>
  void begin(Topic& topic, bool may_renew);
  void share_fetch();
  void receive();
  template <class Response, class Request>
  void acknowledge(Request request, std::int16_t version);
  // Returns false if the request has failed as a whole.
  bool is_answered(const auto* response);
  void take_all(const auto& response);
  void take_result(std::int32_t partition, wire::ErrorCode error);
  void take_records(const auto& data);
  void expect_usual(wire::ErrorCode error, const char* what);

  Cluster& cluster_;
  const Queue& queue_;
  ShareLedger& ledger_;
  const std::string name_;
  base::Random random_;
  ShareSubscription subscription_;
  KafkaClient client_;
  std::int32_t session_epoch_ = 0;
  base::Uuid holder_id_;
  std::vector<Delivery> held_;
  Asked asked_;
  bool is_stopped_ = false;
};

// Holds one record of partition 0 with a lock of an hour. Its calls return whether they succeeded.
class SlowWorker {
 public:
  SlowWorker(InsistentAdmin& admin, const Queue& queue) : admin_(admin), queue_(queue) {}

  bool take(std::int64_t offset);
  bool release(std::int64_t offset);

 private:
  InsistentAdmin& admin_;
  const Queue& queue_;
  const base::Uuid id_{1, 1};
};

}  // namespace sim
