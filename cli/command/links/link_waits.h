// Decides when `moldau link status --wait` and `moldau link promote` have waited long enough. Both
// classes are pure: the caller passes each reply with the time since the command began to wait.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/admin/links.h"

namespace cli {

// A problem or a refusal counts once it has lasted this long. A leader needs 3 s without a direct
// write and then reports within a second, so a user who has just stopped the producers is still
// refused for about 4 s.
inline constexpr std::int64_t kRefusalGracePeriodMs = 6000;
// Consumers that assign their partitions are not members, so a group without members may be behind
// for as long as they run. `status --wait` waits for such groups for at most this long.
inline constexpr std::int64_t kIdleGroupTimeoutMs = 10'000;
// The link retries after any error, so a wrong password looks like a source that is restarting.
// `status --wait` gives up when errors have lasted this long.
inline constexpr std::int64_t kLinkErrorTimeoutMs = 60'000;

struct WaitStep {
  enum class Verdict : std::uint8_t { kWait, kDone, kGiveUp };
  Verdict verdict = Verdict::kWait;
  std::string reason;  // It is a clause that says what is missing, unless the verdict is kDone.
};

// Returns whether the source's topics were listed within the last `waited_ms`.
bool is_listed_since(const admin::LinkDescription& link, std::int64_t waited_ms);

// Returns whether followed groups may still lack their offsets in a topic that was promoted.
bool lacks_promoted_offsets(const admin::LinkDescription& link);

// A new leader may not know its predecessor's problem, and the controller then reports a resync as
// done without beginning it. This marks such topics as refused, and returns the reason if any is.
std::optional<std::string> refuse_omitted_resyncs(
    const std::vector<const admin::MirrorTopic*>& topics, const admin::LinkDescription& afterwards,
    proto::AlterMirrorsReply& reply);

// Returns the topics that the link selects but does not copy. With `patterns`, it returns those
// that match, and the entry that stands for the rest of a list that was too long.
std::vector<std::string> skipped_topics(const admin::LinkDescription& link,
                                        const std::vector<std::string>& patterns = {});
// Returns the groups of which the link does not copy all offsets.
std::vector<std::string> skipped_names(const admin::LinkDescription& link, const char* kind);

// A link has caught up when it has all that the source had after the wait began. Reports are up to
// a second old, so a lag of 0 alone would not prove that. If the link skips a topic, the wait fails
// once the other topics have caught up.
class CatchUpWait {
 public:
  // The description has all partitions.
  WaitStep next(const admin::LinkDescription& link, std::int64_t waited_ms);

 private:
  bool has_records(const admin::MirrorTopic& topic, std::int64_t waited_ms);
  WaitStep wait_for_groups(const admin::LinkDescription& link, std::int64_t waited_ms);

  // These are the source's end offsets, as first seen after the wait began.
  std::map<std::pair<std::string, std::int32_t>, std::int64_t> targets_;
  std::optional<std::int64_t> problem_since_ms_;
  std::optional<std::int64_t> error_since_ms_;
  std::optional<std::int64_t> records_since_ms_;
};

// Follows the replies of Admin/AlterMirrors until each topic has been DONE.
class MirrorStepWait {
 public:
  WaitStep next(const proto::AlterMirrorsReply& reply, std::int64_t waited_ms);

 private:
  // A validation can find a busy topic ready at one moment and not at the next. It would rarely
  // find thousands of them ready at once.
  std::set<std::string> done_;
  std::map<std::string, std::int64_t> refused_since_ms_;
};

// Returns the option that excludes further topics. It replaces the list, so it repeats that.
std::string exclusion_option(const proto::LinkRecord& link);

}  // namespace cli
