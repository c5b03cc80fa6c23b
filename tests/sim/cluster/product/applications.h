// The small applications of the workload `product`. Each runs on a machine of its own against one
// cluster, and must be killed before it is destroyed.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/client/fetcher.h"
#include "common/client/group_member.h"
#include "tests/sim/cluster/product/features.h"
#include "tests/sim/cluster/product/ledger_producer.h"

namespace sim::product {

// A client learns of Moldau's own APIs only if it names its software.
inline client::ConnectionOptions connection_options() {
  return {.software_name = "moldau", .software_version = "0"};
}
// Returns a client of the applications' user.
client::Client& new_application_client(Site& site, const Features& features,
                                       const std::string& role);

// Reads all partitions up to their last stable offsets. With `is_at_rest`, an open transaction is
// an error.
io::Task<client::Try<Contents>> read_topic(client::Client& kafka, Ledger& ledger, std::string topic,
                                           bool is_at_rest);

class Application {
 public:
  struct Context {
    Site& site;
    const Features& features;
    Ledger& ledger;
  };
  virtual ~Application() = default;

  // A paused application finishes its step, ends its transaction and leaves its group.
  void set_paused(bool is_paused) { is_paused_ = is_paused; }
  bool is_idle() const { return is_paused_ && is_idle_; }
  // Abandons the current step, as a crash and a restart would.
  void interrupt() { kafka_.cancel(); }
  void kill();
  std::uint64_t step_count() const { return step_count_; }
  // Returns its name and its last error.
  std::string to_string() const;

 protected:
  // The first step begins in a later event.
  Application(Context context, const std::string& role, std::int64_t pause_max_ms);
  virtual Step step() = 0;
  virtual Step come_to_rest() { co_return client::Try<void>(); }
  Step pause(std::int64_t longest_ms);

  Facts& facts_;
  const Features& features_;
  Ledger& ledger_;
  client::Client& kafka_;
  base::Random& random_;

 private:
  io::Task<void> run(std::int64_t pause_max_ms);

  bool is_paused_ = false;
  bool is_idle_ = false;
  bool is_killed_ = false;
  std::uint64_t step_count_ = 0;  // Only successful steps count.
  std::string last_error_;
};

// Writes orders, jobs and changes of the table, and aborts some of its transactions.
class Shop final : public Application {
 public:
  explicit Shop(Context context);

  // So many of the next batches for each topic have more records than the queue has locks.
  std::map<std::string, int> bursts;

 private:
  Step step() override;
  Step come_to_rest() override { return producer_.begin(); }
  std::vector<Write> make_records(const std::string& topic);

  LedgerProducer producer_;
};

// Writes an invoice for each order: exactly once with transactions, and otherwise at least once.
class Copier final : public Application {
 public:
  explicit Copier(Context context);

  bool is_waiting_to_commit() const { return is_waiting_to_commit_; }
  // It keeps its next transaction open while this is set, like a job with rare checkpoints.
  bool delays_commit = false;

 private:
  Step step() override;
  Step come_to_rest() override;
  Step resume();
  Step copy();
  Step heartbeat();

  LedgerProducer producer_;
  const bool joins_group_;
  std::optional<client::GroupMember> member_;
  std::optional<client::Fetcher> fetcher_;  // Without it, it resumes at the committed offsets.
  bool is_waiting_to_commit_ = false;
};

// Builds the table from the start of its topic, again and again.
class TableBuilder final : public Application {
 public:
  explicit TableBuilder(Context context) : Application(context, "table", 5000) {}

 private:
  Step step() override;
};

}  // namespace sim::product
