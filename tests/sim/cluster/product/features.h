// The features that one seed of the workload `product` turns on, and the configs that follow from
// them. Retentions and timeouts are so short that a weekend takes seconds.
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <vector>

#include "common/base/random.h"
#include "tests/sim/cluster/link/site.h"

namespace sim::product {

// The copier turns kOrders into these, and the table is built from kKeyed.
inline constexpr const char* kInvoices = "invoices";
inline constexpr const char* kJobs = "jobs";
inline constexpr const char* kDeadJobs = "dlq.jobs";

inline constexpr const char* kCopierGroup = "copier";
inline constexpr const char* kWorkerGroup = "workers";

inline constexpr const char* kUser = "shop";
inline constexpr const char* kPassword = "secret";

inline constexpr std::chrono::milliseconds kTombstoneRetention{1500};

using Configs = std::map<std::string, std::string>;

struct Features {
  static Features draw(base::Random& random);
  std::string to_string() const;

  std::vector<std::string> topics() const;
  bool is_compacted(const std::string& topic) const { return compaction && topic == kKeyed; }
  config::GivenValues broker_settings(base::Random& random) const;
  Configs topic_configs(const std::string& topic) const;
  // A link does not copy these. The result is empty if the topic is not tiered.
  Configs tiering_configs(const std::string& topic, base::Random& random) const;
  Configs queue_configs() const;

  bool compaction = false;
  bool transactions = false;
  bool tiering = false;
  bool queues = false;
  bool link = false;
  bool quotas = false;
  bool security = false;
  bool queue_reads_committed = false;
};

}  // namespace sim::product
