// moldau cert issue.
#include <fmt/format.h>

#include "cli/command/leaf.h"
#include "cli/dev/local_authority.h"
#include "common/base/node_identity.h"

namespace cli {
namespace {

struct CertOptions {
  LocalOrder order;
  std::string who;
  std::string cluster = "cluster";
};

void issue_certificate(CertOptions options, Context& context) {
  LocalOrder& order = options.order;
  if (std::ranges::any_of(order.names, [](const std::string& each) {
        return each.empty() || each.find_first_of("/ ") != std::string::npos;
      })) {
    throw usage_failure("--host takes a name or an address");
  }
  const bool is_user = options.who.starts_with("user/");
  const auto node = base::NodeIdentity::parse("moldau://" + options.cluster + "/" + options.who);
  order.common_name = options.who.substr(is_user ? 5 : 0);
  if (is_user ? order.common_name.empty() || order.common_name.size() > 64 : !node) {
    throw usage_failure("nobody is " + options.who,
                        "write broker/1, controller/1, operator or user/NAME");
  }
  if (node) order.names.push_back(node->uri());
  issue_locally(order);
  context.print(fmt::format("{} has tls.crt, tls.key and ca.crt of {}, for {}\n", order.to,
                            node ? node->uri() : "User:CN=" + order.common_name,
                            counted(order.days, "day")));
}

}  // namespace

void add_cert_commands(CLI::App& root, Context& context) {
  CLI::App* cert = root.add_subcommand("cert", "Certificates for nodes and users");
  cert->require_subcommand(1);
  auto options = std::make_shared<CertOptions>();
  CLI::App* command = cert->add_subcommand("issue", "Make or renew a certificate");
  command->add_option("WHO", options->who, "broker/ID, controller/ID, operator or user/NAME")
      ->required();
  command
      ->add_option("--ca", options->order.authority,
                   "Folder of the authority; made if there is none")
      ->required()
      ->type_name("DIR");
  command->add_option("--to", options->order.to, "Folder for tls.crt, tls.key and ca.crt")
      ->required()
      ->type_name("DIR");
  add_repeatable(*command, "--host", options->order.names,
                 "A name or address that clients connect to", "HOST")
      ->allow_extra_args(false)
      ->delimiter(',');
  command->add_option("--cluster", options->cluster, "Tells clusters apart that share an authority")
      ->type_name("NAME");
  command->add_option("--days", options->order.days, "How long it lasts (default 365)")
      ->check(CLI::Range(1, 3650));
  command->footer(
      "Example: moldau cert issue broker/1 --ca ca --to broker-1 --host kafka-1.example");
  command->callback([options, &context] { issue_certificate(*options, context); });
}

}  // namespace cli
