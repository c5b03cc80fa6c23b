// Makes this cluster's topics, topic configs, group offsets and ACLs follow the source of one link.
// Every broker has one for each link, and it works while that broker is the link's coordinator. It
// lives on the home executor and is held by a std::shared_ptr.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "broker/link/link_clients.h"

namespace proto {
class LinkSyncStatus;
}

namespace broker {

class LinkSync : public std::enable_shared_from_this<LinkSync> {
 public:
  // It calls `report_soon` when the controller should get its status before the next second.
  LinkSync(Node& node, std::string link, std::shared_ptr<LinkClients> clients, base::Random random,
           std::function<void()> report_soon);

  // The first call starts it. The link's settings are those of the latest image.
  void on_image(const meta::Image& image);
  // Returns false if another broker is the coordinator.
  bool describe(proto::LinkSyncStatus& status) const;
  // It calls nothing afterwards, and shuts the clients down.
  void stop();
};

}  // namespace broker
