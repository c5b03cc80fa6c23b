#include "common/config/cleaner_config.h"

#include "common/config/defs/store.h"
#include "common/config/inherit.h"

namespace config {

CleanerConfig CleanerConfig::resolve(const BrokerLayers& layers) {
  CleanerConfig config;
  fill(config, Resource::kBroker, [&](const Def& def) {
    return std::optional(parsed_or_default(def, layers.value(def.name)));
  });
  return config;
}

}  // namespace config
