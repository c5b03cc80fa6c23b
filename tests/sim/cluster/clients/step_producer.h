// Writes to partition 0 of a topic one request at a time, for workloads that order the steps of
// transactions themselves. Every call runs the world, and returns false if its request never
// succeeds.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "tests/sim/cluster/clients/insistent_admin.h"

namespace sim {

class StepProducer {
 public:
  // Without a transactional ID, the batches have no producer ID.
  StepProducer(World& world, InsistentAdmin& admin, std::string topic,
               std::string transactional_id = "")
      : world_(world),
        admin_(admin),
        topic_(std::move(topic)),
        name_(std::move(transactional_id)) {}

  bool init();
  bool begin();
  bool end(bool commits);
  bool write(const std::optional<std::string>& key = std::nullopt,
             const std::optional<std::string>& value = std::string(40, 'v'));

 private:
  template <class Response>
  bool succeed(const auto& request, std::int16_t version, auto error_of);

  World& world_;
  InsistentAdmin& admin_;
  const std::string topic_;
  const std::string name_;
  std::int64_t id_ = -1;
  std::int16_t epoch_ = -1;
  std::int32_t sequence_ = 0;
};

}  // namespace sim
