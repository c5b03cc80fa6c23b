// How a broker ends: cleanly, or as it stands when the simulator has killed it.
#include <utility>

#include "broker/broker.h"
#include "broker/coordination/group_coordinators.h"
#include "broker/coordination/relocator.h"
#include "broker/coordination/share_coordinators.h"
#include "broker/coordination/txn_coordinators.h"
#include "broker/link/links.h"
#include "broker/membership/loss_reports.h"
#include "broker/membership/metadata_follower.h"
#include "broker/replication/bucket/uploader.h"
#include "broker/replication/gap_repairer.h"
#include "broker/replication/replica_repairer.h"
#include "broker/share/share_partitions.h"
#include "broker/tier/tiering.h"

namespace broker {

void Broker::on_every_reactor(std::function<void()> then) {
  // No handler that began before runs any more once each reactor has come round.
  auto left = std::make_shared<std::size_t>(node_.reactors.size());
  for (const auto& reactor : node_.reactors) {
    reactor->executor.post([this, left, then] {
      home().post([left, then] {
        if (--*left == 0) then();
      });
    });
  }
}

void Broker::abandon() {
  if (directories_) directories_->abandon();
  if (replicator_) replicator_->abandon();
  if (gap_repairer_) gap_repairer_->stop();
  if (links_) links_->abandon();
  if (tiering_) tiering_->stop();
  // Partitions and who waits for them hold each other.
  for (const auto& [id, topic] : table_.snapshot()->by_id) {
    for (const auto& partition : topic->partitions) {
      if (partition != nullptr) partition->close(wire::ErrorCode::kNotLeaderOrFollower);
    }
  }
}

void Broker::stop(std::move_only_function<void()> done) {
  if (hosting_ == nullptr || started_ != nullptr || !config_.controlled_shutdown_enable) {
    return close(std::move(done));
  }
  auto hand_over = [this, done = std::move(done)]() mutable {
    registrar_->shut_down([this, last = std::move(done)]() mutable { close(std::move(last)); });
  };
  if (tiering_ == nullptr) return hand_over();
  tiering_->uploader().shut_down(std::move(hand_over));
}

void Broker::close(std::move_only_function<void()> done) {
  node_.stopping = true;
  auto shared_done = std::make_shared<std::move_only_function<void()>>(std::move(done));
  if (registrar_) registrar_->stop();
  if (loss_reports_) loss_reports_->stop();
  if (hosting_ == nullptr) return (*shared_done)();
  links_->stop();
  if (tiering_) tiering_->stop();
  on_every_reactor([this, shared_done] {
    replicator_->stop([this, shared_done] {
      metadata_->stop();
      isr_changes_->stop();
      transactions_->stop();
      shares_->stop();
      share_coordinators_->stop();
      groups_->stop();
      relocator_->stop();
      directory_watch_->stop();
      recall_->stop();
      gap_repairer_->stop();
      repairer_->stop([this, shared_done] {
        directories_->stop_flushing(
            [this, shared_done] { hosting_->stop([shared_done] { (*shared_done)(); }); });
      });
    });
  });
}

}  // namespace broker
