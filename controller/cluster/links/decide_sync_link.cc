// Decides on the topics, partitions, configs and ACLs that a link's coordinator asks for.
#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "common/base/mutant.h"
#include "common/meta/access.h"
#include "common/meta/apply.h"
#include "common/meta/link_pattern.h"
#include "common/meta/mirror_configs.h"
#include "common/meta/reportable_text.h"
#include "controller/cluster/brokers/producer_id_allocator.h"
#include "controller/cluster/links/accepted_configs.h"
#include "controller/cluster/links/decide_links.h"
#include "controller/cluster/links/groups_ahead.h"
#include "controller/cluster/links/limits.h"
#include "controller/cluster/links/link_rules.h"
#include "controller/cluster/links/mirror_tiering.h"
#include "controller/cluster/topics/topic_rules.h"

namespace controller::cluster {
namespace {

using wire::ErrorCode;
using SourceTopic = proto::SyncLinkRequest::Topic;

bool covers_any_topic(const auth::Acl& acl, const std::set<std::string>& names) {
  const auto first = acl.is_wildcard() ? names.begin() : names.lower_bound(acl.name);
  return acl.resource == auth::Resource::kTopic && first != names.end() && acl.covers(*first);
}

std::int32_t epoch_above(const SourceTopic& source) {
  return std::max(source.source_leader_epoch(), 0) + meta::kMirrorEpochMargin;
}

std::size_t mirror_replication_factor(const SourceTopic& source, const meta::Image& image,
                                      const Settings& settings) {
  const auto brokers = static_cast<std::int64_t>(image.assignable_broker_count());
  const auto wanted = std::clamp<std::int64_t>(source.source_replication_factor(), 0, brokers);
  return std::max(static_cast<std::size_t>(wanted), default_replication_factor(image, settings));
}

// Collects the records of one request. A topic that is refused leaves none.
class MirrorUpdates {
 public:
  MirrorUpdates(const proto::SyncLinkRequest& request, const meta::Link& link,
                const meta::Image& image, const Settings& settings, base::Random& random,
                base::WallMs now, Decision<proto::SyncLinkReply>& out)
      : request_(request),
        link_(link),
        image_(image),
        settings_(settings),
        random_(random),
        now_(now),
        out_(out),
        topics_(topics_of_link(link, image)) {}

  void add_topics();
  void add_acls();
  // These topics have become mirrors.
  const std::vector<base::Uuid>& new_mirrors() const { return new_mirrors_; }
  bool adds_partitions() const { return !new_mirrors_.empty() || new_partitions_ > 0; }

 private:
  Verdict<void> add_topic(const SourceTopic& source);
  Verdict<void> create(const SourceTopic& source);
  Verdict<void> take_over(const meta::Topic& topic, const SourceTopic& source);
  Verdict<void> follow(const meta::Topic& topic, const SourceTopic& source);
  Verdict<void> check_room_for(std::int64_t partitions) const;
  Verdict<void> add_partitions(const meta::Topic& topic, const SourceTopic& source,
                               std::int32_t epoch, meta::Mirror& mirror);
  void replace_configs(const meta::Configs& before, const SourceTopic& source);
  void skip(const char* kind, const std::string& name, const std::string& reason);

  const proto::SyncLinkRequest& request_;
  const meta::Link& link_;
  const meta::Image& image_;
  const Settings& settings_;
  base::Random& random_;
  const base::WallMs now_;
  Decision<proto::SyncLinkReply>& out_;
  const LinkTopics topics_;
  std::set<std::string> collision_keys_;
  std::vector<base::Uuid> new_mirrors_;
  std::int64_t new_partitions_ = 0;
  std::size_t record_bytes_ = 0;
};

void MirrorUpdates::add_topics() {
  std::set<std::string> seen;
  for (const SourceTopic& source : request_.topics()) {
    if (!seen.insert(source.name()).second) continue;
    auto* reply = out_.reply.add_topics();
    reply->set_name(source.name());
    const std::size_t first = out_.records.size();
    if (const auto good = add_topic(source); !good) {
      set_error(
          reply->mutable_error(),
          {good.error().code, meta::reportable_text(good.error().message, kReportedTextBytesMax)});
    }
    for (std::size_t i = first; i < out_.records.size(); ++i) {
      record_bytes_ += out_.records[i].ByteSizeLong();
      if (out_.records[i].has_partition()) ++new_partitions_;
    }
  }
}

Verdict<void> MirrorUpdates::add_topic(const SourceTopic& source) {
  if (auto good = check_source_topic(source); !good) return good;
  if (record_bytes_ > kSyncedRecordBytesMax) {
    return refuse(ErrorCode::kThrottlingQuotaExceeded, "The topic follows with the next request.");
  }
  const meta::Topic* topic = image_.topic(source.name());
  const bool is_ours = topic != nullptr && topic->mirror && topic->mirror->link == link_.name;
  if (is_ours && topic->is_mirror()) return follow(*topic, source);
  if (!meta::follows_topic(link_, source.name())) {
    if (is_ours) return {};
    return refuse(ErrorCode::kPolicyViolation, "The link's patterns do not select the topic.");
  }
  if (std::ranges::binary_search(link_.retired_topics, source.name())) {
    return refuse(ErrorCode::kPolicyViolation, "The topic was promoted and then deleted here.");
  }
  if (topic == nullptr) return create(source);
  if (topic->is_mirror()) {
    return refuse(ErrorCode::kTopicAlreadyExists,
                  "The link '" + topic->mirror->link + "' already mirrors a topic of this name.");
  }
  if (is_ours) return {};  // A promoted topic no longer follows the source.
  if (link_.reverse && meta::from_proto(source.reversed_topic_id()) == topic->id) {
    if (topics_.has_mirrors || topics_.promoted.empty()) return take_over(*topic, source);
    return refuse(ErrorCode::kPolicyViolation, "A promoted link takes over no topic.");
  }
  return refuse(ErrorCode::kTopicAlreadyExists,
                "This cluster already has a topic of this name. Delete it, or exclude it from the "
                "link.");
}

Verdict<void> MirrorUpdates::check_room_for(std::int64_t partitions) const {
  if (partitions > kPartitionsPerRequestMax) {
    return refuse(ErrorCode::kPolicyViolation, "A link adds at most " +
                                                   std::to_string(kPartitionsPerRequestMax) +
                                                   " partitions to a topic at once.");
  }
  if (image_.partition_count() + new_partitions_ + partitions > kPartitionsForLinksMax) {
    return refuse(ErrorCode::kPolicyViolation, "Links do not grow a cluster beyond " +
                                                   std::to_string(kPartitionsForLinksMax) +
                                                   " partitions.");
  }
  if (new_partitions_ + partitions > kPartitionsPerRequestMax) {
    return refuse(ErrorCode::kThrottlingQuotaExceeded, "The topic follows with the next request.");
  }
  return {};
}

Verdict<void> MirrorUpdates::create(const SourceTopic& source) {
  if (auto room = check_room_for(source.first_offsets_size()); !room) return room;
  const auto tiering = tiering_records(link_, source, image_, settings_);
  if (!tiering) return std::unexpected(tiering.error());
  proto::CreateTopicsRequest request;
  auto* wanted = request.add_topics();
  wanted->set_name(source.name());
  wanted->set_partitions(source.first_offsets_size());
  wanted->set_replication_factor(
      static_cast<std::int32_t>(mirror_replication_factor(source, image_, settings_)));
  auto created = create_topics(request, image_, settings_, random_, now_);
  const auto& result = created.reply.topics(0);
  if (result.has_error()) {
    return refuse(static_cast<ErrorCode>(result.error().code()), result.error().message());
  }
  const std::string key = meta::collision_key(source.name());
  if (!key.empty() && !collision_keys_.insert(key).second) {
    return refuse(ErrorCode::kInvalidTopicException,
                  "The name differs from that of another topic only in '.' and '_'.");
  }
  for (proto::Record& record : created.records) {
    if (record.has_partition()) record.mutable_partition()->set_leader_epoch(epoch_above(source));
    out_.records.push_back(std::move(record));
  }
  replace_configs({}, source);
  out_.records.insert(out_.records.end(), tiering->begin(), tiering->end());
  const base::Uuid id = meta::from_proto(result.topic_id());
  *out_.records.emplace_back().mutable_mirror() = meta::record_of(
      id, {.link = link_.name,
           .source_topic_id = meta::from_proto(source.source_topic_id()),
           .first_offsets = {source.first_offsets().begin(), source.first_offsets().end()},
           .created_ms = request_.now_ms()});
  new_mirrors_.push_back(id);
  return {};
}

Verdict<void> MirrorUpdates::take_over(const meta::Topic& topic, const SourceTopic& source) {
  if (auto good = check_take_over(topic, source); !good) return good;
  meta::Mirror mirror = topic.mirror.value_or(meta::Mirror());
  mirror.link = link_.name;
  mirror.source_topic_id = meta::from_proto(source.source_topic_id());
  mirror.state = meta::MirrorState::kResyncing;
  mirror.first_offsets.assign(
      source.first_offsets().begin(),
      source.first_offsets().begin() + static_cast<std::ptrdiff_t>(topic.partitions.size()));
  // Transaction coordinators need the time of a takeover. The sign tells it from a creation, also
  // for release 7cd35a5, which must assume that the records are behind the source's by any time.
  mirror.created_ms = -std::max<std::int64_t>(request_.now_ms(), 0);
  ++mirror.attempt;
  const std::int32_t epoch =
      std::max(epoch_above(source), source.source_promoted_epoch() + meta::kMirrorEpochMargin);
  if (auto added = add_partitions(topic, source, epoch, mirror); !added) return added;
  for (std::size_t index = 0; index < topic.partitions.size(); ++index) {
    out_.records.push_back(raised_epoch_record(topic, index, epoch, /*may_truncate=*/true));
  }
  replace_configs(topic.configs, source);
  out_.records.push_back(mirror_record(topic, mirror));
  new_mirrors_.push_back(topic.id);
  return {};
}

Verdict<void> MirrorUpdates::follow(const meta::Topic& topic, const SourceTopic& source) {
  meta::Mirror mirror = *topic.mirror;
  // A source has no topic IDs until it is upgraded to a release that has them.
  const base::Uuid source_id = meta::from_proto(source.source_topic_id());
  if (mirror.source_topic_id.is_zero()) mirror.source_topic_id = source_id;
  if (!source_id.is_zero() && source_id != mirror.source_topic_id) {
    return refuse(ErrorCode::kInconsistentTopicId,
                  "The source has deleted the topic and created it again. Run `moldau link "
                  "failover` to keep the old records, or delete the mirror to lose them and copy "
                  "the new topic.");
  }
  if (auto added = add_partitions(topic, source, epoch_above(source), mirror); !added) return added;
  // Nobody has looked for producers and groups in the new partitions, so a promotion begins again.
  if (mirror.state == meta::MirrorState::kPromoting &&
      mirror.first_offsets.size() > topic.mirror->first_offsets.size()) {
    mirror.state = meta::MirrorState::kMirroring;
  }
  replace_configs(topic.configs, source);
  const auto tiering = tiering_records(link_, source, image_, settings_);
  if (tiering) out_.records.insert(out_.records.end(), tiering->begin(), tiering->end());
  if (!tiering) skip("config", source.name() + "/remote.storage.enable", tiering.error().message);
  if (mirror != *topic.mirror) out_.records.push_back(mirror_record(topic, mirror));
  return {};
}

Verdict<void> MirrorUpdates::add_partitions(const meta::Topic& topic, const SourceTopic& source,
                                            std::int32_t epoch, meta::Mirror& mirror) {
  auto index = static_cast<std::int32_t>(topic.partitions.size());
  const std::int32_t added = source.first_offsets_size() - index;
  if (added <= 0) return {};
  if (auto room = check_room_for(added); !room) return room;
  const meta::Partition& first = topic.partitions.front();
  const auto placed =
      place_replicas(static_cast<std::size_t>(added), first.replicas.size() - first.removing.size(),
                     topic.configs, image_, random_);
  if (!placed) return std::unexpected(placed.error());
  for (const Replicas& replicas : *placed) {
    proto::Record record = new_partition(topic.id, index, replicas, topic.configs, image_);
    record.mutable_partition()->set_leader_epoch(epoch);
    if (mirror.state == meta::MirrorState::kResyncing) {
      record.mutable_partition()->set_unclean_leader_epoch(epoch);
    }
    out_.records.push_back(std::move(record));
    mirror.first_offsets.push_back(source.first_offsets(index++));
  }
  return {};
}

void MirrorUpdates::replace_configs(const meta::Configs& before, const SourceTopic& source) {
  const AcceptedConfigs after = accept_configs(source, image_, settings_.config_rules);
  for (const auto& [key, reason] : after.reasons_by_refused_key) {
    skip("config", source.name() + "/" + key, reason);
  }
  meta::Configs followed = before;
  std::erase_if(followed, [](const auto& each) { return meta::is_local_topic_config(each.first); });
  add_config_records(proto::CONFIG_RESOURCE_TOPIC, source.name(), followed, after.configs,
                     out_.records);
}

void MirrorUpdates::skip(const char* kind, const std::string& name, const std::string& reason) {
  if (out_.reply.skipped_size() >= kSkippedInReplyMax) return;
  auto* skipped = out_.reply.add_skipped();
  skipped->set_kind(kind);
  skipped->set_name(meta::reportable_text(name, kReportedTextBytesMax));
  skipped->set_reason(meta::reportable_text(reason, kReportedTextBytesMax));
}

// An ACL that existed before the link asked for it gets no mark, so the link never removes it.
void MirrorUpdates::add_acls() {
  if (!link_.acls) return;
  proto::AlterAccessRequest access;
  std::set<auth::Acl> seen;
  for (const proto::AclRecord& each : request_.acls()) {
    const auth::Acl acl = meta::acl_of(each);
    const bool is_copied = image_.access()->link_acls.find(std::pair(link_.name, acl)) != nullptr;
    if (!seen.insert(acl).second || (each.removed() && !is_copied)) continue;
    // The coordinator may not know of a promotion yet.
    if (covers_any_topic(acl, topics_.promoted)) continue;
    proto::AclRecord& record = *access.add_changes()->add_acls();
    record = meta::record_of(acl);
    record.set_removed(each.removed());
  }
  const auto decided = alter_access(access, image_);
  for (int i = 0; i < decided.reply.results_size(); ++i) {
    if (!decided.reply.results(i).has_error()) continue;
    skip("acl", meta::acl_of(access.changes(i).acls(0)).to_string(),
         decided.reply.results(i).error().message());
  }
  for (const proto::Record& record : decided.records) {
    out_.records.push_back(record);
    if (record.acl().removed()) continue;
    auto* mark = out_.records.emplace_back().mutable_link_acl();
    mark->set_link(link_.name);
    *mark->mutable_acl() = record.acl();
  }
}

Verdict<const meta::Link*> find_synced_link(const proto::SyncLinkRequest& request,
                                            const meta::Image& image) {
  const auto good = check_link_request(request.broker_id(), request.broker_epoch(),
                                       request.ByteSizeLong(), image);
  if (!good) return std::unexpected(good.error());
  if (request.topics_size() > kSyncedItemsMax || request.acls_size() > kSyncedItemsMax) {
    return refuse(ErrorCode::kInvalidRequest, "One request may have at most " +
                                                  std::to_string(kSyncedItemsMax) +
                                                  " topics, and as many ACLs.");
  }
  auto link = find_link(request.link(), image);
  if (!link) return link;
  if ((*link)->paused && request.topics_size() + request.acls_size() > 0)
    return refuse(ErrorCode::kPolicyViolation, "The link is paused.");
  const std::string& id = request.source_cluster_id();
  if (auto other = check_source_cluster_id(id, image); !other) {
    return std::unexpected(other.error());
  }
  if (const std::string& known = (*link)->source_cluster_id; !known.empty() && known != id) {
    return refuse(ErrorCode::kInconsistentClusterId,
                  "The link mirrors the cluster " + known +
                      ", but its source address now leads to the cluster " + id + ".");
  }
  return link;
}

}  // namespace

Decision<proto::SyncLinkReply> sync_link(const proto::SyncLinkRequest& request,
                                         const meta::Image& image, const Settings& settings,
                                         LinkReports& reports, base::Random& random,
                                         base::WallMs now) {
  Decision<proto::SyncLinkReply> out;
  const auto link = find_synced_link(request, image);
  if (!link) {
    set_error(out.reply.mutable_error(), link.error());
    return out;
  }
  MirrorUpdates updates(request, **link, image, settings, random, now, out);
  updates.add_topics();
  updates.add_acls();
  const meta::Link after = link_after_sync(**link, request, updates.adds_partitions(), image);
  if (after != **link)
    *out.records.emplace(out.records.begin())->mutable_link() = meta::record_of(after);
  for (const base::Uuid id : updates.new_mirrors()) reports.forget_topic(id);
  if (!updates.new_mirrors().empty() && !MUTANT("link-keeps-producer-ids")) {
    const std::uint64_t entropy = request.entropy() ^ random.next() ^ image.cluster_id().low;
    if (auto moved = move_producer_ids(entropy, image)) out.records.push_back(std::move(*moved));
  }
  return out;
}

}  // namespace controller::cluster
