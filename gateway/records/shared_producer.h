// The idempotent producer that all requests of one caller share. One task runs while it has
// records. That task never waits for a single broker or partition, so one that fails delays no
// other. It is a state of its Caller.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "gateway/records/partition_queue.h"
#include "gateway/records/topic_cache.h"

namespace gateway {

class SharedProducer {
 public:
  explicit SharedProducer(Caller& caller) : caller_(caller) {}

  // Returns when every record has its result, and at once when the client is shut down.
  io::Task<void> deliver(io::Executor& executor, SharedTopic topic,
                         std::shared_ptr<Submission> submission);

  std::size_t unacknowledged_size = 0;  // Those who call deliver() keep it.

 private:
  struct Partition {
    explicit Partition(std::int32_t index) : queue(index) {}
    PartitionQueue queue;
    std::optional<client::Error> trouble;  // It says why the latest attempt failed.
    base::Instant not_before;
    bool is_slow = false;
  };
  struct Topic {
    SharedTopic info;
    std::map<std::int32_t, Partition> partitions;
    std::set<std::int32_t> busy;         // These partitions have records.
    std::optional<std::int32_t> sticky;  // Records without a key go there until it is sent to.
    bool is_stale = false;
    bool is_refreshing = false;
    base::Instant refresh_not_before;
  };
  // A partition whose topic has been replaced lives on until its request is answered.
  struct Sent {
    std::shared_ptr<Topic> topic;
    std::int32_t partition = 0;
  };
  using Route = std::pair<std::int32_t, client::Lane>;
  struct Link {
    std::shared_ptr<client::Connection> connection;
    bool is_connecting = false;
    int request_count = 0;
  };
  struct Request {
    Route route;
    std::shared_ptr<client::Exchange> exchange;
    std::vector<Sent> partitions;
  };

  std::shared_ptr<Topic> adopt(const SharedTopic& info);
  void assign(Topic& topic, const RecordRun& run, bool is_new);
  void reassign(Topic& from, Topic& to);
  std::int32_t sticky_partition(Topic& topic);

  io::Task<void> run(std::shared_ptr<Caller> caller);
  void wake();
  void expire();
  void send_ready();
  void send(const Route& route, const std::vector<Sent>& ready);
  void take_response(Request& request);
  void settle(const Sent& sent, const BatchOutcome& outcome);
  void postpone(Topic& topic, Partition& partition, client::Error error);
  void fail_topic(Topic& topic, const client::Error& error);
  void bump_epoch();

  io::Task<void> connect(std::shared_ptr<Caller> caller, Route route);
  io::Task<void> refresh(std::shared_ptr<Caller> caller, std::shared_ptr<Topic> topic);
  io::Task<void> initialize(std::shared_ptr<Caller> caller);

  Caller& caller_;
  io::Executor* executor_ = nullptr;
  const std::shared_ptr<client::Signal> signal_ = std::make_shared<client::Signal>();
  const std::shared_ptr<bool> is_wake_posted_ = std::make_shared<bool>(false);
  bool is_running_ = false;
  bool is_initializing_ = false;
  // A partition that starts a sequence takes this identity. The epoch rises whenever a sequence is
  // given up, so no partition starts twice with the same one.
  std::optional<ProducerIdentity> identity_;
  std::optional<client::Error> identity_trouble_;
  std::map<std::string, std::shared_ptr<Topic>> topics_;
  std::map<Route, Link> links_;
  std::vector<Request> requests_;
  std::vector<std::shared_ptr<client::Signal>> finished_;
  std::size_t open_count_ = 0;  // So many submissions wait.
  std::size_t turn_ = 0;
  base::Instant expire_at_;
};

}  // namespace gateway
