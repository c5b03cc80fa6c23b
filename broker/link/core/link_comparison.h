// Compares the topics, offsets, configs, groups and ACLs of a link with those of its source. It is
// pure. A link follows its source with a delay, so one look yields only suspicions, and a Recheck
// decides which of them are differences.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/link/core/followed_acls.h"
#include "broker/link/core/followed_topics.h"

namespace broker {

// This is VerifyLinkReply.Difference of proto/link_check.proto.
struct LinkDifference {
  std::string kind;
  std::string name;
  std::string message;
  friend bool operator==(const LinkDifference&, const LinkDifference&) = default;
};

struct Suspicion {
  enum class Basis : std::uint8_t {
    kMayPass,     // It counts if the same message is found for long enough.
    kUnreadable,  // The item could not be read. It counts if that lasts, for whichever reasons.
    kCertain,     // Waiting would not change it.
  };
  LinkDifference difference;
  Basis basis = Basis::kMayPass;
};
using Suspicions = std::vector<Suspicion>;

// Returns the suspicion about something that could not be read. `why` is no whole sentence.
Suspicion unreadable_item(std::string kind, std::string name, std::string_view why, bool is_denied);

// What repeated looks at the same items have found so far.
struct Recheck {
  std::int64_t waited_ms = 0;  // The first look was so long ago.
  // The next look may add suspicions, because it is the first or the last one was incomplete.
  bool is_open = true;
  std::map<std::uint64_t, std::int64_t> since_ms;  // The key is a hash of the suspicion.
  friend bool operator==(const Recheck&, const Recheck&) = default;

  // Returns the differences, or nothing if another look is necessary. That ends at the latest when
  // `waited_ms` has reached twice the grace period.
  std::optional<std::vector<LinkDifference>> after_look(Suspicions found,
                                                        std::chrono::milliseconds grace_period);
};

// Returns whether the link has the topic or wants it. `source` is null if the source does not list
// it.
bool is_compared_topic(const meta::Link& link, const meta::Image& image, std::string_view name,
                       const ListedTopic* source, const SourceMirrors& source_mirrors);
// Returns whether both sides have the same topic, so that its partitions and configs can be
// compared.
bool compare_topic(const meta::Link& link, const meta::Image& image, const std::string& name,
                   const ListedTopic* source, const SourceMirrors& source_mirrors,
                   Suspicions& found);

// The mirror's offsets were read before the source's.
struct PartitionBounds {
  std::int64_t source_start = 0;
  std::int64_t source_end = 0;
  std::int64_t mirror_start = 0;
  std::int64_t mirror_end = 0;
  std::optional<std::int64_t> promoted_at;
  std::optional<std::int64_t> stored_promotion;  // Unlike the log's answer, it outlasts retention.

  // Returns where the records end that came from the source.
  std::int64_t copied_end() const { return promoted_at.value_or(mirror_end); }
};
void compare_bounds(const std::string& partition, const PartitionBounds& bounds, bool is_paused,
                    Suspicions& found);

// Both have only the overrides that a link follows.
void compare_configs(const std::string& topic, const meta::Configs& source,
                     const meta::Configs& here, Suspicions& found);

// One partition of a group that has no members here.
struct GroupPosition {
  std::int64_t at_source = 0;  // It is -1 if the source has no offset.
  std::optional<std::int64_t> here;
  std::int64_t copied_end = INT64_MAX;
  bool may_be_ahead = true;  // The group may have consumed here, which explains a later offset.
};
bool is_group_behind(const GroupPosition& position);
void compare_group(const std::string& group, const std::string& partition,
                   const GroupPosition& position, Suspicions& found);

void compare_acl(const AclChange& change, Suspicions& found);

}  // namespace broker
