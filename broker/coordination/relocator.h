// This broker's part in the relocation of groups and transactional ids: works on the partitions of
// coordinators that it leads, at the stage that the metadata names, and tells the controller which
// are through. Lives on the home executor. docs/decisions/0019-relocation.md.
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

  // The partitions and the tables of shards reflect this image.
  void on_applied(const meta::Image& image);
  void describe(proto::HeartbeatRequest& request) const;
  void stop();

  // Any thread. A page of what leaves a partition that is led here; `done` on `back`.
  void page(const wire::MoldauRelocateRequest& request, io::Executor& back,
            std::move_only_function<void(const wire::MoldauRelocateResponse&)> done);

 private:
  using Partitions =
      std::map<std::pair<base::Uuid, std::int32_t>, std::shared_ptr<RelocatingPartition>>;
  void take_up(const meta::Topic& topic, const meta::Image& image, Partitions& before);
  void remind();

  Node& node_;
  io::Executor& home_;
  Partitions partitions_;
  base::Offset applied_{-1};
  base::Timer reminder_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace broker
