// A disk can lose synced records without a trace, as when it is restored from a snapshot. A
// follower cannot tell whether its newest records were acknowledged, so the leader must find out:
// until it writes, it hands the partition over to any follower that has more than it has itself.
// Everything here is pure. See docs/decisions/0047-handover.md.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include "common/base/ids.h"
#include "common/base/time.h"

namespace broker {

// This says what a replica knows about the end of its log since the broker started.
enum class LogTrust : std::uint8_t {
  kRecovered,    // The broker had crashed, so a leader first waits for an eligible replica.
  kUnconfirmed,  // A leader serves, but still hands over.
  // The replica has joined an ISR, or an eligible follower has agreed with it. Either all replicas
  // have, or records were appended since the election.
  kConfirmed,
};

// A leader gives the controller this long to elect its successor.
inline constexpr base::Duration kHandoverWait = std::chrono::seconds(10);

struct HandoverTerms {
  LogTrust trust = LogTrust::kConfirmed;
  base::Duration wait = kHandoverWait;  // This is moldau.handover.wait.ms.
};

// This describes the end of a log. The epoch is that of its last record.
struct LogEnd {
  std::optional<base::LeaderEpoch> epoch;
  base::Offset offset{0};
};

enum class Excess : std::uint8_t {
  kNone,
  kContinues,  // The follower has all the leader's records, and more.
  kNewer,      // It has a newer record or deletion, but may lack the leader's last records.
};

// Records from before `protected_from` were given up in an unclean election, and do not count.
inline Excess excess_of(const LogEnd& follower, const LogEnd& leader,
                        std::optional<base::LeaderEpoch> protected_from) {
  if (!protected_from || follower.epoch < protected_from) return Excess::kNone;
  if (leader.epoch && follower.epoch > leader.epoch) return Excess::kNewer;
  if (follower.epoch < leader.epoch || follower.offset <= leader.offset) return Excess::kNone;
  // If all the leader's records have expired, nothing shows that the follower had the same ones.
  return leader.epoch || leader.offset == base::Offset(0) ? Excess::kContinues : Excess::kNewer;
}

}  // namespace broker
