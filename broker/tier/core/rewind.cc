#include "broker/tier/core/rewind.h"

#include <algorithm>
#include <charconv>
#include <iterator>
#include <ranges>
#include <string_view>
#include <utility>

#include "broker/tier/core/backup_defaults.h"
#include "broker/tier/core/connect_tables.h"
#include "common/base/mutant.h"
#include "common/config/topic_config.h"
#include "common/meta/apply.h"
#include "common/meta/tier/loss.h"

namespace broker::tier {
namespace {

using SavedOffset = proto::BackupGroup::Partition;
using RowKey = std::pair<std::int32_t, std::string_view>;
// A group at or below an old offset continues at the new one. Each has an entry for INT64_MAX.
using OffsetTranslations = std::map<BackupPartition, std::map<std::int64_t, std::int64_t>>;

void for_each_offset(proto::BackupGroup& group, const auto& visit) {
  for (auto& topic : *group.mutable_topics()) {
    for (SavedOffset& saved : *topic.mutable_partitions())
      visit(BackupPartition(meta::from_proto(topic.topic_id()), saved.index()), saved);
  }
}

// A row whose old offset is unknown counts as unread.
void add_translations(const proto::BackupTable& saved, const proto::BackupTable& written,
                      OffsetTranslations& translations) {
  std::map<RowKey, std::int64_t> old_offsets;
  for (const auto& row : saved.rows()) {
    if (row.has_offset()) old_offsets[{row.partition(), row.key()}] = row.offset();
  }
  const base::Uuid id = meta::from_proto(saved.topic_id());
  for (const auto& row : written.rows()) {
    const auto old = old_offsets.find({row.partition(), row.key()});
    translations[{id, row.partition()}].try_emplace(
        old == old_offsets.end() ? INT64_MAX : old->second, row.offset());
  }
  for (std::int32_t index = 0; index < written.ends_size(); ++index) {
    std::int64_t lowest = written.ends(index);
    auto& steps = translations[{id, index}];
    steps.try_emplace(INT64_MAX, lowest);
    // A write that was repeated can have changed the order of the rows.
    for (auto& [old, next] : std::views::reverse(steps)) next = lowest = std::min(lowest, next);
  }
}

// The backup does not have what the brokers' files set.
std::int64_t longest_upload_wait_ms(const proto::Backup& backup) {
  constexpr std::int64_t kUnlimited = INT64_MAX / 4;
  std::int64_t longest = config::TopicConfig().remote_upload_max_ms;
  const auto add = [&](const auto& entry) {
    if (entry.key() != "moldau.remote.upload.max.ms") return;
    const std::string& text = entry.value();
    std::int64_t wait = -1;
    std::from_chars(text.data(), text.data() + text.size(), wait);
    longest = wait < 0 ? kUnlimited : std::clamp(wait, longest, kUnlimited);
  };
  for (const proto::Record& record : backup.metadata().records()) add(record.config());
  for (const auto& topic : backup.metadata().topics()) std::ranges::for_each(topic.configs(), add);
  return longest;
}

}  // namespace

Rewind::Rewind(proto::Backup newest, RestoredRanges ranges, base::WallMs time_ms)
    : backup_(std::move(newest)), ranges_(std::move(ranges)) {
  std::set<base::Uuid> uncopied;
  for (const auto& topic : backup_.metadata().topics()) {
    if (has_flag(topic, "remote.log.copy.disable"))
      uncopied.insert(meta::from_proto(topic.topic_id()));
  }
  ProgressByPartition progress = progress_by_partition(backup_);
  for (const auto& [where, range] : ranges_) {
    // Nobody misses what retention had deleted.
    if (!uncopied.contains(where.first))
      lacking_[where] = {range.end, std::max(range.start, progress[where].start())};
  }
  for (const proto::BackupTable& table : backup_.tables()) {
    const base::Uuid id = meta::from_proto(table.topic_id());
    if (has_source_offsets(table)) {
      source_tables_.insert(id);
      continue;
    }
    for (std::int32_t index = 0; index < table.ends_size(); ++index)
      lacking_[{id, index}] = {table.ends(index), table.ends(index)};
  }
  if ((backup_.groups().empty() && source_tables_.empty()) ||
      MUTANT("tier-restore-keeps-newest-offsets"))
    lacking_.clear();
  compare_ends(backup_, time_ms);
}

void Rewind::go_back_to(const proto::Backup& earlier, base::WallMs time_ms) {
  cause_ = lacking_.begin()->first;
  lower_groups(earlier);
  lower_source_offsets(earlier, has_defaults(earlier));
  compare_ends(earlier, time_ms);
}

void Rewind::go_back_to_start() {
  cause_ = lacking_.begin()->first;
  lower_groups({});
  lower_source_offsets({}, true);
  lacking_.clear();
}

void Rewind::compare_ends(const proto::Backup& backup, base::WallMs time_ms) {
  if (!has_defaults(backup)) {
    if (!old_enough_ms_) old_enough_ms_ = time_ms - (2 * longest_upload_wait_ms(backup));
    is_old_enough_ = time_ms <= *old_enough_ms_;
    return;
  }
  // The restore that wrote it had chosen its offsets.
  if (backup.ends_restore()) return lacking_.clear();
  const ProgressByPartition progress = progress_by_partition(backup);
  // A partition that a gap has kept unavailable since then has taken no records.
  std::set<BackupPartition> held;
  for (const proto::LossRecord& record : backup.losses()) {
    const meta::Loss loss = meta::loss_of(record);
    const auto range = ranges_.find({loss.topic_id, loss.partition});
    if (loss.kind == meta::LossKind::kGap && range != ranges_.end() && range->second.is_held)
      held.insert(range->first);
  }
  const auto is_covered = [&](const BackupPartition& where, Coverage& coverage) {
    const auto found = progress.find(where);
    if (found == progress.end()) return true;  // The partition was created later.
    const auto& then = found->second;
    if (!then.has_end()) return held.contains(where);
    // The transactions below the last stable offset had their markers below the end.
    if (then.end() <= coverage.end)
      coverage.complete_end = std::max(coverage.complete_end, then.stable());
    return then.end() <= coverage.complete_end;
  };
  for (auto each = lacking_.begin(); each != lacking_.end();)
    each = is_covered(each->first, each->second) ? lacking_.erase(each) : std::next(each);
}

void Rewind::lower_groups(const proto::Backup& earlier) {
  std::map<std::string_view, const proto::BackupGroup*> earlier_groups;
  for (const auto& group : earlier.groups()) earlier_groups[group.name()] = &group;
  for (proto::BackupGroup& group : *backup_.mutable_groups()) {
    std::map<BackupPartition, const SavedOffset*> before;
    if (const auto* same = earlier_groups[group.name()]; same != nullptr) {
      for (const auto& topic : same->topics()) {
        for (const SavedOffset& saved : topic.partitions())
          before[{meta::from_proto(topic.topic_id()), saved.index()}] = &saved;
      }
    }
    for_each_offset(group, [&](const BackupPartition& where, SavedOffset& saved) {
      // A group that began to read later may have begun at the first record.
      SavedOffset first;
      first.set_index(saved.index());
      first.set_leader_epoch(-1);
      const SavedOffset& then = before.contains(where) ? *before[where] : first;
      if (then.offset() >= saved.offset()) return;
      const std::int64_t reached = std::max(saved.offset(), saved.repeat_end());
      saved = then;
      saved.set_repeat_end(reached);
      moved_groups_.insert(group.name());
    });
  }
}

// Unless `earlier` is whole, it may lack a table that had records.
void Rewind::lower_source_offsets(const proto::Backup& earlier, bool is_whole) {
  for (proto::BackupTable& table : *backup_.mutable_tables()) {
    const base::Uuid id = meta::from_proto(table.topic_id());
    const proto::BackupTable* then = find_table(earlier, id);
    if (!source_tables_.contains(id) || (then == nullptr && !is_whole)) continue;
    // An offset that somebody has reset since then stays reset.
    std::set<RowKey> present;
    for (const auto& row : table.rows()) {
      if (row.has_value()) present.emplace(row.partition(), row.key());
    }
    proto::BackupTable lowered;
    for (int i = 0; then != nullptr && i < then->rows_size(); ++i) {
      const auto& row = then->rows(i);
      if (present.contains({row.partition(), row.key()})) *lowered.add_rows() = row;
    }
    table.mutable_rows()->Swap(lowered.mutable_rows());
  }
}

void Rewind::place_offsets(const proto::Backup& written) {
  OffsetTranslations translations;
  for (const proto::BackupTable& table : backup_.tables()) {
    if (const auto* now = find_table(written, meta::from_proto(table.topic_id())))
      add_translations(table, *now, translations);
  }
  *backup_.mutable_tables() = written.tables();
  const auto place = [&](const BackupPartition& where, SavedOffset& saved) {
    std::int64_t offset = 0;  // All other partitions begin again.
    const auto range = ranges_.find(where);
    saved.set_repeat_end(
        std::min(saved.repeat_end(), range != ranges_.end() ? range->second.end : 0));
    if (range != ranges_.end()) {
      // An offset outside the log would leave the choice to auto.offset.reset.
      offset = std::min(std::max(saved.offset(), range->second.start), range->second.end);
      if (offset == saved.offset() || MUTANT("tier-restore-keeps-offsets-beyond-end")) return;
    } else if (const auto steps = translations.find(where); steps != translations.end()) {
      offset = steps->second.lower_bound(saved.offset())->second;
    }
    saved.set_offset(offset);
    saved.set_leader_epoch(-1);  // It was that of another record.
  };
  for (proto::BackupGroup& group : *backup_.mutable_groups()) for_each_offset(group, place);
}

}  // namespace broker::tier
