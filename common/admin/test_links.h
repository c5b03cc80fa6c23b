// Builds descriptions of cluster links for tests, as the controller would send them.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "common/admin/links.h"

namespace admin {

struct TestMirrorPartition {
  std::int64_t end = 10;
  std::int64_t source_end = 10;
  std::int64_t lag_ms = 0;
  std::int64_t report_age_ms = 0;
  MirrorPartition::Problem problem = MirrorPartition::NONE;
  std::string message;
};

// The link "old" follows all topics and groups, and has just read both.
inline LinkDescription test_link() {
  LinkDescription link;
  link.mutable_link()->set_name("old");
  link.mutable_link()->add_source("kafka:9092");
  link.mutable_link()->add_topics("*");
  link.mutable_link()->add_groups("*");
  link.mutable_sync();
  return link;
}

inline MirrorTopic& add_test_mirror(LinkDescription& link, const std::string& name,
                                    const std::vector<TestMirrorPartition>& partitions = {{}},
                                    meta::MirrorState state = meta::MirrorState::kMirroring) {
  MirrorTopic& topic = *link.add_topics();
  topic.set_name(name);
  topic.mutable_mirror()->set_state(static_cast<std::int32_t>(state));
  for (const TestMirrorPartition& given : partitions) {
    MirrorPartition& partition = *topic.add_partitions();
    partition.set_partition(topic.partition_count());
    partition.set_end_offset(given.end);
    partition.set_source_end_offset(given.source_end);
    partition.set_lag_ms(given.lag_ms);
    partition.set_report_age_ms(given.report_age_ms);
    partition.set_problem(given.problem);
    partition.set_message(given.message);
    topic.set_partition_count(topic.partition_count() + 1);
    if (given.problem != MirrorPartition::NONE)
      topic.set_partitions_with_problems(topic.partitions_with_problems() + 1);
    if (given.report_age_ms < 0 || given.source_end < 0) {
      topic.set_partitions_unknown(topic.partitions_unknown() + 1);
    } else {
      topic.set_lag_records(topic.lag_records() + given.source_end - given.end);
      topic.set_lag_ms(std::max(topic.lag_ms(), given.lag_ms));
    }
  }
  return topic;
}

inline void add_test_group(LinkDescription& link, const std::string& name,
                           proto::LinkSyncStatus::Group::State state, std::int32_t members) {
  auto& group = *link.mutable_sync()->add_groups();
  group.set_name(name);
  group.set_state(state);
  group.set_source_members(members);
  link.mutable_sync()->set_group_count(link.sync().groups_size());
}

}  // namespace admin
