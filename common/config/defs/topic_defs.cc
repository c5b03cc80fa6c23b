// The configs of topics: every one of Apache Kafka 4.4, and those that begin with moldau.
#include "common/config/defs/store.h"
#include "common/config/defs/tables.h"
#include "common/config/topic_config.h"

namespace config {
namespace {

constexpr std::string_view kCodecs[] = {"uncompressed", "zstd", "lz4",
                                        "snappy",       "gzip", "producer"};
constexpr std::string_view kPolicies[] = {"compact", "delete"};
constexpr std::string_view kTimestampTypes[] = {"CreateTime", "LogAppendTime"};
constexpr std::string_view kDurabilities[] = {"fsync", "interval", "replicated"};

constexpr Synonym kCleanupPolicy[] = {{"log.cleanup.policy"}};
constexpr Synonym kGzipLevel[] = {{"compression.gzip.level"}};
constexpr Synonym kLz4Level[] = {{"compression.lz4.level"}};
constexpr Synonym kCompressionType[] = {{"compression.type"}};
constexpr Synonym kZstdLevel[] = {{"compression.zstd.level"}};
constexpr Synonym kDeleteRetention[] = {{"log.cleaner.delete.retention.ms"}};
constexpr Synonym kFileDeleteDelay[] = {{"log.segment.delete.delay.ms"}};
constexpr Synonym kFlushMessages[] = {{"log.flush.interval.messages"}};
constexpr Synonym kFlushMs[] = {{"log.flush.interval.ms"}, {"log.flush.scheduler.interval.ms"}};
constexpr Synonym kIndexInterval[] = {{"log.index.interval.bytes"}};
constexpr Synonym kLocalRetentionBytes[] = {{"log.local.retention.bytes"}};
constexpr Synonym kLocalRetentionMs[] = {{"log.local.retention.ms"}};
constexpr Synonym kMaxCompactionLag[] = {{"log.cleaner.max.compaction.lag.ms"}};
constexpr Synonym kMaxDecompressed[] = {{"max.decompressed.message.bytes"}};
constexpr Synonym kMaxMessage[] = {{"message.max.bytes"}};
constexpr Synonym kAfterMax[] = {{"log.message.timestamp.after.max.ms"}};
constexpr Synonym kBeforeMax[] = {{"log.message.timestamp.before.max.ms"}};
constexpr Synonym kTimestampType[] = {{"log.message.timestamp.type"}};
constexpr Synonym kDirtyRatio[] = {{"log.cleaner.min.cleanable.ratio"}};
constexpr Synonym kMinCompactionLag[] = {{"log.cleaner.min.compaction.lag.ms"}};
constexpr Synonym kMinInsync[] = {{"min.insync.replicas"}};
constexpr Synonym kDurability[] = {{"moldau.durability"}};
constexpr Synonym kUploadMax[] = {{"moldau.remote.upload.max.ms"}};
constexpr Synonym kWhenFullDefault[] = {{"moldau.remote.when.full"}};
constexpr Synonym kPreallocate[] = {{"log.preallocate"}};
constexpr Synonym kCopyLagBytes[] = {{"log.remote.copy.lag.bytes"}};
constexpr Synonym kCopyLagMs[] = {{"log.remote.copy.lag.ms"}};
constexpr Synonym kRetentionBytes[] = {{"log.retention.bytes"}};
constexpr Synonym kRetentionMs[] = {{"log.retention.ms"},
                                    {"log.retention.minutes", kMsPerMinute},
                                    {"log.retention.hours", kMsPerHour}};
constexpr Synonym kSegmentBytes[] = {{"log.segment.bytes"}};
constexpr Synonym kSegmentIndex[] = {{"log.index.size.max.bytes"}};
constexpr Synonym kSegmentJitter[] = {{"log.roll.jitter.ms"},
                                      {"log.roll.jitter.hours", kMsPerHour}};
constexpr Synonym kSegmentMs[] = {{"log.roll.ms"}, {"log.roll.hours", kMsPerHour}};
constexpr Synonym kUnclean[] = {{"unclean.leader.election.enable"}};

constexpr Def kDefs[] = {
    {.name = "cleanup.policy",
     .type = Type::kList,
     .default_value = "delete",
     .allowed = {.one_of = kPolicies},
     .synonyms = kCleanupPolicy,
     .documentation =
         "How old records are removed: delete removes segments by age and size, and compact keeps "
         "the latest record of each key. List both to do both; an empty list keeps everything."},
    {.name = "compression.gzip.level",
     .type = Type::kInt,
     .default_value = "-1",
     .allowed = {.check = check_gzip_level},
     .synonyms = kGzipLevel,
     .documentation = "Level used when compression.type is gzip; -1 is the library's default."},
    {.name = "compression.lz4.level",
     .type = Type::kInt,
     .default_value = "9",
     .allowed = {.min = 1, .max = 17},
     .synonyms = kLz4Level,
     .documentation = "Level used when compression.type is lz4."},
    {.name = "compression.type",
     .type = Type::kString,
     .default_value = "producer",
     .allowed = {.one_of = kCodecs},
     .synonyms = kCompressionType,
     .documentation = "The codec that batches are stored with. With producer they are stored as "
                      "sent; otherwise the broker recompresses batches that use another codec."},
    {.name = "compression.zstd.level",
     .type = Type::kInt,
     .default_value = "3",
     .allowed = {.min = -131072, .max = 22},
     .synonyms = kZstdLevel,
     .documentation = "Level used when compression.type is zstd."},
    {.name = "delete.retention.ms",
     .type = Type::kLong,
     .default_value = "86400000",
     .allowed = {.min = 0},
     .synonyms = kDeleteRetention,
     .store = to<&TopicConfig::delete_retention_ms>,
     .documentation =
         "How long a compacted topic keeps tombstones, so that slow readers see them."},
    {.name = "errors.deadletterqueue.group.enable",
     .type = Type::kBoolean,
     .default_value = "false",
     .level = 8,
     .default_at_any_level = true,
     .store = to<&TopicConfig::accepts_dead_letters>,
     .documentation = "Whether share groups may use this topic as their dead-letter topic."},
    {.name = "file.delete.delay.ms",
     .type = Type::kLong,
     .default_value = "60000",
     .allowed = {.min = 0},
     .synonyms = kFileDeleteDelay,
     .store = to<&TopicConfig::file_delete_delay_ms>,
     .documentation = "The delay before the files of a deleted segment are removed from disk."},
    {.name = "flush.messages",
     .type = Type::kLong,
     .default_value = "9223372036854775807",
     .allowed = {.min = 1},
     .effect = Effect::kHarmless,
     .level = 2,
     .synonyms = kFlushMessages,
     .documentation =
         "The number of records after which Kafka flushes. Use moldau.durability instead."},
    {.name = "flush.ms",
     .type = Type::kLong,
     .default_value = "9223372036854775807",
     .allowed = {.min = 0},
     .effect = Effect::kHarmless,
     .level = 2,
     .synonyms = kFlushMs,
     .documentation = "The time after which Kafka flushes. Use moldau.durability instead."},
    {.name = "follower.replication.throttled.replicas",
     .type = Type::kList,
     .default_value = "",
     .allowed = {.check = check_throttled_replicas},
     .documentation = "The replicas whose replication is throttled on the follower side: * or a "
                      "list of PARTITION:BROKER."},
    {.name = "index.interval.bytes",
     .type = Type::kInt,
     .default_value = "4096",
     .allowed = {.min = 0},
     .synonyms = kIndexInterval,
     .store = to<&TopicConfig::index_interval_bytes>,
     .documentation = "The bytes of log between two entries of the offset index."},
    {.name = "internal.segment.bytes",
     .type = Type::kInt,
     .default_value = std::nullopt,
     .allowed = {.min = 1},
     .documentation = "Overrides segment.bytes without its minimum. It is meant for tests."},
    {.name = "leader.replication.throttled.replicas",
     .type = Type::kList,
     .default_value = "",
     .allowed = {.check = check_throttled_replicas},
     .documentation = "The replicas whose replication is throttled on the leader side: * or a list "
                      "of PARTITION:BROKER."},
    {.name = "local.retention.bytes",
     .type = Type::kLong,
     .default_value = "-2",
     .allowed = {.min = -2},
     .level = 9,
     .default_at_any_level = true,
     .synonyms = kLocalRetentionBytes,
     .store = to<&TopicConfig::local_retention_bytes>,
     .documentation = "The bytes of a tiered partition that stay on local disks. -2 means "
                      "retention.bytes, and -1 means no limit."},
    {.name = "local.retention.ms",
     .type = Type::kLong,
     .default_value = "-2",
     .allowed = {.min = -2},
     .level = 9,
     .default_at_any_level = true,
     .synonyms = kLocalRetentionMs,
     .store = to<&TopicConfig::local_retention_ms>,
     .documentation = "How long the segments of a tiered topic stay on local disks. -2 means "
                      "retention.ms, and -1 means no limit."},
    {.name = "max.compaction.lag.ms",
     .type = Type::kLong,
     .default_value = "9223372036854775807",
     .allowed = {.min = 1},
     .synonyms = kMaxCompactionLag,
     .store = to<&TopicConfig::max_compaction_lag_ms>,
     .documentation = "The maximum time that a record stays ineligible for compaction. The active "
                      "segment is rolled to meet it."},
    {.name = "max.decompressed.message.bytes",
     .type = Type::kInt,
     .default_value = "33554432",
     .allowed = {.min = 1, .max = 2147483639},
     .synonyms = kMaxDecompressed,
     .store = to<&TopicConfig::max_decompressed_message_bytes>,
     .documentation = "The maximum size of a batch after decompression."},
    {.name = "max.message.bytes",
     .type = Type::kInt,
     .default_value = "1048588",
     .allowed = {.min = 0},
     .synonyms = kMaxMessage,
     .store = to<&TopicConfig::max_message_bytes>,
     .documentation = "The maximum size of a record batch, as sent by the producer."},
    {.name = "message.timestamp.after.max.ms",
     .type = Type::kLong,
     .default_value = "3600000",
     .allowed = {.min = 0},
     .synonyms = kAfterMax,
     .store = to<&TopicConfig::timestamp_after_max_ms>,
     .documentation = "How far a record's timestamp may be ahead of the broker's clock."},
    {.name = "message.timestamp.before.max.ms",
     .type = Type::kLong,
     .default_value = "9223372036854775807",
     .allowed = {.min = 0},
     .synonyms = kBeforeMax,
     .store = to<&TopicConfig::timestamp_before_max_ms>,
     .documentation = "How far a record's timestamp may be behind the broker's clock."},
    {.name = "message.timestamp.type",
     .type = Type::kString,
     .default_value = "CreateTime",
     .allowed = {.one_of = kTimestampTypes},
     .synonyms = kTimestampType,
     .documentation = "Whether records keep their producer's timestamps or get the time at which "
                      "the broker appends them."},
    {.name = "min.cleanable.dirty.ratio",
     .type = Type::kDouble,
     .default_value = "0.5",
     .allowed = {.min = 0, .max = 1},
     .synonyms = kDirtyRatio,
     .store = to<&TopicConfig::min_cleanable_dirty_ratio>,
     .documentation =
         "The fraction of a log that must be uncompacted before it is compacted again."},
    {.name = "min.compaction.lag.ms",
     .type = Type::kLong,
     .default_value = "0",
     .allowed = {.min = 0},
     .synonyms = kMinCompactionLag,
     .store = to<&TopicConfig::min_compaction_lag_ms>,
     .documentation = "The minimum time that a record stays uncompacted."},
    {.name = "min.insync.replicas",
     .type = Type::kInt,
     .default_value = std::nullopt,
     .allowed = {.min = 1},
     .synonyms = kMinInsync,
     .store = to<&TopicConfig::min_insync_replicas>,
     .documentation = "The number of in-sync replicas that a write with acks=all needs, capped at "
                      "the replication factor. If unset, a topic with three or more replicas "
                      "tolerates the loss of one."},
    {.name = "moldau.durability",
     .type = Type::kString,
     .default_value = "fsync",
     .allowed = {.one_of = kDurabilities},
     .synonyms = kDurability,
     .documentation = "When a replica counts a record as written. With fsync, after it is flushed "
                      "to disk. With interval, immediately; it is flushed within 100 ms or 256 "
                      "KiB. With replicated, immediately; the operating system flushes it."},
    {.name = "moldau.preferred.leader.rack",
     .default_value = "",
     .level = 11,
     .documentation = "The broker.rack in which the topic's leaders should be. While a partition "
                      "has no in-sync replica there, another one leads."},
    {.name = "moldau.remote.upload.max.ms",
     .type = Type::kLong,
     .default_value = "900000",
     .allowed = {.min = -1, .check = check_upload_max},
     .level = 9,
     .synonyms = kUploadMax,
     .store = to<&TopicConfig::remote_upload_max_ms>,
     .documentation = "A tiered topic closes a segment for upload when its oldest record has "
                      "waited this long, which bounds what a restore can miss. -1 means no limit."},
    {.name = "moldau.remote.when.full",
     .type = Type::kString,
     .default_value = "refuse",
     .allowed = {.one_of = kWhenFull},
     .level = 9,
     .synonyms = kWhenFullDefault,
     .documentation = "Whether a tiered topic refuses writes or drops its oldest records when a "
                      "disk fills with records that are not in the bucket."},
    {.name = "preallocate",
     .type = Type::kBoolean,
     .default_value = "false",
     .effect = Effect::kHarmless,
     .level = 2,
     .synonyms = kPreallocate,
     .documentation = "Whether Kafka allocates a segment's full size when it is created."},
    {.name = "remote.copy.lag.bytes",
     .type = Type::kLong,
     .default_value = "-1",
     .allowed = {.min = -1},
     .level = 9,
     .default_at_any_level = true,
     .synonyms = kCopyLagBytes,
     .store = to<&TopicConfig::remote_copy_lag_bytes>,
     .documentation = "A closed segment is uploaded once this many bytes follow it, or once "
                      "remote.copy.lag.ms allows it. -1 means the local retention."},
    {.name = "remote.copy.lag.ms",
     .type = Type::kLong,
     .default_value = "0",
     .allowed = {.min = -1},
     .level = 9,
     .default_at_any_level = true,
     .synonyms = kCopyLagMs,
     .store = to<&TopicConfig::remote_copy_lag_ms>,
     .documentation = "A closed segment is uploaded once its newest record is this old, or once "
                      "remote.copy.lag.bytes allows it. -1 means the local retention."},
    {.name = "remote.log.copy.disable",
     .type = Type::kBoolean,
     .default_value = "false",
     .level = 9,
     .default_at_any_level = true,
     .store = to<&TopicConfig::remote_copy_disable>,
     .documentation =
         "Whether a tiered topic stops uploading. What is in the bucket stays readable."},
    {.name = "remote.log.delete.on.disable",
     .type = Type::kBoolean,
     .default_value = "false",
     .level = 9,
     .default_at_any_level = true,
     .store = to<&TopicConfig::remote_delete_on_disable>,
     .documentation = "Whether remote.storage.enable may be turned off, which deletes the topic's "
                      "records in the bucket."},
    {.name = "remote.storage.enable",
     .type = Type::kBoolean,
     .default_value = "false",
     .level = 9,
     .default_at_any_level = true,
     .store = to<&TopicConfig::remote_storage_enable>,
     .documentation = "Whether the topic's closed segments are copied to the bucket "
                      "(moldau.s3.bucket), so that local disks need only keep the newest."},
    {.name = "retention.bytes",
     .type = Type::kLong,
     .default_value = "-1",
     .synonyms = kRetentionBytes,
     .store = to<&TopicConfig::retention_bytes>,
     .documentation =
         "The size of a partition above which its oldest segments are deleted. -1 means no limit."},
    {.name = "retention.ms",
     .type = Type::kLong,
     .default_value = "604800000",
     .allowed = {.min = -1},
     .synonyms = kRetentionMs,
     .store = to<&TopicConfig::retention_ms>,
     .documentation =
         "A segment is deleted when its newest record is older than this. -1 means no limit."},
    {.name = "segment.bytes",
     .type = Type::kInt,
     .default_value = "1073741824",
     .allowed = {.min = 1048576},
     .synonyms = kSegmentBytes,
     .store = to<&TopicConfig::segment_bytes>,
     .documentation =
         "The size at which a new segment is rolled. Retention deletes whole segments."},
    {.name = "segment.index.bytes",
     .type = Type::kInt,
     .default_value = "10485760",
     .allowed = {.min = 4},
     .synonyms = kSegmentIndex,
     .store = to<&TopicConfig::segment_index_bytes>,
     .documentation = "The size of a segment's offset index at which a new segment is rolled."},
    {.name = "segment.jitter.ms",
     .type = Type::kLong,
     .default_value = "0",
     .allowed = {.min = 0},
     .synonyms = kSegmentJitter,
     .store = to<&TopicConfig::segment_jitter_ms>,
     .documentation = "The maximum random time subtracted from segment.ms, so that segments do not "
                      "all roll at once."},
    {.name = "segment.ms",
     .type = Type::kLong,
     .default_value = "604800000",
     .allowed = {.min = 1},
     .synonyms = kSegmentMs,
     .store = to<&TopicConfig::segment_ms>,
     .documentation = "The time after which a new segment is rolled."},
    {.name = "unclean.leader.election.enable",
     .type = Type::kBoolean,
     .default_value = "false",
     .synonyms = kUnclean,
     .store = to<&TopicConfig::unclean_leader_election_enable>,
     .documentation = "Whether a replica that lacks acknowledged records may become leader."},
};

}  // namespace

std::span<const Def> topic_defs() { return kDefs; }

}  // namespace config
