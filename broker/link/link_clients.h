// The two Kafka clients with which one part of a cluster link works: one for the source, and one
// for this cluster. It lives on the home executor. Tasks that use it hold a std::shared_ptr to it.
#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include "broker/link/source_security.h"
#include "broker/node/node.h"
#include "common/base/random.h"
#include "common/client/client.h"
#include "common/meta/link.h"

namespace broker {

// Returns how the link introduces itself to the source's brokers.
client::ConnectionOptions source_connection_options(const meta::Link& link,
                                                    const SourceSecurity& security);

// These two are for a client of this cluster on the home executor. It connects to the inter-broker
// listener as a broker does, or within the process if this broker runs alone. `role` ends its
// client ID.
io::Net& local_client_net(Node& node);
client::Client::Options local_client_options(const Node& node, std::string_view role,
                                             std::chrono::milliseconds timeout);

class LinkClients {
 public:
  // `node` outlives it. Only the name and the source of `link` count. `timeout` limits each
  // operation of the clients, including its retries.
  LinkClients(Node& node, const meta::Link& link, SourceSecurityPtr security, base::Random random,
              std::chrono::milliseconds timeout);

  client::Client& source() { return source_; }
  client::Client& local() { return local_; }
  const SourceSecurityPtr& security() const { return security_; }

  // Ends every task that waits in one of the clients with kCancelled before it returns.
  void shut_down();

 private:
  SourceSecurityPtr security_;
  client::Client source_;
  client::Client local_;
};

}  // namespace broker
