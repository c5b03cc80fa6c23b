// The state of one pass of TopicSync. Only topic_sync.cc uses it.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/link/core/limits.h"
#include "broker/link/sync/topic_sync.h"

namespace broker {

struct TopicSync::Pass {
  meta::Link link;
  TopicListing listing;
  SourceMirrors mirrors;
  meta::Configs defaults;
  std::set<std::string> mirrored;    // These topics are mirrors, or are about to be.
  std::vector<Wanted> wanted;        // These are looked at in this pass.
  std::set<std::string> taken_over;  // The controller was asked for these, and has not refused.
  std::vector<SkippedItem> skipped;
  std::vector<SkippedItem> promoted;  // These are listed after `skipped`, so that they hide none.
  std::string acl_obstacle;  // This sentence says why no ACL can be copied until somebody acts.
  client::FirstError errors;

  void skip(SkippedItem item) {
    if (skipped.size() <= kReportedSkipsMax) skipped.push_back(std::move(item));
  }
  // A denial lasts until somebody acts. After any other error, the pass is incomplete.
  void on_topic_error(const std::string& topic, const client::Error& error,
                      std::string_view operation) {
    if (is_denied(error)) {
      skip({"topic", topic,
            "The link's user needs the permission " + std::string(operation) +
                " on this topic at the source."});
    } else if (error.code != wire::ErrorCode::kUnknownTopicOrPartition) {
      errors.add(error);
    }
  }
};

}  // namespace broker
