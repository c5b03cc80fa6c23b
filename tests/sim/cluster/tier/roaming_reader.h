// A consumer of one tiered partition. It checks every batch against the ledger and every value
// against the history, and it applies the aborted transactions of a response as Kafka's clients do.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "common/wire/msg/fetch_response.h"
#include "tests/sim/cluster/clients/leader_client.h"
#include "tests/sim/cluster/tier/batch_ledger.h"

namespace sim {

class RoamingReader {
 public:
  struct Options {
    // It often seeks to a random offset, and so mostly reads from the bucket. Otherwise it reads
    // from the log's start to its end, and then follows the end.
    bool seeks = false;
    // Some of its seeks look up a time. The partition must have no retention and no transactions.
    bool looks_up_times = false;
    bool is_read_committed = false;
    // Returns how far the reader may jump from an offset, because losses name the records.
    std::function<std::int64_t(std::int64_t)> behind_losses;
  };
  // It starts at once.
  RoamingReader(Facts& facts, const std::string& name, std::vector<std::string> brokers,
                BatchLedger& ledger, Options options);

  // It sends no further request and ignores the responses.
  void stop() { is_stopped_ = true; }
  std::int64_t position() const { return position_; }
  // Returns the highest log start offset that it has heard of.
  std::int64_t log_start() const { return log_start_; }
  // Returns the values that it has delivered, by offset. A reader that seeks keeps none.
  const std::map<std::int64_t, Value>& values() const { return values_; }

 private:
  using Data = wire::fetch_response_parts::PartitionData;
  void step_soon();
  void step();
  void seek_to_time();
  void check_lookup(base::WallMs time, std::int64_t expected, std::int64_t found);
  void fetch();
  void on_fetched(const Data& data, std::int64_t deleted_before);
  void take_batches(const Data& data);
  void take_values(const record::BatchView& batch, bool is_aborted);
  bool is_lost(std::int64_t start, std::int64_t end) const;
  bool retries(wire::ErrorCode error);
  void wrong(const std::string& what);

  Facts& facts_;
  BatchLedger& ledger_;
  PartitionHistory& history_;
  const Options options_;
  base::Random random_;
  LeaderClient client_;
  std::int64_t position_ = 0;
  std::int64_t log_start_ = 0;
  std::map<std::int64_t, Value> values_;
  bool is_stopped_ = false;
};

}  // namespace sim
