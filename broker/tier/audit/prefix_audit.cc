#include "broker/tier/audit/prefix_audit.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "broker/tier/audit/limits.h"
#include "broker/tier/audit/partition_audit.h"
#include "broker/tier/core/backup.h"
#include "common/meta/apply.h"

namespace broker::tier::audit {
namespace {

using Severity = Finding::Severity;
using State = Outcome::State;

// What the audit keeps of a backup.
struct BackupSummary {
  enum class Kind : std::uint8_t { kUnread, kRead, kDamaged, kDeleted };
  Kind kind = Kind::kUnread;
  proto::Backup lineage;  // It has only the ancestors.
  // These are the tiered topics that are selected, with Expectation::copied of each partition.
  std::map<base::Uuid, std::vector<std::optional<OffsetRange>>> topics;
  std::size_t untiered_count = 0;
};

bool is_tiered(const proto::BackupMetadata::Topic& topic) {
  meta::Configs configs;
  for (const auto& entry : topic.configs()) configs.emplace(entry.key(), entry.value());
  return meta::enables_tiering(configs);
}

class PrefixAudit {
 public:
  PrefixAudit(const Services& services, Options options)
      : services_(services), options_(std::move(options)) {}

  // The backups are read first, so a running cluster's manifests are at least as new.
  io::Task<Report> run() {
    const auto time = options_.only ? options_.only->time_ms : std::nullopt;
    const auto listing = co_await list_all(services_.store, services_.home,
                                           {.prefix = backups_folder(options_.prefix)});
    if (!listing) {
      add({Severity::kUnchecked, "bucket-error", listing.error().message});
      report_.points.push_back({time, {}, {State::kUnknown, listing.error().message}});
      co_return std::move(report_);
    }
    for (const io::ObjectInfo& object : listing->objects) {
      if (const auto name = parse_backup_key(options_.prefix, object.key)) names_.push_back(*name);
    }
    co_await add_point(time);
    if (const Outcome& first = report_.points[0].outcome; first.state == State::kImpossible)
      add({.kind = "no-backup", .message = first.reason});
    if (!options_.only) co_await add_times_of_backups();
    co_await note_omissions();
    std::vector<std::pair<base::Uuid, std::size_t>> partitions;
    for (const auto& [id, topic] : topics_) {
      for (std::size_t i = 0; i < topic.partition_count; ++i) partitions.emplace_back(id, i);
    }
    left_count_ = partitions.size();
    if (options_.on_progress) options_.on_progress(left_count_);
    co_await for_each_index(partitions.size(), kPartitionsAtOnce, [&](std::size_t i) {
      return check_partition(partitions[i].first, partitions[i].second);
    });
    if (left_count_ > 0) {
      const std::string why = "The bucket keeps failing. Further partitions that were skipped: " +
                              std::to_string(left_count_) + ".";
      add({Severity::kUnchecked, "bucket-error", why});
      for (Report::Point& point : report_.points) point.outcome.worsen(State::kUnknown, why);
    }
    co_return std::move(report_);
  }

 private:
  struct Topic {
    std::string name;
    std::size_t partition_count = 0;
    bool is_left_over = false;  // Its folder exists, but only earlier backups have it.
  };
  struct Source {
    const BackupSummary* backup = nullptr;
    Expectation expected;
  };

  io::Task<void> add_times_of_backups() {
    co_await for_each_index(names_.size(), kBackupsAtOnce,
                            [&](std::size_t i) { return read_backup(names_[i]); });
    std::set<base::WallMs, std::greater<>> times;
    for (const auto& [name, backup] : backups_) {
      if (backup.kind != BackupSummary::Kind::kDeleted) times.insert(name.time_ms);
    }
    for (const base::WallMs time : times) co_await add_point(time);
  }

  io::Task<void> add_point(std::optional<base::WallMs> time) {
    Report::Point point{time, {}, {State::kImpossible, "The prefix has no intact backup"}};
    point.outcome.reason += time ? " from that time or before." : ".";
    Source source;
    for (const BackupName& name : backups_to_restore(names_, time)) {
      co_await read_backup(name);
      const BackupSummary& backup = backups_[name];
      if (backup.kind > BackupSummary::Kind::kRead) continue;
      point.backup_ms = name.time_ms;
      point.outcome = {State::kUnknown, "Its backup was not read."};
      if (backup.kind == BackupSummary::Kind::kUnread) break;
      point.outcome = {};
      source = {&backup, {.time_ms = time, .backup_ms = name.time_ms}};
      for (const auto& each : ancestors_after_restore(backup.lineage, name, time))
        source.expected.generations.push_back({each.generation(), each.until_ms()});
      break;
    }
    if (const auto best = backups_to_restore(names_, time);
        !best.empty() && backups_[best.front()].kind == BackupSummary::Kind::kDamaged)
      point.outcome.worsen(State::kIncomplete, "Its backup is damaged, so an older one is used.");
    report_.points.push_back(std::move(point));
    sources_.push_back(std::move(source));
  }

  io::Task<void> read_backup(BackupName name) {
    const auto [place, is_new] = backups_.try_emplace(name);
    if (!is_new || failed_count_ >= kFailuresMax) co_return;
    BackupSummary& summary = place->second;
    const std::string key = backup_key(options_.prefix, name);
    for (int attempt = 1;; ++attempt) {
      const auto object = co_await io::get_object(services_.store, services_.home,
                                                  {.key = key, .bytes_max = 2 * kBackupBytesMax});
      if (!object && object.error().kind == io::ObjectError::Kind::kNoSuchKey) {
        summary.kind = BackupSummary::Kind::kDeleted;
        co_return;
      }
      if (!object) {
        ++failed_count_;
        co_return add({Severity::kUnchecked, "bucket-error", object.error().message});
      }
      const auto backup = decode_backup(object->bytes);
      if (backup) co_return summarize(key, *backup, summary);
      if (attempt < kAttemptsMax) continue;
      const std::string why =
          "The backup " + key + " cannot be used because " + backup.error().message + ".";
      if (backup.error().kind == BackupError::Kind::kOfLaterRelease)
        co_return add({Severity::kUnchecked, "unread-backup", why});
      summary.kind = BackupSummary::Kind::kDamaged;
      co_return add({.kind = "damaged-backup", .message = why});
    }
  }

  void summarize(const std::string& key, const proto::Backup& backup, BackupSummary& summary) {
    constexpr std::size_t kTopicBytes = 96;
    for (const auto& topic : backup.metadata().topics()) {
      if (!selects(topic.name())) continue;
      if (!is_tiered(topic)) {
        ++summary.untiered_count;
        continue;
      }
      const auto count = static_cast<std::size_t>(std::max(0, topic.partitions()));
      point_bytes_ += kTopicBytes + (count * sizeof(std::optional<OffsetRange>));
      if (point_bytes_ > kPointBytesMax) {
        return add({Severity::kUnchecked, "unread-backup",
                    "There is no room for the partitions of " + key + ". Use --at or --topic."});
      }
      const base::Uuid id = meta::from_proto(topic.topic_id());
      summary.topics[id].resize(count);
      topics_[id] = {topic.name(), std::max(count, topics_[id].partition_count)};
    }
    for (const proto::BackupProgress& progress : backup.progress()) {
      const auto topic = summary.topics.find(meta::from_proto(progress.topic_id()));
      if (topic == summary.topics.end()) continue;
      for (std::size_t index = 0; const auto& each : progress.partitions()) {
        if (index < topic->second.size() && each.has_copied())
          topic->second[index] = {base::Offset(each.start()), base::Offset(each.copied())};
        ++index;
      }
    }
    *summary.lineage.mutable_ancestors() = backup.ancestors();
    summary.kind = BackupSummary::Kind::kRead;
    ++report_.checked.backups;
  }

  // Names what a restore to the first point leaves out, and what its backup cannot prove.
  io::Task<void> note_omissions() {
    const BackupSummary* backup = sources_.front().backup;
    if (backup == nullptr) co_return;
    if (backup->untiered_count > 0) {
      add({Severity::kNote, "untiered-topics",
           "Topics that are not tiered, and come back empty unless moldau.s3.backup.topics names "
           "them: " +
               std::to_string(backup->untiered_count) + "."});
    }
    std::ptrdiff_t unknown_count = 0;
    for (const auto& [id, partitions] : backup->topics)
      unknown_count += std::ranges::count(partitions, std::optional<OffsetRange>());
    if (unknown_count > 0) {
      add({Severity::kNote, "unknown-ends",
           "Partitions whose copied offset is not in the backup, so that the loss of all their "
           "newest objects would not show: " +
               std::to_string(unknown_count) + "."});
    }
    const auto listing = co_await list_all(services_.store, services_.home,
                                           {.prefix = options_.prefix, .delimiter = "/"});
    if (!listing) co_return add({Severity::kUnchecked, "bucket-error", listing.error().message});
    for (const std::string& folder : listing->folders) {
      const auto topic = parse_topic_folder(options_.prefix, folder);
      if (!topic || !selects(topic->topic) || backup->topics.contains(topic->topic_id)) continue;
      if (const auto known = topics_.find(topic->topic_id); known != topics_.end())
        known->second.is_left_over = true;
      add({.severity = Severity::kNote,
           .kind = "not-in-backup",
           .message = "The backup has no tiered topic for the folder " + folder +
                      ", so this restore leaves it out.",
           .topic = topic->topic});
    }
    for (const std::string& pattern : options_.patterns) {
      const bool is_checked = std::ranges::any_of(topics_, [&](const auto& each) {
        return options_.matches(pattern, each.second.name) &&
               (backup->topics.contains(each.first) ||
                (options_.rebuilds && each.second.is_left_over));
      });
      if (!is_checked)
        add({Severity::kUnchecked, "no-topic",
             "No tiered topic of the backup matches " + pattern + "."});
    }
  }

  io::Task<void> check_partition(base::Uuid id, std::size_t index) {
    if (failed_count_ >= kFailuresMax) co_return;
    std::vector<std::optional<Expectation>> points(sources_.size());
    for (std::size_t i = 0; i < points.size(); ++i) {
      const auto& [backup, expected] = sources_[i];
      if (backup == nullptr) continue;
      const auto topic = backup->topics.find(id);
      if (topic != backup->topics.end() && index < topic->second.size())
        points[i].emplace(expected).copied = topic->second[index];
    }
    // The restore of a deleted topic needs its manifests, so its last backup counts as `latest`.
    const auto last =
        std::ranges::find_if(points, [](const auto& each) { return each.has_value(); });
    const bool counts_as_latest =
        options_.rebuilds && topics_[id].is_left_over && last != points.end();
    if (counts_as_latest) {
      points[0] = *last;
      points[0]->time_ms.reset();
      points[0]->generations.front().until_ms = 0;
    }
    const SegmentOrigin origin{topics_[id].name, id, static_cast<std::int32_t>(index)};
    PartitionResult result =
        co_await audit_partition(services_, options_, origin, std::move(points));
    if (counts_as_latest) result.outcomes[0] = {};
    const std::string name = origin.topic + "-" + std::to_string(index) + ": ";
    for (std::size_t i = 0; const Outcome& outcome : result.outcomes)
      report_.points[i++].outcome.worsen(outcome.state, name + outcome.reason);
    std::map<std::string, std::size_t> counts;
    for (Finding& finding : result.findings) {
      finding.topic = origin.topic;
      finding.partition = origin.partition;
      const bool has_room = ++counts[finding.kind] <= kPartitionFindingsMax;
      add(std::move(finding), has_room);
    }
    failed_count_ += 1 - result.checked.partitions;
    report_.checked.partitions += result.checked.partitions;
    report_.checked.manifests += result.checked.manifests;
    report_.checked.segments += result.checked.segments;
    report_.checked.bytes += result.checked.bytes;
    --left_count_;
    if (options_.on_progress) options_.on_progress(left_count_);
  }

  bool selects(const std::string& topic) const {
    return options_.patterns.empty() ||
           std::ranges::any_of(options_.patterns, [&](const std::string& each) {
             return options_.matches(each, topic);
           });
  }

  // Notes leave half of the room to the other findings.
  void add(Finding finding, bool has_room = true) {
    const bool is_note = finding.severity == Severity::kNote;
    report_.has_passed = report_.has_passed && is_note;
    if (has_room && report_.findings.size() < (is_note ? kFindingsMax / 2 : kFindingsMax)) {
      const auto subject = [](const Finding& each) { return std::tie(each.topic, each.partition); };
      const auto place = std::ranges::upper_bound(report_.findings, subject(finding), {}, subject);
      report_.findings.insert(place, std::move(finding));
    } else {
      ++report_.omitted_findings;
    }
  }

  const Services services_;
  const Options options_;
  std::vector<BackupName> names_;
  std::map<BackupName, BackupSummary> backups_;
  std::map<base::Uuid, Topic> topics_;
  std::vector<Source> sources_;  // There is one for each point of the report.
  std::size_t point_bytes_ = 0;
  std::uint64_t failed_count_ = 0;
  std::uint64_t left_count_ = 0;
  Report report_;
};

}  // namespace

io::Task<Report> audit_prefix(Services services, Options options) {
  PrefixAudit audit(services, std::move(options));
  co_return co_await audit.run();
}

}  // namespace broker::tier::audit
