// The levels of moldau.version: what a cluster stores and what its nodes say to each other. Nothing
// that a level brings is written before that level is finalized. docs/upgrades.md.
#pragma once

#include <cstdint>
#include <string_view>

namespace base {

inline constexpr std::string_view kLevelFeature = "moldau.version";

// The first release's. It is not stored, and a node that tells no level knows this one.
inline constexpr std::int16_t kFirstLevel = 1;
// Groups and transactional ids stand in the partitions in which Kafka has them.
inline constexpr std::int16_t kRelocationLevel = 2;
// The id of a new topic shows which cluster gave it.
inline constexpr std::int16_t kSignedIdsLevel = 2;
// Where min.insync.replicas is not set it follows the number of replicas. Before, it is 2.
inline constexpr std::int16_t kMinInSyncLevel = 2;
inline constexpr std::int32_t kFirstMinInSync = 2;
// ACLs, users and quotas in the metadata; TLS and logins.
inline constexpr std::int16_t kSecurityLevel = 3;
// What was acknowledged may be in a log directory's journal alone.
inline constexpr std::int16_t kJournalLevel = 4;
// A user may have two passwords for a while. Nodes tell what the operator needs to lock them.
inline constexpr std::int16_t kUsersLevel = 5;
// The newest that this release knows.
inline constexpr std::int16_t kLevelMax = 5;

// In the refusal of a broker that is too old, before its level. The operator looks for them.
inline constexpr std::string_view kTooOldWords = "the broker's release knows levels up to ";

}  // namespace base
