// Builds small backups for the tests of a restore's rules.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "broker/tier/core/backup.h"
#include "common/meta/apply.h"

namespace broker::tier {

// Topics are known by a number, and have one partition.
struct TestBackup {
  static base::Uuid id(std::uint64_t topic) { return {.high = 1, .low = topic}; }
  static BackupPartition partition(std::uint64_t topic) { return {id(topic), 0}; }

  TestBackup() {
    auto* entry = backup.add_topic_defaults();
    entry->set_key("retention.ms");
    entry->set_value("-1");
  }

  struct Progress {
    std::int64_t start = 0;
    std::int64_t copied = 0;
    std::optional<std::int64_t> stable;  // By default it is the end.
    std::optional<std::int64_t> end;
  };
  TestBackup& topic(std::uint64_t number, const Progress& progress, const std::string& name = "") {
    auto* added = backup.mutable_metadata()->add_topics();
    added->set_name(name.empty() ? "topic" + std::to_string(number) : name);
    added->set_partitions(1);
    meta::to_proto(id(number), added->mutable_topic_id());
    meta::to_proto(id(number), backup.add_progress()->mutable_topic_id());
    auto* saved = backup.mutable_progress()->rbegin()->add_partitions();
    saved->set_start(progress.start);
    saved->set_copied(progress.copied);
    saved->set_stable(progress.stable.value_or(progress.end.value_or(0)));
    if (progress.end) saved->set_end(*progress.end);
    return *this;
  }
  TestBackup& group(const std::string& name, std::uint64_t number, std::int64_t offset) {
    auto* added = backup.add_groups();
    added->set_name(name);
    meta::to_proto(id(number), added->add_topics()->mutable_topic_id());
    auto* saved = added->mutable_topics(0)->add_partitions();
    saved->set_offset(offset);
    saved->set_leader_epoch(3);
    return *this;
  }
  TestBackup& table(std::uint64_t number, std::int64_t end) {
    meta::to_proto(id(number), backup.add_tables()->mutable_topic_id());
    backup.mutable_tables()->rbegin()->add_ends(end);
    return *this;
  }
  // Adds to the last table.
  TestBackup& row(std::optional<std::int64_t> offset, const std::string& key,
                  const std::optional<std::string>& value = "value") {
    auto* added = backup.mutable_tables()->rbegin()->add_rows();
    if (offset) added->set_offset(*offset);
    added->set_key(key);
    if (value) added->set_value(*value);
    return *this;
  }
  TestBackup& of_earlier_release() {
    backup.clear_topic_defaults();
    backup.clear_progress();
    return *this;
  }

  proto::Backup backup;
};

}  // namespace broker::tier
