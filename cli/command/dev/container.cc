// moldau ready, moldau cert issue-nodes.
#include "cli/command/dev/container.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <memory>

#include "cli/dev/local_ca.h"
#include "cli/dev/local_ports.h"
#include "common/base/node_identity.h"
#include "common/cli/failure.h"

namespace cli {
namespace {

constexpr std::chrono::milliseconds kReadyTimeout{5000};
// Nobody monitors the certificates of a compose file, and each start renews them.
constexpr int kNodeCertificateDays = 3650;

struct NodeCertificates {
  std::string to;
  std::vector<std::string> nodes;
};

void check_ready(std::uint16_t http_port, Context& context) {
  const Readiness readiness = ask_readiness(http_port, kReadyTimeout);
  if (readiness.ready) return context.print("the node is ready\n");
  if (!readiness.why_not.empty()) throw Failure("the node is not ready: " + readiness.why_not);
  throw Failure(fmt::format("no node answers at 127.0.0.1:{}", http_port),
                "give the port of its moldau.http.listen with --http-port");
}

void issue_node_certificates(const NodeCertificates& options, Context& context) {
  for (const std::string& who : options.nodes) {
    const auto node = base::NodeIdentity::parse("moldau://cluster/" + who);
    if (!node) throw usage_failure(who + " is not a node", "write broker/1 or controller/1");
    std::string folder = who;
    std::ranges::replace(folder, '/', '-');
    issue_locally({.ca = options.to + "/ca",
                   .to = options.to + "/" + folder,
                   .common_name = who,
                   .names = {node->uri()},
                   .days = kNodeCertificateDays});
    context.print(fmt::format("wrote the certificate of {} to {}/{}\n", who, options.to, folder));
  }
}

}  // namespace

void add_container_commands(CLI::App& root, Context& context) {
  auto http_port = std::make_shared<std::uint16_t>(9644);
  CLI::App* ready = root.add_subcommand("ready", "Check whether the node on this host is ready");
  ready->add_option("--http-port", *http_port, "The node's health and metrics port (default 9644)")
      ->type_name("PORT");
  ready->footer(
      "The command needs no credentials, and exits with status 1 if the node is not ready.\n"
      "Example: moldau ready --http-port 9645");
  ready->callback([http_port, &context] { check_ready(*http_port, context); });

  auto options = std::make_shared<NodeCertificates>();
  CLI::App* issue = root.get_subcommand("cert")->add_subcommand(
      "issue-nodes", "Issue or renew the certificates that nodes use between each other");
  issue->add_option("NODE", options->nodes, "The nodes, as broker/ID or controller/ID")->required();
  issue->add_option("--to", options->to, "The directory for the CA and for a directory per node")
      ->required()
      ->type_name("DIR");
  issue->footer(
      "The certificates are valid for ten years, and have no host names.\n"
      "Example: moldau cert issue-nodes --to certs broker/1 controller/1");
  issue->callback([options, &context] { issue_node_certificates(*options, context); });
}

}  // namespace cli
