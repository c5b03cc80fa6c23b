// Makes this cluster's topics, topic configs, group offsets and ACLs follow the source of one link.
// Every broker has one for each link, and it works while that broker is the link's coordinator. It
// lives on the home executor.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "broker/link/link_clients.h"
#include "broker/link/sync/sync_host.h"

namespace proto {
class LinkSyncStatus;
}

namespace broker {

// Returns the live broker that ranks highest for this link, or meta::kNoBroker. Links spread over
// the brokers, and a link moves only when that broker comes or goes.
base::BrokerId link_coordinator(const meta::Image& image, std::string_view link);

class LinkSync : public SyncHost {
 public:
  // It calls `report_soon` when the controller should get its status before the next second.
  LinkSync(Node& node, std::string link, std::shared_ptr<LinkClients> clients, base::Random random,
           std::function<void()> report_soon);
  ~LinkSync() override;

  // The first call starts it. The link's settings are those of the latest image.
  void on_image(const meta::Image& image);
  // Returns false if another broker is the coordinator.
  bool describe(proto::LinkSyncStatus& status) const;
  // Ends its tasks, and shuts the clients down. Afterwards it may only be destroyed.
  void stop();

 private:
  // What this broker knows while it is the coordinator. It owns the two tasks.
  struct Term;
  struct Progress;

  client::Client& source() override { return clients_->source(); }
  client::Client& local() override { return clients_->local(); }
  const config::BrokerConfig& config() const override { return node_.config; }
  meta::ImagePtr image_for(const meta::Link& link) const override;
  io::Task<client::Try<proto::SyncLinkReply>> submit(proto::SyncLinkRequest request) override;
  bool record(meta::Loss loss) override;

  io::Task<void> follow_topics(Term& term);
  io::Task<void> follow_groups(Term& term);
  io::Task<void> limit_promoted_offsets(Term& term);
  void end_finished_reversal(const Term& term);
  void on_pass(Progress& progress, base::Instant began, bool is_complete,
               const client::Try<void>& result);
  io::Task<void> rest(Progress& progress, base::Instant until);

  Node& node_;
  const std::string name_;
  const std::shared_ptr<LinkClients> clients_;
  base::Random random_;
  std::function<void()> report_soon_;
  meta::Link link_;
  std::unique_ptr<Term> term_;  // It is null unless this broker is the coordinator.
};

}  // namespace broker
