// Chooses the configs of a restored topic. Time has passed, so the retention of that time may
// delete what was just restored. It is then lifted, unless the user has chosen it. It is pure.
#pragma once

#include <string>
#include <vector>

#include "broker/tier/core/manifest.h"
#include "common/config/topic_config.h"
#include "common/meta/image.h"
#include "proto/tier.pb.h"

namespace broker::tier {

class RestoredConfigs {
 public:
  // Each of `overrides` is KEY=VALUE.
  RestoredConfigs(const proto::BackupMetadata::Topic& source,
                  const std::vector<std::string>& overrides);

  // Call this for each restored partition.
  void protect(const Manifest& manifest, const config::BrokerLayers& layers, base::WallMs now);

  // Replaces the topic's configs.
  void put(proto::BackupMetadata::Topic& topic) const;
  // Returns the sentences that the user must read, each after a blank.
  std::string notes() const;

 private:
  meta::Configs overrides_;
  meta::Configs configs_;
  meta::Configs notes_;  // They are stored by the key that they concern.
};

}  // namespace broker::tier
