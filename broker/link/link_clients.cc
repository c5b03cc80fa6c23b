#include "broker/link/link_clients.h"

#include <utility>
#include <vector>

#include "broker/link/core/limits.h"
#include "broker/link/links.h"
#include "common/base/level.h"
#include "common/client/address.h"
#include "common/meta/peer_listener.h"

namespace broker {
namespace {

// The controller has checked the addresses.
std::vector<io::Address> source_addresses(const meta::Link& link) {
  std::vector<io::Address> addresses;
  for (const std::string& text : link.source) {
    const auto parsed = client::parse_addresses(text);
    if (parsed) addresses.insert(addresses.end(), parsed->begin(), parsed->end());
  }
  return addresses;
}

std::vector<io::Address> own_address(const Node& node) {
  const auto image = node.image();
  const meta::Broker* self = image->broker(node.broker_id);
  const meta::Listener* listener =
      self == nullptr ? nullptr : self->listener(meta::peer_listener(node.config, *image));
  if (listener == nullptr) return {};
  return {io::Address{listener->host, listener->port}};
}

}  // namespace

client::ConnectionOptions source_connection_options(const meta::Link& link,
                                                    const SourceSecurity& security) {
  client::ConnectionOptions options{
      .client_id = "moldau-link-" + link.name,
      // Only a client that names its software learns whether the source is Moldau.
      .software_name = "moldau-link",
      .software_version = std::to_string(base::kLevelMax),
      .response_bytes_max = kSourceResponseBytesMax,
      .credentials = security.credentials};
  if (security.latest) {
    options.latest_credentials = [latest = security.latest] {
      const SourceSecurityPtr present = latest();
      return client::SharedCredentials(present, &present->credentials);
    };
  }
  return options;
}

io::Net& local_client_net(Node& node) {
  return node.links != nullptr ? node.links->local_net() : node.reactors[0]->net;
}

client::Client::Options local_client_options(const Node& node, std::string_view role,
                                             std::chrono::milliseconds timeout) {
  const std::string id = std::to_string(node.broker_id.value());
  return {.bootstrap = own_address(node),
          .timeout = timeout,
          .connection = {.client_id = "broker-" + id + "-" + std::string(role)}};
}

LinkClients::LinkClients(Node& node, const meta::Link& link, SourceSecurityPtr security,
                         base::Random random, std::chrono::milliseconds timeout)
    : security_(std::move(security)),
      source_(node.reactors[0]->executor, *security_->nets[0], random.split("source"),
              {.bootstrap = source_addresses(link),
               .timeout = timeout,
               .connection = source_connection_options(link, *security_)}),
      local_(node.reactors[0]->executor, local_client_net(node), random.split("local"),
             local_client_options(node, "link", timeout)) {}

void LinkClients::shut_down() {
  source_.shut_down();
  local_.shut_down();
}

}  // namespace broker
