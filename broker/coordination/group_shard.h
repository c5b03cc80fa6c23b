// Serves one partition of __consumer_offsets (see shard.h). Any thread may call ask(),
// topic_deleted() and partitions_created().
//
// If the log cannot be written, as on a full disk, the shard reloads and refuses writes for a
// growing time. It still serves reads.
#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/coordination/group_coordinators.h"
#include "broker/coordination/shard.h"
#include "broker/group/group_coordinator.h"
#include "broker/group/shard_budget.h"
#include "common/base/random.h"

namespace broker {

struct GroupKind {
  using Core = group::GroupCoordinator;
  using Output = group::Output;
  using Append = group::Append;
  using Reply = group::Reply;
  using AppendNumber = group::AppendNumber;
  using Token = group::Token;
  using Response = group::Response;
  using Stats = group::Stats;
  static constexpr const auto& kMetrics = group::kMetrics;
  static constexpr const char* kSubject = "groups";
  // group_log.cc defines these two. The offsets of a transaction wait in the core for its marker.
  static LoadResult replay(Core& core, const record::BatchView& batch);
  static base::Bytes encode(const Append& append, BatchAppend& batch);
};

class GroupShard final : public Shard<GroupKind> {
 public:
  GroupShard(Node& node, io::Executor& executor, std::shared_ptr<Partition> partition,
             base::LeaderEpoch leader_epoch, base::Random random);
  ~GroupShard() override;

  void ask(GroupCaller caller, GroupRequest request, GroupDone done);
  void topic_deleted(std::string topic, base::Uuid topic_id);
  void partitions_created();

  // Any thread may call this.
  void add_to(GroupCoordinators::Totals& totals) const;

 private:
  std::unique_ptr<group::GroupCoordinator> make_core() override;
  void begin(group::Output& out) override;
  void committed(group::AppendNumber number, group::Output& out) override;
  void step(group::Output& out) override;
  void carry_out(group::Output& out) override;  // group_orders.cc
  void on_write_failed(wire::ErrorCode error, std::uint32_t failures) override;
  void drop() override { budget_.reset(); }
  void publish_core() override;
  base::Duration commit_timeout() const override;

  std::shared_ptr<GroupShard> self() {
    return std::static_pointer_cast<GroupShard>(shared_from_this());
  }
  void handle(GroupCaller caller, GroupRequest request, GroupDone done);
  wire::ErrorCode refusal(const GroupRequest& request) const;
  wire::ErrorCode check_producer(const GroupRequest& request);  // group_log.cc
  std::size_t batch_bytes_max() const;                          // group_config.cc
  group::Config core_config() const;                            // group_config.cc
  void on_order_done(std::uint64_t core_incarnation, const group::OrderResult& result);

  base::Random random_;
  std::optional<group::ShardBudget> budget_;  // It exists while there is a core.
  std::vector<std::pair<std::string, base::Uuid>> deleted_while_loading_;
  wire::ErrorCode write_error_ = wire::ErrorCode::kNone;
  base::Instant writes_refused_until_{};

  std::atomic<std::uint64_t> groups_{0};
};

}  // namespace broker
