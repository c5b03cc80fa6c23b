// Sends the writes that producers address to one link's mirrors on to the source. It lives on the
// home executor and is held by a std::shared_ptr. See docs/internals/links.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/link/core/direct_writes.h"
#include "broker/link/core/forward_queue.h"
#include "broker/link/link_clients.h"
#include "broker/partition/partition.h"
#include "common/base/bytes.h"
#include "common/base/timer_wheel.h"
#include "common/io/task_scope.h"
#include "common/meta/image.h"

namespace broker {

struct ForwardResult {
  wire::ErrorCode error = wire::ErrorCode::kNone;
  std::string message;
  base::Offset base_offset{-1};
  base::WallMs log_append_time = -1;
  // If this is set, the topic was promoted and the batch was appended here instead. The caller
  // waits for the commit of this offset as it does after its own appends.
  std::optional<base::Offset> appended_end;
};

// One validated batch for a partition that this broker leads.
struct ForwardedWrite {
  std::shared_ptr<Partition> partition;
  base::Bytes batch;
  base::Duration timeout{};
  bool acks_all = true;  // It only counts if the batch is appended here.
  // It is called exactly once, on the home executor, and must not call the forwarder. Without
  // `appended_end`, success means that the batch has come back through the mirror and is committed
  // here.
  std::move_only_function<void(ForwardResult)> done;
};

class Forwarder final : public PartitionListener, public std::enable_shared_from_this<Forwarder> {
 public:
  Forwarder(Node& node, std::string link, std::shared_ptr<LinkClients> clients);

  // Keeps the order of each producer's writes to a partition. While the topic is in the state
  // kPromoting, it holds them. Once the partition is no mirror any more, it appends them.
  void forward(ForwardedWrite write);
  // The partitions have taken the roles that this image gives them.
  void on_image(const meta::Image& image);
  // The source's high watermark was `end` at some moment since `asked_at`.
  void on_source_end(const Partition& partition, base::Offset end, base::Instant asked_at);
  // While `reason` is not empty, the partition's writes would not come back through the mirror in
  // time. They get a retriable error with that reason instead of being sent.
  void set_obstacle(const Partition& partition, std::string reason);

  struct Activity {
    // No write of the partition is on its way to the source. In the state kPromoting, it stays so.
    bool is_idle = true;
    // These are the fields of MirrorPartitionStatus in proto/link.proto. `quiet_for` reaches only
    // up to the last call of on_source_end() that is explained.
    base::Duration quiet_for{};
    bool saw_direct_write = false;
  };
  Activity activity(const Partition& partition) const;

  // Answers all writes with a retriable error, and shuts the clients down.
  void stop();

  void on_partition_event(std::uint64_t tag, wire::ErrorCode error) override;

 private:
  using Key = std::pair<base::Uuid, std::int32_t>;  // This is the mirror's topic ID and the index.
  // This is what one leadership of a partition knows. Requests in flight may outlive that.
  struct Route {
    Key key;
    std::string topic;
    ForwardQueue queue;
    DirectWriteDetector direct_writes;
    std::shared_ptr<Partition> partition;  // It is set while the route is in `busy_`.
    std::string obstacle;
    base::Uuid source_topic_id;
    std::int32_t leader = -1;  // This is the source's leader, or -1 if it must be looked up.
    base::Instant looked_up_at{};
    std::int32_t sent_to = -1;  // This broker has the batches that are in flight.
    bool is_ready = false;      // It is in the `ready` list of a broker.
  };
  using RoutePtr = std::shared_ptr<Route>;
  struct Pending {
    ForwardedWrite write;  // Its batch is dropped once the source has stored it.
    RoutePtr route;
    BatchFingerprint fingerprint;
    ForwardResult stored;
  };
  struct SentRequest {
    std::vector<RoutePtr> routes;
    base::Instant sent_at;
  };
  struct SourceBroker {
    std::shared_ptr<client::Connection> connection;
    bool is_connecting = false;
    std::deque<RoutePtr> ready;
    std::deque<SentRequest> in_flight;
  };

  base::Instant now() const { return home_.now(); }
  RoutePtr route_of(const Partition& partition);
  // Returns null unless this broker leads the partition and the topic belongs to the link.
  const meta::Topic* led_topic(const Key& key) const;
  bool is_held(const Route& route) const;
  std::string obstacle_of(const Route& route, Partition& partition) const;
  std::optional<ForwardResult> refusal_of(const Route& route, const ForwardedWrite& write,
                                          const BatchFingerprint& fingerprint) const;
  std::string failure_message(const std::string& reason) const;
  void advance(const RoutePtr& route);
  void release(const RoutePtr& route);
  void append_here(ForwardedWrite write);
  void take_answer(const RoutePtr& route, const ForwardAnswer& answer, ForwardResult stored);
  void fail(const ForwardQueue::Failures& failures,
            std::optional<wire::ErrorCode> error = std::nullopt);
  std::optional<Pending> take_pending(std::uint64_t id);
  void tick();

  // These are in forwarder_source.cc.
  void offer(const RoutePtr& route);
  void flush_soon();
  void flush();
  void send_request(std::int32_t id, SourceBroker& broker);
  std::vector<RoutePtr> take_ready(std::int32_t id, SourceBroker& broker);
  void on_response(std::int32_t id, std::int16_t version, const client::Try<base::BytesView>& body);
  void watch_slow_brokers();
  void on_leaders(const std::map<Key, RoutePtr>& routes, const wire::MetadataResponse& response);
  io::Task<void> connect(std::int32_t id);
  io::Task<void> look_up_leaders();

  Node& node_;
  io::Executor& home_;
  const std::string link_;
  const std::shared_ptr<LinkClients> clients_;
  meta::Image image_;
  std::map<Key, RoutePtr> routes_;
  std::vector<RoutePtr> busy_;  // These have batches, or had some at the last tick.
  std::map<std::uint64_t, Pending> pending_;
  std::uint64_t last_id_ = 0;
  std::size_t queued_bytes_ = 0;
  std::map<std::int32_t, SourceBroker> brokers_;
  std::map<Key, RoutePtr> wanted_leaders_;
  base::Instant next_slow_check_{};
  bool is_looking_up_ = false;
  bool is_flush_posted_ = false;
  base::Timer timer_{[this] { tick(); }};
  io::TaskScope scope_;
};

}  // namespace broker
