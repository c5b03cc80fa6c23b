// Does this broker's part of the relocation of groups and transactional IDs. It runs the stage that
// the metadata names on the coordinator partitions that the broker leads, and reports to the
// controller which are done. It lives on the home executor. See docs/decisions/0019-relocation.md.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <utility>

#include "broker/node/node.h"
#include "common/base/timer_wheel.h"
#include "common/wire/msg/moldau_relocate_request.h"
#include "common/wire/msg/moldau_relocate_response.h"
#include "proto/controller.pb.h"

namespace broker {

class RelocatingPartition;

class Relocator {
 public:
  explicit Relocator(Node& node);
  ~Relocator();

  // Call this when the partitions and the shard tables reflect the image.
  void on_applied(const meta::Image& image);
  void describe(proto::HeartbeatRequest& request) const;
  void stop();

  // Calls `done` on the executor `back` with a page of the records that move out of a partition
  // that is led here. Any thread may call this.
  void page(const wire::MoldauRelocateRequest& request, io::Executor& back,
            std::move_only_function<void(const wire::MoldauRelocateResponse&)> done);

 private:
  using Partitions =
      std::map<std::pair<base::Uuid, std::int32_t>, std::shared_ptr<RelocatingPartition>>;
  void track_partitions(const meta::Topic& topic, const meta::Image& image, Partitions& before);
  void schedule_report();

  Node& node_;
  io::Executor& home_;
  Partitions partitions_;
  base::Offset applied_{-1};
  base::Timer report_timer_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace broker
