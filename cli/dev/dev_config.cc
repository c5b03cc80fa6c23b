#include "cli/dev/dev_config.h"

#include "cli/dev/dev_plan.h"
#include "cli/dev/dev_security.h"
#include "common/config/number.h"
#include "common/host/load_config.h"

namespace cli {

std::expected<config::BrokerConfig, std::string> load_dev_config(const DevOptions& options) {
  auto given = host::load_config(options.config_file, options.sets);
  if (!given) return std::unexpected(given.error());
  const auto unless_given = [&](const std::string& key, const std::string& value) {
    given->try_emplace(key, config::GivenValue{value, "moldau dev"});
  };
  if (!options.data_dir.empty()) (*given)["moldau.data.dir"] = {options.data_dir, "--data-dir"};
  unless_given("node.id", "1");
  const config::BrokerLayers layers{.given = &*given};
  if (const DevSecurity security(layers.value("moldau.data.dir").value_or("."));
      options.secure || security.was_locked()) {
    security.add_settings(base::NodeRole::kBroker,
                          config::number<std::int32_t>(given->at("node.id").value), *given);
  }
  if (options.port) (*given)["listeners"] = {dev_listeners(*given, *options.port, 0), "--port"};
  if (options.http_port) {
    (*given)["moldau.http.listen"] = {"127.0.0.1:" + std::to_string(*options.http_port),
                                      "--http-port"};
  }
  unless_given("listeners", "PLAINTEXT://127.0.0.1:" + std::to_string(kDefaultPort));
  unless_given("moldau.http.listen", "127.0.0.1:" + std::to_string(kDefaultHttpPort));
  // One person waits for one consumer here: nobody else is about to join.
  unless_given("group.initial.rebalance.delay.ms", "0");
  auto made = config::BrokerConfig::from(std::move(*given));
  if (!made) return std::unexpected(made.error().message);
  return std::move(*made);
}

}  // namespace cli
