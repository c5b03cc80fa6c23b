// Serves one partition of __transaction_state (see shard.h), and sends the markers that end its
// transactions. Any thread may call ask().
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/coordination/shard.h"
#include "broker/coordination/txn_checks.h"
#include "broker/coordination/txn_coordinators.h"
#include "broker/coordination/txn_markers.h"
#include "broker/txn/partition_checks.h"
#include "broker/txn/txn_coordinator.h"

namespace broker {

struct TxnKind {
  using Core = txn::TxnCoordinator;
  using Output = txn::Output;
  using Append = txn::Append;
  using Reply = txn::Reply;
  using AppendNumber = txn::AppendNumber;
  using Token = txn::Token;
  using Response = txn::Response;
  using Stats = txn::Stats;
  static constexpr const auto& kMetrics = txn::kMetrics;
  static constexpr const char* kSubject = "transactions";
  static LoadResult replay(Core& core, const record::BatchView& batch);
  static base::Bytes encode(const Append& append, BatchAppend& batch);
};

class TxnShard final : public Shard<TxnKind> {
 public:
  TxnShard(Node& node, Reactor& reactor, std::shared_ptr<Partition> partition,
           base::LeaderEpoch leader_epoch);
  ~TxnShard() override;

  void ask(TxnRequest request, io::Executor& back, TxnDone done);
  // A reverse link has turned topics into mirrors. Any thread may call this.
  void on_takeover();

  // Any thread may call this.
  void add_to(TxnCoordinators::Totals& totals) const;

 private:
  std::unique_ptr<txn::TxnCoordinator> make_core() override;
  bool may_begin(txn::TxnCoordinator& loaded) override;
  void begin(txn::Output& out) override;
  void committed(txn::AppendNumber number, txn::Output& out) override;
  void step(txn::Output& out) override;
  void carry_out(txn::Output& out) override;
  void drop() override;
  void publish_core() override;
  base::Duration commit_timeout() const override;

  std::shared_ptr<TxnShard> self() {
    return std::static_pointer_cast<TxnShard>(shared_from_this());
  }
  void handle(TxnRequest request, io::Executor& back, TxnDone done);
  void begin_checks(const std::string& id, txn::AddPartitions* add);
  void end_checks(const std::string& id, const txn::Producer& producer,
                  const std::vector<CheckResult>& results);
  void ask_for_id();
  void abort_in_reversed_topics(bool includes_promoted, txn::Output& out);
  txn::Config core_config() const;

  Reactor& reactor_;
  std::shared_ptr<MarkerSender> sender_;        // It exists while there is a core.
  std::optional<txn::PartitionChecks> checks_;  // So do these.

  std::atomic<std::uint64_t> ids_{0};
  std::atomic<std::uint64_t> open_{0};
};

}  // namespace broker
