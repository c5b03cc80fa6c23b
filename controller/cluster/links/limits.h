// The controller's bounds and intervals for cluster links.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <limits>

#include "common/base/time.h"

namespace controller::cluster {

// ---- settings. A request that exceeds one of these is refused.

// Each link has connections of its own on every broker.
inline constexpr std::size_t kLinksMax = 32;
// A Kubernetes resource can have a name of this length.
inline constexpr std::size_t kLinkNameBytesMax = 253;
// With ".properties", the name must fit into a file name.
inline constexpr std::size_t kCredentialsNameBytesMax = 240;
inline constexpr int kSourceAddressesMax = 32;
// This limits a pattern, a host name and a cluster ID.
inline constexpr std::size_t kLinkTextBytesMax = 255;
// Every name at the source is compared with every pattern of a list.
inline constexpr int kPatternsMax = 1000;
// A request to promote topics may also name this many topics without a wildcard.
inline constexpr int kNamedMirrorsMax = 100'000;

// A link remembers so many promoted topics that were deleted, and each deletion writes all their
// names again. Further ones can be deleted only if the link no longer selects them.
inline constexpr std::size_t kRetiredTopicsMax = 1000;

// ---- what the source asks of this cluster

// A larger report or SyncLink request is refused.
inline constexpr std::size_t kLinkRequestBytesMax = 16 << 20;
inline constexpr int kSyncedItemsMax = 10'000;
// Once a SyncLink request has caused this many bytes of records, its other topics are left for the
// next request, so that the entry stays below the limit of the metadata log.
inline constexpr std::size_t kSyncedRecordBytesMax = 8 << 20;
// Links add no partitions to a cluster that has this many, because every node keeps all of them in
// memory.
inline constexpr std::int64_t kPartitionsForLinksMax = 200'000;
// Further configs of a topic, and larger ones, are skipped and reported.
inline constexpr int kMirrorConfigsMax = 128;
inline constexpr std::size_t kMirrorConfigBytesMax = 4096;
// A topic with a larger offset is refused, so that offsets can be added without overflow.
inline constexpr std::int64_t kSourceOffsetMax = std::int64_t{1} << 62;
// A larger leader epoch of the source is not followed. The rest is kept for promotions.
inline constexpr std::int32_t kSourceEpochMax = 2'000'000'000;
// A promotion or resync that needs a larger epoch is refused. The rest is kept for elections.
inline constexpr std::int32_t kRaisedEpochMax =
    std::numeric_limits<std::int32_t>::max() - 10'000'000;

// ---- reports

// Longer messages and names are cut.
inline constexpr std::size_t kReportedTextBytesMax = 1024;
// A SyncLink reply names at most this many skipped configs and ACLs.
inline constexpr int kSkippedInReplyMax = 1000;
// A coordinator's status that is larger loses its list of skipped things, and then its groups.
inline constexpr std::size_t kSyncStatusBytesMax = 4 << 20;
// Once a description has this many bytes of messages, the other partitions have only their problem.
inline constexpr std::size_t kDescribedMessageBytesMax = 1 << 20;
// Of a link's further topics, which have fewer problems and less lag, no metrics are exported.
inline constexpr std::size_t kTopicsWithGaugesMax = 1000;
// Longer spans of time are reported as this, so that they can be added without overflow.
inline constexpr std::int64_t kReportedMsMax = std::int64_t{1} << 48;
// A lag of up to so long counts as caught up, as in common/admin/limits.h.
inline constexpr std::int64_t kSmallLagMsMax = 1000;
// Brokers report every second. An older report is still shown, but nothing begins because of it.
inline constexpr base::Duration kReportIsRecentFor = std::chrono::seconds(4);

// ---- promotions and resyncs

// A promotion begins when nobody has written to the source directly for so long,
inline constexpr std::int64_t kPromotionQuietMs = 3000;
// and when no partition is further behind than this, because forwarded writes pause meanwhile.
inline constexpr std::int64_t kPromotionLagMsMax = 1000;
// After these times, the topic returns to the state kMirroring.
inline constexpr base::Duration kPromotionTimeMax = std::chrono::seconds(10);
inline constexpr base::Duration kResyncTimeMax = std::chrono::seconds(60);
// Nobody waits for the resync of a topic that a reverse link has taken over, and nobody repeats it.
inline constexpr base::Duration kTakeOverTimeMax = std::chrono::hours(24);
// Callers that waited for an attempt are told of its failure for so long. Then it is tried again.
inline constexpr base::Duration kFailureIsToldFor = std::chrono::seconds(10);
// One periodic step stops after this many records. The next step follows after a second.
inline constexpr std::size_t kMirrorStepRecordsMax = 10'000;

}  // namespace controller::cluster
