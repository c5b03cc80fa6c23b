#include "cli/dev/dev_config.h"

#include <unistd.h>

#include <algorithm>

#include "cli/dev/dev_plan.h"
#include "cli/dev/dev_security.h"
#include "cli/dev/dev_texts.h"
#include "common/config/memory_defaults.h"
#include "common/config/number.h"
#include "common/host/load_config.h"
#include "common/host/resources.h"

namespace cli {

MemoryShares share_memory(const DevOptions& options, std::uint64_t broker_count,
                          std::uint64_t controller_count) {
  constexpr std::uint64_t kControllerBytes = 32 << 20;
  std::uint64_t left = host::usable_resources().memory_bytes;
  const std::uint64_t gateway = options.gateway.is_off ? 0 : left / 4;
  left -= gateway;
  left -= std::min(left / 2, controller_count * kControllerBytes);
  return {.broker_bytes = left / broker_count, .gateway_bytes = gateway};
}

std::expected<config::BrokerConfig, std::string> load_dev_config(const DevOptions& options) {
  auto given = host::load_config(options.config_file, options.sets, config::Program::kBoth);
  if (!given) return std::unexpected(given.error());
  const auto unless_given = [&](const std::string& key, const std::string& value) {
    given->try_emplace(key, config::GivenValue{value, "moldau dev"});
  };
  if (!options.data_dir.empty()) (*given)["moldau.data.dir"] = {options.data_dir, "--data-dir"};
  // With --config an earlier release kept the data there.
  const bool stays = !options.config_file.empty() && access("/var/lib/moldau/metadata", W_OK) == 0;
  unless_given("moldau.data.dir", stays ? "/var/lib/moldau" : texts::default_data_dir());
  unless_given("node.id", "1");
  const config::BrokerLayers layers{.given = &*given};
  if (const DevSecurity security(layers.value("moldau.data.dir").value_or("."));
      options.secure || security.was_secured()) {
    security.add_settings(base::NodeRole::kBroker,
                          config::number<std::int32_t>(given->at("node.id").value), *given);
  }
  if (options.port) (*given)["listeners"] = {dev_listeners(*given, *options.port, 0), "--port"};
  if (options.http_port) {
    (*given)["moldau.http.listen"] = {"127.0.0.1:" + std::to_string(*options.http_port),
                                      "--http-port"};
  }
  // Who names only what to advertise, as images allow, is to be reached there from outside.
  if (const auto told = given->find("advertised.listeners");
      told != given->end() && told->second.origin.starts_with("KAFKA_")) {
    std::string all;
    for (const std::string& each : config::split_list(told->second.value))
      all += (all.empty() ? "" : ",") + each.substr(0, each.find("://") + 3) +
             each.substr(each.rfind(':'));
    unless_given("listeners", all);
  }
  unless_given("listeners", "PLAINTEXT://127.0.0.1:" + std::to_string(kDefaultPort));
  unless_given("moldau.http.listen", "127.0.0.1:" + std::to_string(kDefaultHttpPort));
  // One person waits for one consumer here: nobody else is about to join.
  unless_given("group.initial.rebalance.delay.ms", "0");
  config::add_memory_defaults(*given, share_memory(options, 1, 0).broker_bytes);
  auto made = config::BrokerConfig::from(std::move(*given));
  if (!made) return std::unexpected(made.error().message);
  return std::move(*made);
}

std::expected<config::GivenValues, std::string> load_cluster_config(const DevOptions& options) {
  auto given = host::load_config(options.config_file, options.sets, config::Program::kBoth);
  for (const char* key :
       {"advertised.listeners", "controller.quorum.voters", "inter.broker.listener.name", "log.dir",
        "log.dirs", "moldau.data.dir", "moldau.grpc.listen", "moldau.http.listen", "node.id"}) {
    if (!given || !given->contains(key)) continue;
    std::fprintf(
        stderr,
        "note: %s: %s is ignored: each node gets its own value from --data-dir and --port\n",
        given->at(key).origin.c_str(), key);
  }
  return given;
}

}  // namespace cli
