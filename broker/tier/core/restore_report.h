// The report with which a restore ends: which records are missing, and what each application needs.
// Its entries are losses. It is pure, so a repeated stage reports the same losses.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "broker/tier/core/rewind.h"
#include "common/config/tier_config.h"
#include "common/meta/tier/loss.h"

namespace broker::tier {

// With more tiered partitions, each topic has one loss for all of its partitions.
inline constexpr std::size_t kReportedPartitionsMax = 100;
// The report has at most this many losses of records, of transactions and of applications each. The
// others are counted and logged.
inline constexpr std::size_t kReportedLossesMax = 300;
// The same holds for the losses of the old cluster.
inline constexpr std::size_t kInheritedLossesMax = 1000;

struct RestoreFacts {
  std::string backup_time;
  std::string restore_time;          // A restore to this time repeats this one.
  std::string offsets_time;          // It is empty if the offsets went back to the start.
  std::vector<meta::Loss> failures;  // The new cluster has not accepted these parts of the backup.
};

struct RestoreReport {
  std::vector<meta::Loss> losses;
  std::vector<meta::Loss> only_logged;
};

// Returns the losses for the old brokers' settings that kept more in the bucket than `config` does,
// or that protected the records.
std::vector<meta::Loss> report_settings(const proto::Backup& backup,
                                        const config::TierConfig& config,
                                        bool has_authorizer = true);

// `rewind` has placed its offsets.
RestoreReport report_restore(const Rewind& rewind, const RestoreFacts& facts);

}  // namespace broker::tier
