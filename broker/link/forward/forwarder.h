// Sends the writes that producers address to one link's mirrors on to the source. It lives on the
// home executor and is held by a std::shared_ptr. See docs/internals/links.md.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "broker/link/link_clients.h"
#include "broker/partition/partition.h"
#include "common/base/bytes.h"

namespace broker {

struct ForwardResult {
  wire::ErrorCode error = wire::ErrorCode::kNone;
  std::string message;
  base::Offset base_offset{-1};
  base::WallMs log_append_time = -1;
};

// One validated batch for a partition that this broker leads.
struct ForwardedWrite {
  std::shared_ptr<Partition> partition;
  base::Bytes batch;
  base::Duration timeout{};
  // It is called exactly once, on the home executor. Success means that the batch has come back
  // through the mirror and is committed here.
  std::move_only_function<void(ForwardResult)> done;
};

class Forwarder : public std::enable_shared_from_this<Forwarder> {
 public:
  Forwarder(Node& node, std::string link, std::shared_ptr<LinkClients> clients);

  // Keeps the order of each partition's writes. While the topic is in the state kPromoting, it
  // holds them.
  void forward(ForwardedWrite write);
  // The partitions have taken the roles that this image gives them.
  void on_image(const meta::Image& image);
  // The source's high watermark was `end` at some moment since `asked_at`.
  void on_source_end(const Partition& partition, base::Offset end, base::Instant asked_at);

  struct Activity {
    bool is_idle = true;  // No write of the partition is on its way to the source.
    // These are the fields of MirrorPartitionStatus in proto/link.proto. `quiet_for` reaches only up
    // to the last call of on_source_end() that is explained.
    base::Duration quiet_for{};
    bool saw_direct_write = false;
  };
  Activity activity(const Partition& partition) const;

  // Answers all writes with a retriable error, and shuts the clients down.
  void stop();
};

}  // namespace broker
