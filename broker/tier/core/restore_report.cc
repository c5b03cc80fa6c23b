#include "broker/tier/core/restore_report.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "broker/tier/core/backup_comparison.h"
#include "broker/tier/core/backup_defaults.h"
#include "broker/tier/core/connect_tables.h"
#include "common/base/mutant.h"
#include "common/meta/apply.h"

namespace broker::tier {
namespace {

using meta::LossKind;

// Kafka Streams names its internal topics after its group.
std::set<std::string_view> streams_applications(const proto::Backup& backup) {
  std::set<std::string_view> groups;
  for (const auto& group : backup.groups()) groups.insert(group.name());
  std::set<std::string_view> found;
  for (const auto& topic : backup.metadata().topics()) {
    std::string_view name = topic.name();
    if (!name.ends_with("-changelog") && !name.ends_with("-repartition")) continue;
    while (name.contains('-')) {
      name = name.substr(0, name.rfind('-'));
      if (groups.contains(name)) found.insert(name);
    }
  }
  return found;
}

// Counts the offsets that the backup knew above the restored end.
struct MissingOffsets {
  std::int64_t written = 0;
  std::int64_t copied = 0;

  void add(const proto::BackupProgress::Partition& progress, std::int64_t restored_end) {
    const std::int64_t from = std::max(restored_end, progress.start());
    written += std::max({progress.end(), progress.copied(), from}) - from;
    copied += std::max(progress.copied(), from) - from;
  }
};

class RestoreReporter {
 public:
  RestoreReporter(const Rewind& rewind, const RestoreFacts& facts)
      : rewind_(rewind),
        backup_(rewind.backup()),
        facts_(facts),
        progress_(progress_by_partition(backup_)) {
    for (const auto& topic : backup_.metadata().topics())
      names_[meta::from_proto(topic.topic_id())] = topic.name();
  }

  // Each list begins with what matters most, because its end may only be logged.
  RestoreReport run() {
    add_cluster();
    for (const meta::Loss& loss : facts_.failures)
      (loss.kind == LossKind::kApplication ? applications_ : records_).push_back(loss);
    for (const auto& topic : backup_.metadata().topics()) {
      const meta::Loss whole{.kind = LossKind::kNotRestored,
                             .topic = topic.name(),
                             .topic_id = meta::from_proto(topic.topic_id())};
      if (rewind_.ranges().contains({whole.topic_id, 0})) {
        add_tiered(whole, topic.partitions());
      } else {
        add_untiered(whole, topic.partitions());
      }
    }
    records_.insert(records_.end(), expected_records_.begin(), expected_records_.end());
    add_applications();
    take(std::move(records_), kReportedLossesMax, LossKind::kNotRestored, "losses of records");
    take(std::move(aborted_), kReportedLossesMax, LossKind::kNotRestored,
         "partitions with aborted transactions");
    take(std::move(applications_), kReportedLossesMax, LossKind::kApplication, "applications");
    take(inherited(), kInheritedLossesMax, LossKind::kNotRestored, "losses of the old cluster");
    return std::move(report_);
  }

 private:
  std::string the_backup() const { return "the backup of " + facts_.backup_time; }

  void add_cluster() {
    std::string message =
        "The cluster was restored from " + the_backup() +
        ". Later topics and partitions are missing with their records, and so are later changes of "
        "configs, users and ACLs. Set the offsets of groups that began later, because they have "
        "none. To repeat this restore, use moldau.s3.restore=" +
        facts_.restore_time + ".";
    if (!has_defaults(backup_)) {
      message +=
          " This backup does not tell the retention that topics inherited from the brokers' files, "
          "so those with records have got retention.ms=-1. Set the retention that you want.";
    }
    records_.push_back({.kind = LossKind::kNotRestored, .message = std::move(message)});
    if (rewind_.is_consistent()) return;
    applications_.push_back(
        {.kind = LossKind::kApplication,
         .message =
             "The offsets of groups and source connectors are those of " + facts_.offsets_time +
             ", and output from before that time can be missing. Move back each application that "
             "writes to this cluster to the time that uploads had reached, for example with "
             "`moldau group seek GROUP --to TIME --execute`."});
  }

  std::string describe(const MissingOffsets& missing) const {
    if (!has_defaults(backup_)) return " Their number is not in " + the_backup() + ".";
    std::string text = " There were " + std::to_string(missing.written) + " at " + the_backup() +
                       ", and later ones cannot be counted.";
    if (missing.copied > 0) {
      text += " The bucket had " + std::to_string(missing.copied) +
              " of them then. If this is a copy of it, complete the copy and restore again to " +
              facts_.restore_time + ".";
    }
    return text;
  }

  void add_records(meta::Loss loss, const MissingOffsets& missing) {
    if (MUTANT("tier-restore-reports-only-counted-records") && missing.written == 0) return;
    (missing.copied > 0 ? records_ : expected_records_).push_back(std::move(loss));
  }

  void add_aborted(meta::Loss loss, const RestoredRange& range) {
    if (!range.aborted_from || MUTANT("tier-restore-hides-aborts")) return;
    loss.kind = LossKind::kAborted;
    loss.start = base::Offset(*range.aborted_from);
    loss.end = base::Offset(range.end);
    loss.message =
        "Transactions among these records were open at the restored end, so they are aborted, "
        "although they may have been committed. Read them with read_uncommitted, and produce the "
        "committed ones again.";
    aborted_.push_back(std::move(loss));
  }

  void add_tiered(meta::Loss whole, std::int32_t partition_count) {
    const bool is_summed = rewind_.ranges().size() > kReportedPartitionsMax;
    MissingOffsets sum;
    whole.start = meta::Loss::kUnknownEnd;
    for (std::int32_t index = 0; index < partition_count; ++index) {
      const auto found = rewind_.ranges().find({whole.topic_id, index});
      if (found == rewind_.ranges().end()) break;
      const auto& [where, range] = *found;
      MissingOffsets missing;
      for (MissingOffsets* each : {&missing, &sum}) each->add(progress_[where], range.end);
      meta::Loss loss = whole;
      loss.partition = index;
      add_aborted(loss, range);
      loss.start = base::Offset(range.end);
      whole.start = std::min(whole.start, loss.start);
      loss.message = range.is_held ? "The partition is unavailable for now. Records from "
                                     "this offset on may stay missing after its repair."
                                   : "Any records from this offset on are missing, and "
                                     "transactions that were open here are aborted.";
      loss.message += describe(missing);
      if (is_summed) {
        report_.only_logged.push_back(std::move(loss));
      } else {
        add_records(std::move(loss), missing);
      }
    }
    whole.message =
        "Any records above the restored ends of the partitions are missing, and transactions that "
        "were open there are aborted." +
        describe(sum) + " The log of the restore has each end.";
    if (is_summed) add_records(std::move(whole), sum);
  }

  void add_untiered(meta::Loss whole, std::int32_t partition_count) {
    if (std::ranges::count(facts_.failures, whole.topic_id, &meta::Loss::topic_id) > 0) return;
    if (find_table(backup_, whole.topic_id) != nullptr) {
      whole.message = "The last record of each key in " + the_backup() +
                      " is restored, at a new offset. Any later records are missing.";
    } else {
      MissingOffsets sum;
      for (std::int32_t index = 0; index < partition_count; ++index)
        sum.add(progress_[{whole.topic_id, index}], 0);
      whole.message =
          "The topic was neither tiered nor in the backup, so all its records are missing." +
          describe(sum);
    }
    if (!rewind_.source_tables().contains(whole.topic_id))
      return expected_records_.push_back(std::move(whole));
    whole.kind = LossKind::kApplication;
    whole.message =
        "Source connectors of Kafka Connect continue " + resumption() +
        ", and repeat what they have read since. Reset the offsets of a connector whose source no "
        "longer has that position, or whose topics were not tiered.";
    applications_.push_back(std::move(whole));
  }

  std::string resumption() {
    std::string text = facts_.offsets_time.empty() ? "from the start"
                                                   : "where they were at " + facts_.offsets_time;
    if (const auto& cause = rewind_.cause()) {
      text += ", before the missing records of " + std::string(names_[cause->first]) + "-" +
              std::to_string(cause->second);
    }
    return text;
  }

  void add_applications() {
    const auto add = [this](std::string_view group, std::string message) {
      applications_.push_back({.kind = LossKind::kApplication,
                               .application = std::string(group),
                               .message = std::move(message)});
    };
    const std::set<std::string_view> streams = streams_applications(backup_);
    for (const std::string_view group : streams) {
      add(group, "The state of this Kafka Streams application does not match its offsets from " +
                     the_backup() +
                     ". Before you start it, delete its state directories and its changelog and "
                     "repartition topics, and run `moldau group seek " +
                     std::string(group) +
                     " --to beginning --execute`. It then builds its state again, and repeats its "
                     "output.");
    }
    for (const auto& group : backup_.groups()) {
      if (streams.contains(group.name())) continue;
      std::string message;
      if (const std::string_view topic = emptied_input(group); !topic.empty()) {
        message = "The group reads " + std::string(topic) + ", whose records are not in " +
                  the_backup() + ". Produce again those whose results are missing.";
      }
      if (rewind_.has_moved(group.name())) {
        message += std::string(message.empty() ? "" : " ") + "The group's consumers continue " +
                   resumption() +
                   ", or at the start of partitions for which they had no offset yet. If they "
                   "write nothing to this cluster, you can move "
                   "them forward with `moldau group seek`.";
      }
      if (!message.empty()) add(group.name(), std::move(message));
    }
  }

  // Returns a topic of the group that has come back without records, or nothing.
  std::string_view emptied_input(const proto::BackupGroup& group) {
    for (const auto& topic : group.topics()) {
      const base::Uuid id = meta::from_proto(topic.topic_id());
      if (names_.contains(id) && !rewind_.ranges().contains({id, 0}) &&
          find_table(backup_, id) == nullptr)
        return names_[id];
    }
    return {};
  }

  std::vector<meta::Loss> inherited() const {
    std::vector<meta::Loss> losses;
    for (const proto::LossRecord& record : backup_.losses()) {
      meta::Loss& loss = losses.emplace_back(meta::loss_of(record));
      loss.id = 0;
      const auto range = rewind_.ranges().find({loss.topic_id, loss.partition});
      const bool is_reused =
          range != rewind_.ranges().end() && loss.end.value() > range->second.end;
      // Leaders act on these two kinds, but find their gaps themselves and use the offsets again.
      if (loss.kind == LossKind::kGap || (loss.kind == LossKind::kDropped && is_reused)) {
        loss.kind = LossKind::kNotRestored;
        loss.message = "The old cluster had reported: " + loss.message;
      }
    }
    return losses;
  }

  void take(std::vector<meta::Loss> losses, std::size_t count_max, LossKind kind,
            const std::string& what) {
    for (std::size_t i = 0; i < losses.size(); ++i)
      (i < count_max ? report_.losses : report_.only_logged).push_back(std::move(losses[i]));
    if (losses.size() <= count_max) return;
    report_.losses.push_back({.kind = kind,
                              .message = "The log of the broker that restored " + the_backup() +
                                         " names " + std::to_string(losses.size() - count_max) +
                                         " further " + what + "."});
  }

  const Rewind& rewind_;
  const proto::Backup& backup_;
  const RestoreFacts& facts_;
  ProgressByPartition progress_;
  std::map<base::Uuid, std::string_view> names_;
  std::vector<meta::Loss> records_;
  std::vector<meta::Loss> expected_records_;  // Every restore has such losses.
  std::vector<meta::Loss> aborted_;
  std::vector<meta::Loss> applications_;
  RestoreReport report_;
};

}  // namespace

std::vector<meta::Loss> report_settings(const proto::Backup& backup,
                                        const config::TierConfig& config, bool has_authorizer) {
  std::vector<meta::Loss> losses;
  if (!has_authorizer &&
      std::ranges::any_of(backup.metadata().records(), &proto::Record::has_acl)) {
    losses.push_back({.kind = LossKind::kNotRestored,
                      .message =
                          "The old cluster had ACLs, but these brokers have no authorizer, so "
                          "every client that can connect may read and change all topics. Give "
                          "them the old brokers' security settings."});
  }
  const auto compare = [&](const std::string& key, std::int64_t former_ms, std::int64_t own_ms) {
    if (former_ms <= own_ms) return;
    losses.push_back(holding_loss("The old brokers had " + key + "=" + std::to_string(former_ms) +
                                  ", and these have " + std::to_string(own_ms) +
                                  ". Set it again to keep as much history."));
  };
  compare("moldau.s3.backup.retention.ms", backup.backup_retention_ms(),
          config.backup_retention_ms);
  compare("moldau.s3.deleted.retention.ms", backup.deleted_retention_ms(),
          config.deleted_retention_ms);
  std::string names;
  for (const auto& topic : backup.metadata().topics()) {
    const proto::BackupTable* table = find_table(backup, meta::from_proto(topic.topic_id()));
    if (table != nullptr && std::ranges::count(config.backup_topics, topic.name()) == 0 &&
        (!config.backup_connect || !is_of_connect(*table)))
      names += (names.empty() ? "" : ", ") + topic.name();
  }
  if (!names.empty()) {
    losses.push_back({.kind = LossKind::kNotRestored,
                      .message = "To be sure that they stay in the backup, add these topics of the "
                                 "old cluster's backup to moldau.s3.backup.topics: " +
                                 names + "."});
  }
  return losses;
}

RestoreReport report_restore(const Rewind& rewind, const RestoreFacts& facts) {
  return RestoreReporter(rewind, facts).run();
}

}  // namespace broker::tier
