#include "tests/sim/cluster/link/log_watch.h"

#include <algorithm>
#include <utility>

#include "common/record/control.h"
#include "tests/sim/cluster/stored_batches.h"

namespace sim {
namespace {

using Bounds = broker::Partition::Bounds;

bool are_same_bounds(const Bounds& a, const Bounds& b) {
  return a.end == b.end && a.visible == b.visible && a.start == b.start &&
         a.last_stable == b.last_stable && a.leader_epoch == b.leader_epoch &&
         a.is_leader == b.is_leader;
}

// Returns the last batch of the history that is from before the promotion, or null.
const KnownBatch* last_copied(const LeadersView& view, const KnownBatch* last) {
  while (last != nullptr && last->leader_epoch >= view.promoted_epoch) last = last->previous;
  return last;
}

std::int64_t promotion_offset(const LeadersView& view, const KnownBatch* last, const Bounds& now) {
  const KnownBatch* copied = last_copied(view, last);
  return std::max(copied == nullptr ? 0 : copied->end,
                  std::min(view.promoted_start, now.start.value()));
}

// Returns whether this is a mirror's own abort marker (broker/link/core/tombstone_check.h). The
// checks of consumers show that it hides no record that is still needed.
bool aborts_compacted_transaction(const record::BatchView& stored, const KnownBatch* known) {
  const auto marker = stored.is_control() ? record::parse_end_txn_marker(stored) : std::nullopt;
  // Compaction leaves the header of a producer's last marker.
  const bool aborts = marker ? !marker->commit : stored.is_control() && stored.count() == 0;
  return aborts && (known == nullptr || !is_copy_of(*known, stored, true));
}

}  // namespace

LogWatch::LogWatch(Facts& facts, const std::vector<Site*>& sites) : facts_(facts) {
  for (const Site* site : sites) {
    for (const auto& machine : site->cluster.brokers) {
      brokers_.push_back({.site = site, .machine = machine.get()});
    }
  }
  facts.world.after_each([this] { look(); });
}

const LeadersView& LogWatch::view(Site& site, const std::string& topic, std::int32_t partition) {
  static const LeadersView kEmpty;
  const meta::Topic* known = site.image().topic(topic);
  const auto found = known == nullptr ? views_.end() : views_.find({known->id, partition});
  return found == views_.end() ? kEmpty : found->second;
}

void LogWatch::expect_resync(const Site& site, const std::string& topic) {
  expected_resyncs_.emplace(site.name, topic);
}

void LogWatch::wrong(const Replica& replica, const std::string& why) {
  facts_.wrong(replica.name + " " + why);
}

void LogWatch::look() {
  for (Watched& watched : brokers_) {
    const auto progress = watched.machine->progress();
    if (std::exchange(watched.progress, progress) == progress) continue;
    broker::Broker* running = watched.machine->broker();
    if (running == nullptr || running->node().metadata == nullptr) continue;
    const auto table = running->node().partitions->snapshot();
    const auto image = running->node().image();
    if (table != watched.table.lock() || image != watched.image.lock()) {
      list_replicas(watched, *table, *image);
      watched.table = table;
      watched.image = image;
    }
    for (const auto& [partition, replica] : watched.open) update(*partition, *replica);
  }
}

void LogWatch::list_replicas(Watched& broker, const broker::PartitionTable::Snapshot& table,
                             const meta::Image& image) {
  broker.open.clear();
  for (const auto& [id, hosted] : table.by_id) {
    const meta::Topic* topic = image.topic(id);
    if (topic == nullptr || topic->is_internal) continue;
    for (const auto& partition : hosted->partitions) {
      if (!partition) continue;
      Replica& replica = broker.replicas[{id, partition->index()}];
      if (replica.name.empty()) {
        replica.name = topic->name + "-" + std::to_string(partition->index()) + " on " +
                       broker.machine->host();
      }
      read_metadata(*broker.site, *topic, partition->index(), replica);
      broker.open.emplace_back(partition.get(), &replica);
    }
  }
}

LeadersView& LogWatch::view_of(const PartitionId& id, const LeadersView* source) {
  LeadersView& view = views_[id];
  if (view.lineage == nullptr) {
    view.lineage = source != nullptr
                       ? source->lineage
                       : lineages_.emplace_back(std::make_unique<PartitionLineage>()).get();
  }
  return view;
}

void LogWatch::read_metadata(const Site& site, const meta::Topic& topic, std::int32_t partition,
                             Replica& replica) {
  if (topic.mirror) replica.source = &view_of({topic.mirror->source_topic_id, partition});
  replica.view = &view_of({topic.id, partition}, replica.source);
  replica.is_compacted = topic.name == kKeyed;
  if (!topic.mirror) return;
  const meta::Mirror& mirror = *topic.mirror;
  const auto index = static_cast<std::size_t>(partition);
  if (index < mirror.first_offsets.size()) replica.first_offset = mirror.first_offsets[index];
  replica.is_promoted_cleanly = mirror.state == meta::MirrorState::kPromoted;
  replica.is_resyncing = mirror.state == meta::MirrorState::kResyncing;
  replica.may_give_up = replica.may_give_up || replica.is_resyncing;
  if (replica.is_resyncing && !expected_resyncs_.contains({site.name, topic.name})) {
    wrong(replica, "is resyncing, although nobody asked for that");
  }
  if (mirror.state == meta::MirrorState::kPromoting &&
      mirror.attempt > replica.view->promised_attempt) {
    replica.view->promised_attempt = mirror.attempt;
    replica.view->promised = replica.source->last_visible;
  }
}

void LogWatch::update(broker::Partition& partition, Replica& replica) {
  const Bounds now = partition.bounds();
  const Bounds before = replica.bounds;
  // A log without records and without producers keeps nothing of its branch.
  if (now.start == now.end && now.end == before.end && !replica.is_last_assumed) {
    const auto count = partition.try_log([](broker::Log& log) { return log.producers().size(); });
    replica.is_last_assumed = count == 0U;
  }
  if (are_same_bounds(now, before)) return;
  const auto appended =
      partition.try_log([&](broker::Log& log) { return batches_from(log, before.end); });
  if (!appended) return;
  const bool is_mirror = partition.is_mirror();
  const bool leads_mirror = is_mirror && now.is_leader;
  if (now.end < before.end) {
    on_truncated(replica, now.end.value(), leads_mirror && replica.leads_mirror);
  }
  if (now.start > before.end) on_started_over(replica, now.start.value(), leads_mirror);
  record::BatchReader reader(base::as_bytes(*appended));
  while (const auto stored = reader.next()) on_appended(replica, *stored, is_mirror, now);
  replica.bounds = now;
  replica.leads_mirror = leads_mirror;
  if (now.is_leader) update_view(replica, is_mirror);
  // One event may shrink the ISR, which commits records, and then depose the leader.
  if (before.is_leader) {
    replica.view->visible_max = std::max(replica.view->visible_max, now.visible.value());
  }
  // A thawed leader may accept a DeleteRecords and be a follower when it takes effect.
  if (!is_mirror && !now.is_leader && now.start > before.start) {
    PartitionLineage& lineage = *replica.view->lineage;
    lineage.start_max = std::max(lineage.start_max, now.start.value());
  }
}

void LogWatch::on_truncated(Replica& replica, std::int64_t end, bool is_leaders_choice) {
  facts_.world.trace(replica.name + " is truncated to", static_cast<std::uint64_t>(end));
  const KnownBatch* kept = cut_at(replica.last, end);
  if (is_leaders_choice && !replica.is_last_assumed) {
    for (const KnownBatch* batch = replica.last; batch != kept; batch = batch->previous) {
      if (batch->end <= replica.bounds.start.value()) break;
      if (!replica.may_give_up) {
        wrong(replica, "drops " + name_of(batch) + " without a resync");
      } else if (!replica.is_compacted && !replica.view->lineage->tree.was_given_up(*batch)) {
        wrong(replica, "drops " + name_of(batch) + ", which the source never lost");
      }
    }
  }
  std::erase_if(replica.uncommitted_offsets, [&](std::int64_t each) { return each >= end; });
  // Nothing is left of the history if the log restarts below its former start.
  if (end <= replica.bounds.start.value()) replica.is_last_assumed = true;
  replica.last = kept;
}

void LogWatch::on_started_over(Replica& replica, std::int64_t start, bool leads_mirror) {
  facts_.world.trace(replica.name + " starts over at", static_cast<std::uint64_t>(start));
  if (leads_mirror && start > replica.view->lineage->start_max) {
    wrong(replica, "skips the offsets from " + std::to_string(replica.bounds.end.value()) + " to " +
                       std::to_string(start) + ", which the source has not deleted");
  }
  if (leads_mirror && start > replica.first_offset) replica.view->skipped_to = start;
  replica.last = cut_at(leads_mirror ? replica.source->last : replica.view->last, start);
  replica.is_last_assumed = true;
}

void LogWatch::on_appended(Replica& replica, const record::BatchView& stored, bool is_mirror,
                           const Bounds& now) {
  BatchTree& tree = replica.view->lineage->tree;
  const KnownBatch* batch = tree.find(stored);
  if (replica.is_compacted && replica.source && aborts_compacted_transaction(stored, batch) &&
      (is_mirror || batch != nullptr ||
       stored.leader_epoch().value() < replica.view->promoted_epoch)) {
    return;
  }
  if (batch == nullptr && is_mirror) {
    return wrong(replica, "has a batch at " + std::to_string(stored.base_offset().value()) +
                              " that the source never had");
  }
  if (batch == nullptr) batch = tree.add(stored, replica.last);
  if (!is_copy_of(*batch, stored, replica.is_compacted)) {
    return wrong(replica, "has other bytes for " + name_of(batch));
  }
  if (batch->previous != nullptr && batch->previous->leader_epoch > batch->leader_epoch) {
    wrong(replica, "has " + name_of(batch) + " after " + name_of(batch->previous));
  }
  if (replica.is_last_assumed) {
    if (batch->offset > now.start.value() && !replica.is_compacted) {
      wrong(replica, "lacks the records between its start and " + name_of(batch));
    }
  } else if (!leads_to(replica.last, batch->previous)) {
    wrong(replica, "keeps " + name_of(replica.last) + ", which does not lead to " + name_of(batch));
  } else if (batch->previous != replica.last && !replica.is_compacted) {
    wrong(replica, "skips " + name_of(batch->previous));
  }
  if (is_mirror && now.is_leader) {
    if (!batch->was_visible) wrong(replica, "has " + name_of(batch) + ", which was not committed");
    if (batch->leader_epoch >= now.leader_epoch.value()) {
      wrong(replica, "appends " + name_of(batch) + " in its own epoch " +
                         std::to_string(now.leader_epoch.value()));
    }
  }
  if (replica.is_compacted) {
    for (const KnownRecord& each : known_records_of(stored))
      replica.uncommitted_offsets.insert(each.offset);
  }
  replica.last = batch;
  replica.is_last_assumed = false;
  replica.may_give_up = replica.is_resyncing;
}

void LogWatch::update_view(Replica& replica, bool is_mirror) {
  LeadersView& view = *replica.view;
  PartitionLineage& lineage = *view.lineage;
  const Bounds& now = replica.bounds;
  const KnownBatch* last_visible = cut_at(replica.last, now.visible.value());
  if (!is_mirror) {
    for (const auto* batch = last_visible; batch && !batch->was_visible; batch = batch->previous) {
      batch->was_visible = true;
    }
    lineage.start_max = std::max(lineage.start_max, now.start.value());
  } else if (now.start.value() > lineage.start_max) {
    wrong(replica, "has deleted records that the source has not");
  }
  auto& offsets = replica.uncommitted_offsets;
  while (!offsets.empty() && *offsets.begin() < now.visible.value()) {
    const std::int64_t offset = offsets.extract(offsets.begin()).value();
    if (view.stored_offsets.insert(offset).second && offset < view.promoted_at)
      std::erase_if(lineage.never_mirrored,
                    [&](const auto& each) { return each.offset == offset; });
  }
  view.visible_max = std::max(view.visible_max, now.visible.value());
  view.high_watermarks.insert(now.visible.value());
  view.starts.insert(now.start.value());
  const std::int32_t epoch = now.leader_epoch.value();
  if (epoch >= view.leader_epoch) {
    if (!is_mirror && replica.source != nullptr && (view.is_mirror || view.leader_epoch < 0)) {
      on_promoted(replica);
    } else if (!is_mirror && view.promoted_at >= 0 && epoch > view.leader_epoch) {
      // The leaders after a failover may differ in the copied records that were not committed.
      note_never_mirrored(replica, view.promoted_at);
      view.promoted_at = promotion_offset(view, replica.last, now);
    }
    if (!is_mirror && epoch > view.leader_epoch) lineage.tree.on_elected(epoch, replica.last);
    const bool is_still_known = view.last_visible != nullptr &&
                                view.last_visible->end > now.visible.value() &&
                                leads_to(view.last_visible, replica.last);
    if (!is_still_known) view.last_visible = last_visible;
    view.leader_epoch = epoch;
    view.is_mirror = is_mirror;
    view.last = replica.last;
    view.start = now.start.value();
    view.end = now.end.value();
    view.last_stable = now.last_stable.value();
    view.visible = now.visible.value();
  }
  note_gaps(lineage);
}

void LogWatch::on_promoted(Replica& replica) {
  LeadersView& view = *replica.view;
  const std::int32_t epoch = replica.bounds.leader_epoch.value();
  view.promoted_epoch = epoch;
  view.promoted_start = replica.bounds.start.value();
  view.promoted_at = promotion_offset(view, replica.last, replica.bounds);
  const KnownBatch* copied = last_copied(view, replica.last);
  facts_.world.trace(replica.name + " is writable at",
                     static_cast<std::uint64_t>(view.promoted_at));
  if (epoch <= view.leader_epoch || epoch <= replica.source->leader_epoch) {
    wrong(replica, "is writable in epoch " + std::to_string(epoch) +
                       ", which is not above those of the mirror and of the source");
  }
  note_never_mirrored(replica, 0);
  const bool is_empty_like_source =
      view.promoted_at == replica.source->start && view.promoted_at == replica.source->end;
  if (!replica.is_promoted_cleanly || is_empty_like_source) return;
  if (!leads_to(view.promised, replica.last)) {
    wrong(replica, "was promoted without " + name_of(view.promised));
  } else if (copied != nullptr && !leads_to(copied, replica.source->last)) {
    wrong(replica, "was promoted with " + name_of(copied) + ", which the source has lost");
  }
}

void LogWatch::note_never_mirrored(Replica& replica, std::int64_t from) {
  if (!replica.is_compacted || replica.is_promoted_cleanly || replica.source == nullptr) return;
  const LeadersView& view = *replica.view;
  std::map<std::string, std::int64_t> newest;
  for (const KnownRecord& each : committed_records(replica.source->last))
    newest[each.key] = each.offset;
  for (KnownRecord& each : committed_records(last_copied(view, replica.last))) {
    if (each.offset >= from && newest[each.key] > each.offset &&
        !view.stored_offsets.contains(each.offset))
      view.lineage->never_mirrored.push_back(std::move(each));
  }
}

void LogWatch::note_gaps(PartitionLineage& lineage) {
  if (lineage.had_gap || lineage.start_max == 0) return;
  for (const Watched& watched : brokers_) {
    for (const auto& [id, replica] : watched.replicas) {
      if (replica.view->lineage != &lineage || !replica.leads_mirror) continue;
      const std::int64_t needed = std::max(replica.bounds.end.value(), replica.first_offset);
      if (needed < lineage.start_max) lineage.had_gap = true;
    }
  }
}

void LogWatch::check_stored(Site& site, const std::string& topic) {
  std::optional<KeyValues> first_values;
  for (const Watched& watched : brokers_) {
    if (watched.site != &site) continue;
    for (const auto& [partition, replica] : watched.open) {
      if (partition->topic() != topic) continue;
      const std::string bytes =
          partition->with_log([](broker::Log& log) { return batches_from(log, base::Offset(0)); });
      std::int64_t next = replica->bounds.start.value();
      record::BatchReader reader(base::as_bytes(bytes));
      while (const auto stored = reader.next()) {
        const KnownBatch* batch = replica->view->lineage->tree.find(*stored);
        if (replica->is_compacted && replica->source &&
            aborts_compacted_transaction(*stored, batch))
          continue;
        if (batch == nullptr || !is_copy_of(*batch, *stored, replica->is_compacted) ||
            !leads_to(batch, replica->view->last) ||
            (batch->offset > next && !replica->is_compacted)) {
          return wrong(*replica, "differs from its history at " + std::to_string(next) +
                                     ", where its next batch has the offset " +
                                     std::to_string(stored->base_offset().value()) + " and " +
                                     std::to_string(stored->count()) +
                                     (stored->is_control() ? " markers" : " records"));
        }
        next = batch->end;
      }
      if (next < replica->bounds.end.value() && !replica->is_compacted) {
        wrong(*replica, "cannot be read beyond " + std::to_string(next));
      }
      if (!replica->is_compacted) continue;
      const auto values = committed_values(*partition, base::Offset(replica->view->last_stable));
      if (!first_values) first_values = values;
      if (values != first_values) wrong(*replica, "has other keys or values than another replica");
    }
  }
}

}  // namespace sim
