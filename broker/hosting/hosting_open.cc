// Opens one partition from the log directory that has it, or creates it in one.
#include <algorithm>
#include <cerrno>
#include <memory>

#include "broker/hosting/hosting_round.h"
#include "broker/hosting/partition_table.h"
#include "broker/hosting/tier_epoch.h"
#include "broker/log/directories/partition_metadata.h"
#include "broker/membership/registrar.h"
#include "broker/partition/log_config.h"
#include "common/base/mutant.h"

namespace broker {
namespace {

// A log whose leader epoch is further ahead of the metadata than this is taken to be damaged.
constexpr std::int32_t kEpochsAheadMax = 100'000;
// A client may write any producer ID. One above this is not ours, and raising the metadata to it
// could use up all IDs.
constexpr std::int64_t kProducerIdRaisedMax = std::int64_t{1} << 62;

auto set_copy_aside(LogDirectory& directory, const PartitionName& name, const base::Uuid& topic_id,
                    const char* why) {
  auto moved = directory.set_aside(name, topic_id, why);
  if (moved) --directory.partition_count();
  return moved;
}

void warn_of_truncation(base::Diag& diag, const PartitionName& name, const Log::Opened& opened) {
  if (opened.report.truncated_bytes == 0 && opened.report.removed_segments == 0) return;
  diag.warn("log", "recovery truncated records that were not known to be durable",
            {{"partition", name.to_string()},
             {"truncated_bytes", std::to_string(opened.report.truncated_bytes)},
             {"removed_segments", std::to_string(opened.report.removed_segments)},
             {"why", opened.report.why}});
}

// Otherwise a crash before the next checkpoint would report the loss again, or take the records
// that replace the lost ones for committed.
void note_loss(LogDirectory& directory, const PartitionName& name, Log& log) {
  if (directory.high_watermark_of(name) > log.end_offset()) {
    directory.note_high_watermark(name, log.end_offset());
    (void)directory.write_high_watermarks();
  }
  directory.note_recovery_point(name, log.recovery_point());
  (void)directory.write_recovery_points();
}

}  // namespace

void Hosting::open_one(Round& round, Opening& opening) {
  auto found = directories_.holding(opening.name, opening.told);
  // Which of two copies is the newer one does not matter once the leader has everything.
  const bool catches_up = opening.how == PendingReplicas::Opening::kCatchUp;
  if (!found && found.error().code == EEXIST && catches_up) {
    for (const auto& directory : directories_.all()) {
      if (directory->holds(opening.name) && !set_damaged_aside(*directory, opening)) return;
    }
    found = nullptr;
  }
  if (!found) return opening.fail(found.error());
  if (may_have_lost_records(opening, *found)) return;
  if (opening.how == PendingReplicas::Opening::kRecreate && *found != nullptr) {
    if (!set_damaged_aside(**found, opening)) return;
    *found = nullptr;
  }
  std::unique_ptr<Log> log;
  LogDirectory* directory = *found != nullptr ? open_there(**found, opening, log) : nullptr;
  if (opening.damaged && catches_up) {
    opening.error.clear();
    opening.damaged = false;
    if (!set_damaged_aside(**found, opening)) return;
  }
  if (directory == nullptr && !opening.error.empty()) return;
  const bool is_recovered = directory != nullptr && !directory->was_clean();
  if (directory == nullptr) directory = create(round, opening, log);
  if (directory == nullptr) return;
  set_leftovers_aside(*directory, opening);
  const auto known = directory->high_watermark_of(opening.name);
  opening.opened = std::make_shared<Partition>(
      Partition::Identity{opening.name.topic, opening.topic_id, opening.name.partition},
      std::move(log), opening.config, replica_services(*directory), known.value_or(base::Offset(0)),
      HandoverTerms{is_recovered ? LogTrust::kRecovered : LogTrust::kUnconfirmed,
                    std::chrono::milliseconds(node_.config.handover_wait_ms)});
  if (const meta::Topic* topic = round.change.image->topic(opening.topic_id)) {
    note_tier_epoch(*opening.opened, *round.change.image, disk_);
    opening.role.has_left_tiering = has_left_tiering(*opening.opened, *topic, disk_);
  }
  ++shared_->open;
}

// Returns true, with the reason in `opening`, if the controller must hear of the replica before it
// is opened. A directory that is missing without being in the inventory may never have been
// created, because the process before ended too soon.
bool Hosting::may_have_lost_records(Opening& opening, const LogDirectory* found) {
  if (opening.how != PendingReplicas::Opening::kNormal) return false;
  const bool is_missing = found == nullptr && !MUTANT("hosting-creates-missing-replicas") &&
                          !(opening.told && directories_.is_out_of_reach(*opening.told));
  if (is_missing && inventory_.contains(opening.key())) {
    opening.fail({EBADMSG, "its directory is missing from the log directory"});
    return true;
  }
  if (!opening.is_replaceable) return false;
  if (is_missing && opening.is_at_start) {
    opening.error = "the replica has no directory";
  } else if (found != nullptr && found->had_damaged_journal()) {
    opening.error = "the journal of its log directory was damaged";
  }
  opening.suspect = !opening.error.empty();
  return opening.suspect;
}

// The topic ID is written last, so that a takeover that is interrupted begins again.
io::IoResult<void> Hosting::adopt(LogDirectory& directory, const Opening& opening, const Log& log) {
  inventory_.add(opening.key(), directory, /*complete=*/false);  // the copied log may have gaps
  inventory_.write();
  directory.note_start(opening.name, log.start_offset());
  if (auto wrote = directory.write_starts(); !wrote) return wrote;
  return disk_.replace_file(directory.partition_path(opening.name) + "/partition.metadata",
                            encode_partition_metadata(opening.topic_id));
}

// Returns null without an error in `opening` if the directory belonged to another topic with the
// same name and has been set aside.
LogDirectory* Hosting::open_there(LogDirectory& directory, Opening& opening,
                                  std::unique_ptr<Log>& log) {
  const bool accepts_loss = opening.how == PendingReplicas::Opening::kAcceptLoss ||
                            opening.how == PendingReplicas::Opening::kCatchUp;
  // Only Apache Kafka's compaction leaves offsets between segments, and earlier releases took its
  // logs over without listing them.
  const bool was_complete = inventory_.was_complete(opening.key())
                                .value_or(!opening.config->compacts ||
                                          disk_.exists(directory.partition_path(opening.name) +
                                                       "/" + std::string(kCompactionFile)));
  auto opened =
      directory.open_partition(opening.name, log_config(*opening.config), node_.clock.wall_ms(),
                               {.tolerate_loss = accepts_loss,
                                .was_complete = was_complete,
                                .may_lack_summaries = opening.may_lack_summaries});
  if (!opened) {
    opening.fail(opened.error());
    return nullptr;
  }
  const auto found = opened->log->topic_id();
  if (found && *found != opening.topic_id) {
    opened->log.reset();
    if (auto moved = set_copy_aside(
            directory, opening.name, *found,
            "the directory belongs to another topic with the same name and is set aside");
        !moved)
      opening.fail(moved.error());
    return nullptr;
  }
  if (!found) {
    // The directory was copied from another cluster, and this topic adopts it.
    if (auto adopted = adopt(directory, opening, *opened->log); !adopted) {
      opening.fail(adopted.error());
      return nullptr;
    }
  }
  if (accepts_loss) note_loss(directory, opening.name, *opened->log);
  shared_->recovered_bytes += opened->report.scanned_bytes;
  warn_of_truncation(node_.diag, opening.name, *opened);
  const auto gap = opened->log->next_gap();
  if (gap && opening.how == PendingReplicas::Opening::kNormal && opening.is_replaceable &&
      !MUTANT("hosting-serves-gaps")) {
    opening.suspect = true;
    opening.error = *opened->report.gap;
    return nullptr;
  }
  if (gap) {
    node_.diag.error("log", "a segment is missing, and is sought on the other replicas",
                     {{"partition", opening.name.to_string()}, {"offsets", gap->to_string()}});
  }
  if (!check_history(opening, *opened->log, !found)) return nullptr;
  opening.has_gap = gap.has_value();
  opening.is_complete = !opened->report.gap || (was_complete && found);
  log = std::move(opened->log);
  return &directory;
}

// A log from another cluster has leader epochs and producer IDs that this cluster would assign
// again. So does a log of this cluster if the controllers were restored from an old backup.
bool Hosting::check_history(Opening& opening, const Log& log, bool is_adopted) const {
  PendingReplicas::MetadataMinimum needs;
  if (const auto latest = log.epochs().latest()) {
    // A new process never leads in an epoch that has records already.
    const bool must_pass =
        is_adopted || (opening.is_at_start && opening.role.leader == node_.broker_id);
    needs.leader_epoch = must_pass ? *latest + 1 : *latest;
    // The epoch of a batch has no checksum.
    if (latest->value() - opening.role.set.leader_epoch.value() > kEpochsAheadMax) {
      opening.fail({EBADMSG, "a batch has the impossible leader epoch " +
                                 std::to_string(latest->value()) +
                                 "; the partition's leader epoch is " +
                                 std::to_string(opening.role.set.leader_epoch.value())});
      return false;
    }
  }
  if (!MUTANT("hosting-ignores-producer-ids")) {
    // Mirrors and forwarded writes bring IDs from the ranges of other clusters.
    const std::int64_t own_range = meta::producer_id_range(node_.image()->next_producer_id());
    log.producers().for_each([&](const ProducerEntry& entry) {
      const std::int64_t id = entry.producer_id.value();
      if (id < kProducerIdRaisedMax && meta::producer_id_range(id) == own_range)
        needs.next_producer_id = std::max(needs.next_producer_id, id + 1);
    });
  }
  opening.needs = needs;
  return true;
}

// The caller knows that other replicas have every acknowledged record.
bool Hosting::set_damaged_aside(LogDirectory& directory, Opening& opening) {
  auto moved = set_copy_aside(directory, opening.name, opening.topic_id,
                              "a damaged replica is set aside and is copied again from the leader");
  if (!moved) opening.fail(moved.error());
  return moved.has_value();
}

// An older copy must not be mistaken for the partition if `held_by` fails later. A copy that cannot
// be set aside waits for the next start, and is ignored while the metadata names `held_by`.
void Hosting::set_leftovers_aside(const LogDirectory& held_by, const Opening& opening) {
  for (LogDirectory* directory : directories_.leftovers(opening.name, held_by)) {
    auto moved = set_copy_aside(
        *directory, opening.name, opening.topic_id,
        "the partition is in another log directory, so this older copy is set aside");
    if (!moved) {
      node_.diag.warn("log", "an older copy of a partition could not be set aside",
                      {{"partition", opening.name.to_string()}, {"error", moved.error().what}});
    }
  }
}

LogDirectory* Hosting::create(Round& round, Opening& opening, std::unique_ptr<Log>& log) {
  if (opening.told && directories_.is_out_of_reach(*opening.told)) {
    opening.fail({EIO, "its log directory is offline"});
    return nullptr;
  }
  LogDirectory* directory = directories_.take_place(opening.wanted);
  if (directory == nullptr) {
    opening.fail({EIO, "all log directories are offline"});
    return nullptr;
  }
  auto made = directory->create_partition(
      opening.name, opening.topic_id, log_config(*opening.config), node_.clock.wall_ms(),
      round.together ? LogDirectory::Durable::kLater : LogDirectory::Durable::kNow);
  if (!made) {
    --directory->partition_count();
    opening.fail(made.error());
    return nullptr;
  }
  log = std::move(*made);
  round.created = true;
  return directory;
}

ReplicaServices Hosting::replica_services(LogDirectory& directory) {
  return {.self = node_.broker_id,
          .flusher = directory.flusher(),
          .directory = &directory,
          .clock = &node_.clock,
          .diag = &node_.diag,
          .lag_max = std::chrono::milliseconds(node_.config.replica_lag_time_max_ms),
          .isr_change_wanted =
              [&node = node_](std::shared_ptr<Partition> partition) {
                if (node.isr_change_wanted) node.isr_change_wanted(std::move(partition));
              },
          .diverged =
              [this](std::shared_ptr<Partition> partition) {
                home_.post([this, partition = std::move(partition)] {
                  diverged_.add(partition);
                  node_.registrar->tell_soon();
                });
              },
          .start_moved =
              [this](std::shared_ptr<Partition> partition) {
                home_.post([this, partition = std::move(partition)] {
                  moved_starts_[{partition->topic_id(), partition->index()}] = partition;
                  persist_starts();
                });
              },
          .follower_stalled =
              [this](PartitionName name, base::Offset offset) {
                home_.post([this, name = std::move(name), offset] { probe(name, offset); });
              },
          .manifest_wanted =
              [this](std::shared_ptr<Partition> partition) {
                home_.post([this, partition = std::move(partition)] {
                  if (!stopping_ && manifest_wanted_) manifest_wanted_(partition);
                });
              }};
}

}  // namespace broker
