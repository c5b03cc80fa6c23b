// A client that uses new group IDs or transactional IDs until the coordinator's only partition is
// full. It must never get more than the limit allows, and never be refused an ID that it has.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "tests/sim/cluster/clients/keepers.h"

namespace sim {

// Each refusal of a new ID counts as a confirmation.
class Newcomers : public Keeper {
 public:
  enum class Kind : std::int8_t { kGroups = 0, kTransactionalIds = 1 };  // as in FindCoordinator

  Newcomers(Facts& facts, Kind kind, std::vector<std::string> brokers, std::size_t bytes_max);

 private:
  void ask() override;
  void on_answer(const std::string& id, wire::ErrorCode error);

  const Kind kind_;
  const std::size_t accepted_max_;
  std::vector<std::string> accepted_;
  int tried_ = 0;
};

}  // namespace sim
