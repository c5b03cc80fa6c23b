#include "controller/cluster/links/link_rules.h"

#include <algorithm>

#include "common/base/level.h"
#include "common/meta/apply.h"
#include "common/meta/reportable_text.h"
#include "common/meta/topic_name.h"
#include "controller/cluster/brokers/broker_epoch.h"
#include "controller/cluster/links/limits.h"

namespace controller::cluster {

Verdict<void> check_links_enabled(const meta::Image& image) {
  if (image.level() >= base::kLinkLevel) return {};
  return refuse(wire::ErrorCode::kUnsupportedVersion,
                "Cluster links need feature version " + std::to_string(base::kLinkLevel) +
                    " of moldau.version, and this cluster is at " + std::to_string(image.level()) +
                    ": see `moldau cluster upgrade status`.");
}

Verdict<const meta::Link*> find_link(std::string_view name, const meta::Image& image) {
  if (auto enabled = check_links_enabled(image); !enabled) return std::unexpected(enabled.error());
  if (const meta::Link* link = image.link(name)) return link;
  return refuse(wire::ErrorCode::kResourceNotFound,
                "The link '" + meta::reportable_text(name) + "' does not exist.");
}

Verdict<void> check_source_cluster_id(const std::string& id, const meta::Image& image) {
  if (id.empty() || id.size() > kLinkTextBytesMax) {
    return refuse(wire::ErrorCode::kInvalidRequest, "The source's cluster ID must have 1 to " +
                                                        std::to_string(kLinkTextBytesMax) +
                                                        " characters.");
  }
  if (id == image.cluster_id().to_string()) {
    return refuse(wire::ErrorCode::kInvalidRequest, "The source has this cluster's own ID, " + id +
                                                        ". A cluster cannot mirror itself.");
  }
  return {};
}

Verdict<void> check_topic_pattern(const std::string& pattern) {
  std::string name = pattern;
  std::ranges::replace(name, '*', 'x');
  if (pattern != ".*" && !meta::why_bad_topic_name(name)) return {};
  return refuse(wire::ErrorCode::kInvalidRequest,
                "'" + meta::reportable_text(pattern) +
                    "' is not a topic pattern. A pattern is a topic name in which * stands for any "
                    "characters, as in 'orders-*'. It is not a regular expression.");
}

Verdict<void> check_link_request(std::int32_t broker_id, std::int64_t broker_epoch,
                                 std::size_t size, const meta::Image& image) {
  if (auto enabled = check_links_enabled(image); !enabled) return enabled;
  if (auto current = check_broker_epoch(broker_id, broker_epoch, image); !current) return current;
  if (size <= kLinkRequestBytesMax) return {};
  return refuse(wire::ErrorCode::kInvalidRequest,
                "The request is larger than " + std::to_string(kLinkRequestBytesMax) + " bytes.");
}

LinkTopics topics_of_link(const meta::Link& link, const meta::Image& image) {
  LinkTopics topics{.promoted = {link.retired_topics.begin(), link.retired_topics.end()}};
  for (const auto& [name, topic] : image.topics()) {
    if (!topic->mirror || topic->mirror->link != link.name) continue;
    if (topic->is_mirror()) {
      topics.has_mirrors = true;
    } else {
      topics.promoted.insert(name);
    }
  }
  return topics;
}

proto::Record mirror_record(const meta::Topic& topic, const meta::Mirror& mirror) {
  proto::Record record;
  *record.mutable_mirror() = meta::record_of(topic.id, mirror);
  return record;
}

proto::Record raised_epoch_record(const meta::Topic& topic, std::size_t index, std::int32_t epoch,
                                  bool may_truncate) {
  proto::Record record;
  auto* change = record.mutable_partition_change();
  meta::to_proto(topic.id, change->mutable_topic_id());
  change->set_partition(static_cast<std::int32_t>(index));
  change->set_leader_epoch(epoch);
  if (may_truncate) change->set_unclean_leader_epoch(epoch);
  return record;
}

std::int32_t largest_leader_epoch(const meta::Topic& topic) {
  std::int32_t largest = 0;
  for (const meta::Partition& each : topic.partitions) {
    largest = std::max(largest, each.leader_epoch.value());
  }
  return largest;
}

namespace {

Verdict<void> check_source_epoch(std::int32_t epoch) {
  if (epoch <= kSourceEpochMax) return {};
  return refuse(wire::ErrorCode::kInvalidRequest, "A mirror cannot follow leader epochs above " +
                                                      std::to_string(kSourceEpochMax) + ".");
}

}  // namespace

Verdict<void> check_source_topic(const proto::SyncLinkRequest::Topic& source) {
  const auto is_possible = [](std::int64_t offset) {
    return offset >= 0 && offset <= kSourceOffsetMax;
  };
  if (source.first_offsets().empty() || !std::ranges::all_of(source.first_offsets(), is_possible)) {
    return refuse(wire::ErrorCode::kInvalidRequest,
                  "The source reports no partitions or an impossible offset for the topic.");
  }
  return check_source_epoch(source.source_leader_epoch());
}

Verdict<void> check_take_over(const meta::Topic& topic,
                              const proto::SyncLinkRequest::Topic& source) {
  if (source.source_promoted_epoch() <= largest_leader_epoch(topic)) {
    return refuse(wire::ErrorCode::kTopicAlreadyExists,
                  "The topic here has newer leader epochs than the source's promotion, so this "
                  "cluster may have the newer records. To copy the source's topic instead, delete "
                  "this one.");
  }
  if (auto good = check_source_epoch(source.source_promoted_epoch()); !good) return good;
  if (topic.partitions.size() > static_cast<std::size_t>(source.first_offsets_size())) {
    return refuse(wire::ErrorCode::kInvalidPartitions,
                  "The topic has " + std::to_string(topic.partitions.size()) +
                      " partitions here, but only " + std::to_string(source.first_offsets_size()) +
                      " at the source. Add the missing partitions at the source.");
  }
  return {};
}

}  // namespace controller::cluster
