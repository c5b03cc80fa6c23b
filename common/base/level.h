// Lists the feature versions (levels) of moldau.version, which decide what a cluster stores and
// what its nodes send to each other. Nothing that a version adds is written before that version is
// finalized. See docs/upgrades.md.
#pragma once

#include <cstdint>
#include <string_view>

namespace base {

inline constexpr std::string_view kLevelFeature = "moldau.version";

// This is the version of the first release. It is not stored, and a node that reports no version
// supports this one.
inline constexpr std::int16_t kFirstLevel = 1;
// Groups and transactional IDs are in the same partitions as in Kafka.
inline constexpr std::int16_t kRelocationLevel = 2;
// The ID of a new topic shows which cluster created it.
inline constexpr std::int16_t kSignedIdsLevel = 2;
// The default of min.insync.replicas follows the number of replicas. In earlier versions it is 2.
inline constexpr std::int16_t kMinInSyncLevel = 2;
inline constexpr std::int32_t kFirstMinInSync = 2;
// The metadata has ACLs, users and quotas, and brokers support TLS and authentication.
inline constexpr std::int16_t kSecurityLevel = 3;
// Acknowledged records may exist only in the journal of a log directory.
inline constexpr std::int16_t kJournalLevel = 4;
// A user may have two passwords for a while. Nodes report what the operator needs to secure them.
inline constexpr std::int16_t kUsersLevel = 5;
// The metadata records unclean elections, and whether a broker's process has served. Followers
// refuse to truncate committed records without such an election.
inline constexpr std::int16_t kTruncationGuardLevel = 6;
// The metadata has cluster links and mirror topics.
inline constexpr std::int16_t kLinkLevel = 7;
// Share groups and Streams groups can be enabled, and the metadata has subscriptions to client
// metrics.
inline constexpr std::int16_t kQueueLevel = 8;
// Topics can keep their older segments in a bucket, and the metadata records which bucket.
inline constexpr std::int16_t kTierLevel = 9;
// Every broker writes a summary of each segment's indexes, so a missing one was lost.
inline constexpr std::int16_t kIndexSummaryLevel = 10;
// The metadata records lost records, read-only restores and restores of single topics.
inline constexpr std::int16_t kLossLevel = 11;
// This is the newest version that this release supports.
inline constexpr std::int16_t kLevelMax = 11;

// These features of Kafka can be enabled from kQueueLevel on.
inline constexpr std::string_view kShareFeature = "share.version";
inline constexpr std::string_view kStreamsFeature = "streams.version";
// This version of share.version adds dead-letter topics.
inline constexpr std::int16_t kDeadLetterShareVersion = 2;

// When a broker is refused for being too old, these words precede its version. The operator
// searches for them.
inline constexpr std::string_view kTooOldWords = "the broker's release knows levels up to ";

}  // namespace base
