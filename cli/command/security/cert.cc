// moldau cert issue.
#include <fmt/format.h>

#include "cli/command/leaf.h"
#include "cli/dev/local_ca.h"
#include "common/base/node_identity.h"
#include "common/host/secret_file.h"
#include "common/host/tls/certificate.h"

namespace cli {
namespace {

struct CertOptions {
  LocalCertificateRequest request;
  std::string who;
  std::string cluster = "cluster";
};

// Returns the principal that a broker derives from the certificate, unless
// ssl.principal.mapping.rules has other rules than DEFAULT.
std::string principal_in(const std::string& folder) {
  const auto store = host::parse_store(host::read_small_file(folder + "/tls.crt").value_or(""), "");
  if (!store || store->certificates.empty()) throw Failure(folder + "/tls.crt cannot be read");
  return "User:" + host::subject_of(*store->certificates.front());
}

void issue_certificate(CertOptions options, Context& context) {
  LocalCertificateRequest& request = options.request;
  if (std::ranges::any_of(request.names, [](const std::string& each) {
        return each.empty() || each.find_first_of("/ ") != std::string::npos;
      })) {
    throw usage_failure("--host takes a DNS name or an IP address");
  }
  const bool is_user = options.who.starts_with("user/");
  const auto node = base::NodeIdentity::parse("moldau://" + options.cluster + "/" + options.who);
  request.common_name = options.who.substr(is_user ? 5 : 0);
  if (is_user ? request.common_name.empty() || request.common_name.size() > 64 : !node) {
    throw usage_failure(options.who + " is not a valid identity",
                        "write broker/1, controller/1, operator or user/NAME");
  }
  if (node) request.names.push_back(node->uri());
  issue_locally(request);
  context.print(fmt::format(
      "wrote tls.crt, tls.key and ca.crt to {}; the certificate identifies {} and is valid for "
      "{}\n",
      request.to, node ? node->uri() : principal_in(request.to), counted(request.days, "day")));
}

}  // namespace

void add_cert_commands(CLI::App& root, Context& context) {
  CLI::App* cert = root.add_subcommand("cert", "Issue TLS certificates for nodes and users");
  cert->require_subcommand(1);
  auto options = std::make_shared<CertOptions>();
  CLI::App* command = cert->add_subcommand("issue", "Issue or renew a certificate");
  command
      ->add_option("WHO", options->who,
                   "The identity: broker/ID, controller/ID, operator or user/NAME")
      ->required();
  command
      ->add_option("--ca", options->request.ca,
                   "The directory of the CA; a new CA is created if there is none")
      ->required()
      ->type_name("DIR");
  command->add_option("--to", options->request.to, "The directory for tls.crt, tls.key and ca.crt")
      ->required()
      ->type_name("DIR");
  add_repeatable(*command, "--host", options->request.names,
                 "A DNS name or IP address that clients connect to", "HOST")
      ->allow_extra_args(false)
      ->delimiter(',');
  command
      ->add_option("--cluster", options->cluster,
                   "The cluster's name, which distinguishes clusters that share a CA")
      ->type_name("NAME");
  command
      ->add_option("--days", options->request.days,
                   "The number of days that the certificate is valid (default 365)")
      ->check(CLI::Range(1, 3650));
  command->footer(
      "Example: moldau cert issue broker/1 --ca ca --to broker-1 --host kafka-1.example");
  command->callback([options, &context] { issue_certificate(*options, context); });
}

}  // namespace cli
