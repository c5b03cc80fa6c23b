// An idempotent or transactional producer of the link workload. It writes to one cluster, keeps
// several batches in flight, and repeats them until they are acknowledged, as Kafka's producer
// does.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "common/client/record.h"
#include "common/wire/msg/produce_response.h"
#include "tests/sim/cluster/link/log_watch.h"
#include "tests/sim/cluster/link/site.h"

namespace sim {

class LinkProducer {
 public:
  struct Options {
    std::vector<std::string> topics;
    std::string transactional_id;  // It is empty for a producer that is only idempotent.
    std::chrono::milliseconds pause_max{400};
    bool is_short_lived = false;  // It gets a new ID for every write.
  };
  struct Acknowledged {
    client::TopicPartition partition;
    KnownRecord record;
  };

  // It starts at once. The site's clients must be shut down before it is destroyed. Without a
  // watch, it checks nothing.
  LinkProducer(Site& site, LogWatch* watch, Options options);

  // It makes no new batches while it is paused, and may leave its transaction open.
  void set_paused(bool is_paused) { is_paused_ = is_paused; }
  bool is_paused() const { return is_paused_; }
  // Returns whether it is paused and has nothing in flight.
  bool is_idle() const { return is_paused_ && is_waiting_; }
  const std::string& name() const { return kafka_.options().connection.client_id; }
  const Site& site() const { return site_; }
  // Only the records of topics that may not lose any count.
  const std::vector<Acknowledged>& acknowledged() const { return acknowledged_; }
  void forget_acknowledged() { acknowledged_.clear(); }
  // Returns how many batches were acknowledged, in any topic.
  std::uint64_t batch_count() const { return acknowledged_batch_count_; }

 private:
  struct Batch {
    base::Bytes bytes;
    std::vector<KnownRecord> records;
  };

  io::Task<void> run();
  io::Task<bool> init(std::string topic);
  io::Task<bool> choose_partition();
  io::Task<bool> transact();
  io::Task<bool> write();
  io::Task<wire::ErrorCode> send_queue();
  void take_metadata(client::TopicInfo topic);
  void add_batch();
  void on_acknowledged(std::int64_t offset);
  // Returns false once the run is over.
  io::Task<bool> pause(std::chrono::milliseconds longest);
  bool is_transactional() const { return !options_.transactional_id.empty(); }
  bool is_lossless() const { return partition_.first == kOrders || partition_.first == kKeyed; }

  Site& site_;
  LogWatch* watch_;
  const Options options_;
  client::Client& kafka_;
  base::Random random_;
  bool is_paused_ = false;
  bool is_waiting_ = false;
  bool is_over_ = false;

  std::int64_t producer_id_ = -1;
  std::int16_t producer_epoch_ = -1;
  std::map<client::TopicPartition, std::int32_t> sequences_;
  std::map<std::string, client::TopicInfo> topics_;
  client::TopicPartition partition_;  // The queue is for this one.
  std::deque<Batch> queue_;
  std::uint64_t init_count_ = 0;
  std::uint64_t record_count_ = 0;
  std::vector<Acknowledged> acknowledged_;
  std::uint64_t acknowledged_batch_count_ = 0;
};

}  // namespace sim
