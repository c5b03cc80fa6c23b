// Commits an offset of two groups in one transaction after another, and aborts none. Whatever
// happens to the coordinators, an open transaction must continue, and afterwards both groups must
// have the offset of the last committed one.
#pragma once

#include "tests/sim/cluster/clients/keepers.h"

namespace sim {

class TxnKeeper : public Keeper {
 public:
  TxnKeeper(Facts& facts, const std::string& name, std::vector<std::string> brokers,
            bool version_two);

 private:
  enum class Step : std::uint8_t { kInit, kAdd, kCommit, kEnd, kRead };
  void ask() override;
  void go(Step step, std::size_t group = 0);
  void begin();
  void init();
  void add();
  void commit();
  void end();
  void read();

  const bool version_two_;
  const std::vector<std::string> groups_;
  Step step_ = Step::kInit;
  std::size_t group_ = 0;
  std::int64_t producer_id_ = -1;
  std::int16_t epoch_ = -1;
  std::int64_t offset_ = 0;  // The open transaction commits this offset.
  bool commits_ = true;
  std::int64_t committed_ = -1;
};

}  // namespace sim
