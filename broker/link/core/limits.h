// The bounds and intervals of cluster links.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace broker {

// ---- fetching

// A response may hold one batch beyond what was asked for, and Kafka accepts requests of 100 MiB by
// default. A larger response ends the connection, and the partition is reported as unavailable.
inline constexpr std::int32_t kSourceResponseBytesMax = 128 << 20;
// A Fetch may take this long, since responses are large and the source's quotas can delay them. A
// broker that does not answer is noticed sooner, by the requests for its offsets.
inline constexpr std::chrono::seconds kSourceFetchTimeout{60};
inline constexpr std::chrono::seconds kSourceRequestTimeout{10};
// A leader asks for the source's end offsets and reports to the controller this often. It reads the
// source's metadata and the link's credentials less often, unless something has failed.
inline constexpr std::chrono::seconds kLinkReportInterval{1};
inline constexpr std::chrono::seconds kSourceMetadataInterval{5};
inline constexpr std::chrono::seconds kCredentialsInterval{5};
// The lag grows with the time since the source's last answer once that is this old.
inline constexpr std::chrono::seconds kSourceSilentAfter{3};
// A partition that cannot be copied tries again after these pauses. A change of the source's leader
// takes a few attempts, so only that many failures in a row are reported as a problem.
inline constexpr std::chrono::milliseconds kMirrorPauseMin{25};
inline constexpr std::chrono::milliseconds kMirrorPauseMax{1000};
inline constexpr std::chrono::seconds kMirrorProblemPause{5};
inline constexpr std::uint32_t kMirrorFailuresUntilProblem = 5;
// A mirror tries so often, and this long each, to compare its last batch. It then goes on, and
// stores that it has to compare it later.
inline constexpr int kComparisonAttempts = 3;
inline constexpr std::chrono::seconds kComparisonTimeout{3};
inline constexpr std::chrono::milliseconds kComparisonPause{100};
// An attempt waits this long for the source's quota, which other partitions may keep using up.
inline constexpr std::chrono::seconds kQuotaWaitMax{20};
// It goes back by so many of a compacted source's batches to find one that it can compare.
inline constexpr int kComparedBatchesMax = 8;
// Stale metadata and a restored source look alike at first. They are told apart after this time.
inline constexpr std::chrono::seconds kStaleSourceMetadataMax{30};
// The source's end offsets that a mirror has not reached. Beyond this, the lag is less exact.
inline constexpr std::size_t kLagSamplesMax = 64;
// The source's followers are asked for their log start offsets at most this often. The link may be
// unable to reach them, so it believes a leader that has told the offset for that long.
inline constexpr std::chrono::milliseconds kStartConfirmationPause{250};
inline constexpr std::chrono::seconds kStartConfirmationMax{15};
// After so many skips in a row, the start rises faster than it is confirmed, and is believed.
inline constexpr int kConfirmedSkipsMax = 3;
// A skip waits so long for the groups' offsets, and then counts as a loss without them.
inline constexpr std::chrono::seconds kSkipGroupsWaitMax{30};
// A loss names so many groups, and cuts each name to this size.
inline constexpr std::size_t kSkipGroupsNamedMax = 4;
inline constexpr std::size_t kSkipGroupNameBytesMax = 80;
// A link runs so many checks for missed tombstones at once on a broker. Each remembers so many keys
// in one pass and about so many batches, and stops decompressing an answer after so many bytes.
inline constexpr std::int32_t kChecksMax = 4;
inline constexpr std::size_t kCheckedKeysMax = 1 << 18;
inline constexpr std::size_t kCheckedBatchesMax = 1 << 18;
inline constexpr std::int64_t kCheckStepBytesMax = 32 << 20;
// A check follows the source's growing end so many times before it compares the logs.
inline constexpr int kNotingRoundsMax = 8;

// ---- forwarding

// A link holds at most so many bytes of batches that the source has not acknowledged, and so many
// batches of one partition. Further batches get a retriable error. Partitions whose oldest batch
// has waited for kForwardStalledAfter get only half of the bytes, which leaves room for the others.
inline constexpr std::size_t kForwardQueueBytesMax = 128 << 20;
inline constexpr std::size_t kForwardPartitionBatchesMax = 10'000;
inline constexpr std::chrono::seconds kForwardStalledAfter{2};
// So many requests are on their way to one broker of the source. Kafka handles them one after the
// other, so more would only add to the latency. A request takes no further batch above this size.
inline constexpr std::size_t kForwardRequestsInFlightMax = 10;
inline constexpr std::size_t kForwardRequestBytes = 4 << 20;
// A write fails after this time, even if its producer would wait longer.
inline constexpr std::chrono::seconds kForwardTimeoutMax{60};
// A broker of the source has this long to answer a Metadata request, and a Produce request after
// that request's own timeout has passed.
inline constexpr std::chrono::seconds kForwardAnswerGrace{5};
// The pause before a partition's next attempt doubles from the first value up to the second.
inline constexpr std::chrono::milliseconds kForwardPauseMin{25};
inline constexpr std::chrono::milliseconds kForwardPauseMax{500};
// A partition that was idle looks its leader up again after this time, as clients do. A batch
// without a producer ID fails if it goes to a former leader.
inline constexpr std::chrono::minutes kForwardLeaderAgeMax{5};
// A mirror that lags by more than this forwards nothing, because it would not come back in time.
inline constexpr std::chrono::seconds kForwardLagMax{10};
// After a failure or a change of the leader, a gap in a producer's sequence is retriable for this
// long (docs/decisions/0017-early-batches.md).
inline constexpr std::chrono::seconds kForwardEarlyBatchWindow{30};
// A partition remembers the recent results of so many producers. It sends the batches of further
// ones one at a time, and a failure of one of them counts for all.
inline constexpr std::size_t kForwardProducersMax = 1000;
// The source's error messages are cut to this size.
inline constexpr std::size_t kForwardMessageBytesMax = 500;
// A partition keeps so many observations of the source's end that wait for answers, and so many
// separate ranges of forwarded offsets. A later observation replaces the last one, and a range that
// is dropped counts as a direct write.
inline constexpr std::size_t kSourceObservationsMax = 4;
inline constexpr std::size_t kForwardedRangesMax = 256;

// ---- following topics, groups and ACLs

// A pass over topics and ACLs, or over groups, begins this long after the one before it began. A
// pass that took longer is followed by a rest, so that the source is never asked without a pause.
inline constexpr std::chrono::milliseconds kTopicPassInterval{3000};
inline constexpr std::chrono::milliseconds kGroupPassInterval{1000};
inline constexpr std::chrono::milliseconds kSyncRest{250};
// An election or a coordinator that loads is no error of the link until it has lasted this long.
inline constexpr std::chrono::milliseconds kSyncErrorGrace{10'000};
// The coordinator waits this long for the controller, and then tries again in its next pass.
inline constexpr std::chrono::milliseconds kSyncLinkTimeout{10'000};
// A consumer's heartbeats wait behind its OffsetFetch, so a silent source gets only this long.
inline constexpr std::chrono::seconds kFirstOffsetTimeout{2};
// Beyond so many lookups at once, an offset counts as expected, and consumers ask again.
inline constexpr std::size_t kFirstOffsetLookupsMax = 256;

// One DescribeConfigs or SyncLink request has at most so many topics, partitions and ACLs, so that
// no executor works on it for long. A larger topic is sent alone.
inline constexpr std::size_t kSyncTopicsPerRequestMax = 250;
inline constexpr std::size_t kSyncPartitionsPerRequestMax = 5000;
inline constexpr std::size_t kSyncAclsPerRequestMax = 1000;
inline constexpr std::size_t kSyncAclBytesPerRequestMax = 1 << 20;
// The configs of a topic take 2 KB in a response. A pass reads those of so many existing mirrors,
// and the next pass continues with the others.
inline constexpr std::size_t kConfigReadsPerPassMax = 1000;
// No followed config needs a longer value. A longer one is skipped.
inline constexpr std::size_t kFollowedConfigBytesMax = 256;
// A link that would need more ACLs changes none, because a missing DENY would allow too much.
inline constexpr std::size_t kFollowedAclsMax = 100'000;

// A pass handles so many groups at once, and takes at least this long for them. Each side thus gets
// requests about at most 5,000 groups a second.
inline constexpr std::size_t kGroupsPerStepMax = 500;
inline constexpr std::chrono::microseconds kTimePerGroup{200};
// One OffsetCommit has at most so many partitions and bytes of metadata. It fits into one batch.
inline constexpr std::size_t kOffsetsPerCommitMax = 1000;
inline constexpr std::size_t kCommitMetadataBytesMax = 256 << 10;
// The coordinator remembers so many offsets, at about 150 bytes each. Others follow only forwards.
inline constexpr std::size_t kRememberedOffsetsMax = 1'000'000;
// An unchanged offset is committed again after this time at the latest, so that it does not expire.
inline constexpr std::chrono::milliseconds kOffsetRenewalMax{3'600'000};

// A status lists so many groups and skipped items, and cuts each text at this size.
inline constexpr std::size_t kReportedGroupsMax = 1000;
inline constexpr std::size_t kReportedSkipsMax = 200;
inline constexpr std::size_t kReportedTextBytesMax = 500;

// ---- previews and verification

// Each call holds a few rounds of batches, so further calls get a retriable error.
inline constexpr std::size_t kLinkChecksAtOnceMax = 4;
// The largest cursor fits, beside a link's patterns. A larger request is refused.
inline constexpr std::size_t kLinkCheckRequestBytesMax = 8 << 20;
// A request with more addresses, or more patterns in one list, is refused, as the controller would.
inline constexpr std::size_t kLinkCheckAddressesMax = 32;
inline constexpr std::size_t kLinkCheckPatternsMax = 1000;
// One request to either cluster, and one whole call, fail after these times.
inline constexpr std::chrono::seconds kLinkCheckRequestTimeout{8};
inline constexpr std::chrono::seconds kLinkCheckTimeout{25};
// The connections of a call stay open so long for the next call.
inline constexpr std::chrono::seconds kLinkCheckIdleTime{10};
// A reply cuts each name and message to this size, because the source chooses parts of them.
inline constexpr std::size_t kLinkCheckTextBytesMax = 1000;
// A preview lists so many warnings about single topics, configs or ACLs, and counts the others.
inline constexpr std::size_t kPreviewWarningsMax = 50;

// A call of a verification starts no new work after this time.
inline constexpr std::chrono::seconds kVerifySlice{2};
// A difference that the link may be about to remove counts once it has lasted this long, and so
// does a partition that cannot be read. It is several times the interval of the link's passes.
inline constexpr std::chrono::milliseconds kVerifyGracePeriod{12'000};
// The same holds for a paused link, which removes nothing, and for a topic that seems to be gone.
inline constexpr std::chrono::milliseconds kVerifyShortGracePeriod{1000};
inline constexpr std::chrono::milliseconds kVerifyRetryPause{400};
// So many partitions are in progress at once. A round fetches so many bytes of them from each side,
// from so many brokers, each of which may add one larger batch.
inline constexpr std::size_t kVerifyPartitionsAtOnce = 256;
inline constexpr std::int32_t kVerifyRoundBytes = 8 << 20;
inline constexpr std::int32_t kVerifyPartitionBytesMin = 128 << 10;
inline constexpr std::size_t kVerifyRoundBrokersMax = 6;
// A round ends early after decompressing this much. A larger batch is reported as unreadable if it
// is not the same on both sides.
inline constexpr std::size_t kVerifyDecompressedBytesMax = 64 << 20;
// A verification remembers so many records of compacted topics that only one side has. While the
// memory is full, further ones stay undecided. Each takes 25 bytes of the cursor.
inline constexpr std::size_t kVerifyUnexplainedMax = 65'536;
// It searches so many fetches behind the common end for what explains them, and else leaves them
// undecided.
inline constexpr std::int32_t kVerifyStepsAheadMax = 64;
// The comparison of a partition's batches ends after so many differences, and says so.
inline constexpr std::int32_t kVerifyPartitionDifferencesMax = 20;
// So many topics or groups are compared at once, and at most so many of their differences are
// named.
inline constexpr std::size_t kVerifyPageSize = 1000;
inline constexpr std::size_t kVerifySuspicionsMax = 20'000;

}  // namespace broker
