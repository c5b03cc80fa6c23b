// Applies LinkRecord, LinkAclRecord and MirrorRecord, and writes links to snapshots.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "common/base/level.h"
#include "common/meta/access.h"
#include "common/meta/link.h"
#include "common/meta/records.h"
#include "common/meta/topic_origins.h"

namespace meta {

Link link_of(const proto::LinkRecord& record) {
  const auto list = [](const auto& texts) {
    return std::vector<std::string>(texts.begin(), texts.end());
  };
  return {.name = record.name(),
          .source = list(record.source()),
          .credentials = record.credentials(),
          .topics = list(record.topics()),
          .excluded_topics = list(record.excluded_topics()),
          .groups = list(record.groups()),
          .excluded_groups = list(record.excluded_groups()),
          .acls = record.acls(),
          .forward_writes = record.forward_writes(),
          .bytes_per_second = record.bytes_per_second(),
          .paused = record.paused(),
          .reverse = record.reverse(),
          .source_cluster_id = record.source_cluster_id(),
          .retired_topics = list(record.retired_topics()),
          .tier_mirrors = record.tier_mirrors(),
          .groups_ahead_since = record.groups_ahead_since(),
          .early_failover_at = record.early_failover_at(),
          .first_offsets_since = record.first_offsets_since()};
}

proto::LinkRecord record_of(const Link& link) {
  proto::LinkRecord record;
  record.set_name(link.name);
  for (const std::string& each : link.source) record.add_source(each);
  record.set_credentials(link.credentials);
  for (const std::string& each : link.topics) record.add_topics(each);
  for (const std::string& each : link.excluded_topics) record.add_excluded_topics(each);
  for (const std::string& each : link.groups) record.add_groups(each);
  for (const std::string& each : link.excluded_groups) record.add_excluded_groups(each);
  record.set_acls(link.acls);
  record.set_forward_writes(link.forward_writes);
  record.set_tier_mirrors(link.tier_mirrors);
  record.set_first_offsets_since(link.first_offsets_since);
  record.set_groups_ahead_since(link.groups_ahead_since);
  record.set_early_failover_at(link.early_failover_at);
  record.set_bytes_per_second(link.bytes_per_second);
  record.set_paused(link.paused);
  record.set_reverse(link.reverse);
  record.set_source_cluster_id(link.source_cluster_id);
  for (const std::string& each : link.retired_topics) record.add_retired_topics(each);
  return record;
}

Mirror mirror_of(const proto::MirrorRecord& record) {
  return {
      .link = record.link(),
      .source_topic_id = from_proto(record.source_topic_id()),
      .state = static_cast<MirrorState>(record.state()),
      .first_offsets = {record.first_offsets().begin(), record.first_offsets().end()},
      .attempt = record.attempt(),
      .promoted_epoch = base::LeaderEpoch(record.promoted_epoch()),
      .created_ms = record.created_ms(),
      .promotion_offsets = {record.promotion_offsets().begin(), record.promotion_offsets().end()}};
}

proto::MirrorRecord record_of(base::Uuid topic_id, const Mirror& mirror) {
  proto::MirrorRecord record;
  to_proto(topic_id, record.mutable_topic_id());
  record.set_link(mirror.link);
  to_proto(mirror.source_topic_id, record.mutable_source_topic_id());
  record.set_state(std::to_underlying(mirror.state));
  for (const std::int64_t offset : mirror.first_offsets) record.add_first_offsets(offset);
  record.set_attempt(mirror.attempt);
  record.set_promoted_epoch(mirror.promoted_epoch.value());
  record.set_created_ms(mirror.created_ms);
  for (const std::int64_t offset : mirror.promotion_offsets) record.add_promotion_offsets(offset);
  return record;
}

void put_links(const Image& image, proto::Snapshot& out) {
  for (const auto& [name, link] : *image.links()) {
    *out.add_records()->mutable_link() = record_of(link);
  }
  for (const auto& [key, nothing] : image.access()->link_acls) {
    auto* record = out.add_records()->mutable_link_acl();
    record->set_link(key.first);
    *record->mutable_acl() = record_of(key.second);
  }
}

ApplyResult<void> Builder::apply_link(const proto::LinkRecord& record) {
  if (record.removed() && next_->link(record.name()) == nullptr) {
    return misfit("a record removes unknown link " + record.name());
  }
  if (links_ == nullptr) next_->links_ = links_ = std::make_shared<Links>(*base_->links_);
  delta_.links_changed = true;
  if (!record.removed()) {
    (*links_)[record.name()] = link_of(record);
    return {};
  }
  links_->erase(record.name());
  // The ACLs themselves stay in force.
  std::vector<std::pair<std::string, auth::Acl>> marks;
  for (const auto& [key, nothing] : next_->access_->link_acls) {
    if (key.first == record.name()) marks.push_back(key);
  }
  for (const auto& key : marks) change_access().link_acls.erase(key);
  return {};
}

ApplyResult<void> Builder::apply_link_acl(const proto::LinkAclRecord& record) {
  const auth::Acl acl = acl_of(record.acl());
  if (next_->link(record.link()) == nullptr || next_->access_->acls.find(acl) == nullptr) {
    return misfit("a record says that link " + record.link() +
                  " has copied an ACL, but the link or the ACL is unknown");
  }
  change_access().link_acls.set(std::pair(record.link(), acl), std::monostate());
  return {};
}

ApplyResult<void> Builder::apply_mirror(const proto::MirrorRecord& record) {
  if (record.state() < 0 || record.state() > std::to_underlying(MirrorState::kFailedOver)) {
    return too_new("a state of mirror topics that this release does not support");
  }
  const base::Uuid id = from_proto(record.topic_id());
  Topic* topic = change_topic(id);
  if (topic == nullptr) return misfit("a record makes a mirror of unknown topic " + id.to_string());
  Mirror mirror = mirror_of(record);
  if (mirror.is_promoted() && next_->level() >= base::kLossLevel)
    topic->origins = origins_of(*topic, *next_);
  topic->mirror = std::move(mirror);
  return {};
}

}  // namespace meta
