#include "broker/link/check/preview.h"

#include <algorithm>
#include <utility>

#include "broker/link/core/limits.h"
#include "broker/link/core/link_preview.h"
#include "broker/link/sync/acl_names.h"
#include "broker/link/sync/share_offsets.h"
#include "common/admin/requests.h"
#include "common/admin/tiers.h"
#include "common/client/offsets.h"
#include "common/config/tier_config.h"
#include "common/meta/link_pattern.h"
#include "common/wire/msg/describe_groups_request.h"
#include "common/wire/msg/describe_groups_response.h"
#include "common/wire/msg/metadata_request.h"
#include "proto/link_check.pb.h"

namespace broker {
namespace {

using client::Try;

// The threads that compute share this, because the call may be cancelled meanwhile.
struct PreviewState {
  meta::Link link;
  meta::ImagePtr image;
  std::shared_ptr<const config::SecurityConfig> security;
  meta::Configs defaults;
  TopicListing listing;
  SourceMirrors mirrors;
  PreviewFacts facts;
  std::string reply;

  void plan_topics() {
    for (ListedTopic& topic : listing.topics) {
      TopicPlan plan = plan_topic(link, *image, topic, mirrors);
      // A promoted topic is not copied again, which a user who names it would want to know.
      if (plan.action == TopicPlan::Action::kIgnore && meta::follows_topic(link, topic.name)) {
        plan.action = TopicPlan::Action::kSkip;
        if (plan.reason.empty()) plan.reason = "The link has promoted this topic.";
      }
      if (plan.action != TopicPlan::Action::kIgnore)
        facts.topics.push_back({std::move(topic), std::move(plan)});
    }
  }

  std::vector<PreviewFacts::Topic*> copied_topics() {
    std::vector<PreviewFacts::Topic*> copied;
    for (PreviewFacts::Topic& topic : facts.topics) {
      if (topic.plan.action != TopicPlan::Action::kSkip) copied.push_back(&topic);
    }
    return copied;
  }

  void warn(std::string_view what, const client::Error& error) {
    facts.warnings.push_back(std::string(what) + " could not be read: " + cause_of(error) + ".");
  }

  void write_reply() {
    const LinkPreview preview = preview_of(link, *image, *security, defaults, facts);
    proto::PreviewLinkReply out;
    out.set_source_cluster_id(reply_text(listing.cluster_id));
    for (const PreviewFacts::Topic& each : facts.topics) {
      auto& topic = *out.add_topics();
      topic.set_name(reply_text(each.listed.name));
      topic.set_partitions(static_cast<std::int32_t>(each.listed.partitions.size()));
      topic.set_records(each.records);
      // A takeover that is held back stays marked, because it still needs the user's confirmation.
      const bool is_new = each.plan.action == TopicPlan::Action::kCreate ||
                          each.plan.action == TopicPlan::Action::kTakeOver;
      topic.set_skipped_because(reply_text(is_new ? preview.held_because : each.plan.reason));
      topic.set_is_reversed(each.plan.action == TopicPlan::Action::kTakeOver);
      topic.set_discarded_records(each.discarded_records);
      if (each.bytes) topic.set_bytes(*each.bytes);
      topic.set_lacks_remote_bytes(each.is_tiered_there() && !each.has_remote_bytes);
      topic.set_is_tiered_at_source(each.is_tiered_there());
      topic.set_is_tiered_here(each.is_tiered_here(link, *image));
    }
    for (const std::string& acl : preview.acls) out.add_acls(reply_text(acl));
    for (const std::string& group : preview.groups) out.add_groups(reply_text(group));
    out.set_acl_count(static_cast<std::int32_t>(preview.acl_count));
    for (const LinkPreview::Permission& each : preview.missing_permissions) {
      auto& permission = *out.add_missing_permissions();
      permission.set_operation(std::string(auth::name(each.operation)));
      permission.set_resource(std::string(auth::name(each.resource)));
      permission.set_name(reply_text(each.name));
      permission.set_needed_for(each.needed_for);
    }
    for (const std::string& warning : preview.warnings) out.add_warnings(reply_text(warning));
    reply = out.SerializeAsString();
  }
};

io::Task<void> read_topic_permissions(const CheckCall& call, PreviewState& state) {
  std::map<std::string, PreviewFacts::Topic*> asked;
  for (const std::string& pattern : call.link.topics) asked[probe_name(pattern)] = nullptr;
  for (PreviewFacts::Topic* topic : state.copied_topics()) asked[topic->listed.name] = topic;
  if (asked.empty()) co_return;
  wire::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  auto& topics = request.topics.emplace();
  for (const auto& [name, topic] : asked) topics.emplace_back().name = name;
  const auto connection =
      co_await call.source().connect(client::Target::any(), call.source().deadline());
  if (!connection) co_return state.warn("The permissions on topics", connection.error());
  const auto version =
      (*connection)->common_version(wire::MetadataRequest::kApiKey, {}).value_or(0);
  state.facts.is_before_kafka_2_8 = version < 10;
  request.include_topic_authorized_operations = version >= 8;
  // Versions before 4 cannot forbid the broker to create the topics.
  const auto response = admin::decode<wire::MetadataResponse>(co_await admin::send(
      call.source(), admin::message(client::Target::any(), std::move(request), {.min = 4}),
      call.source().deadline()));
  if (!response) co_return state.warn("The permissions on topics", response.error());
  for (const auto& each : response->topics) {
    const auto found = asked.find(each.name.value_or(""));
    if (found == asked.end()) continue;
    if (is_denied(each.error_code)) state.facts.denied_topics.insert(found->first);
    if (found->second != nullptr && each.topic_authorized_operations > 0)
      found->second->allowed = static_cast<auth::Operations>(each.topic_authorized_operations);
  }
}

io::Task<void> read_configs_to_preview(const CheckCall& call, PreviewState& state) {
  const std::vector<PreviewFacts::Topic*> topics = state.copied_topics();
  std::vector<std::string> names;
  names.reserve(topics.size());
  for (const PreviewFacts::Topic* topic : topics) names.push_back(topic->listed.name);
  auto configs = co_await read_topic_configs(call.source(), std::move(names));
  bool has_warned = false;
  for (std::size_t i = 0; i < topics.size(); ++i) {
    if (configs[i]) {
      topics[i]->configs = std::move(*configs[i]);
    } else if (is_denied(configs[i].error())) {
      topics[i]->are_configs_denied = true;
    } else if (!std::exchange(has_warned, true)) {
      state.warn("The configs of some topics", configs[i].error());
    }
  }
}

// The offsets that say how many records a link would copy and discard.
struct PreviewOffsets {
  OffsetAnswers starts;
  OffsetAnswers ends;
  OffsetAnswers
      promotions;          // These are the source's, for the topics that a reverse link takes over.
  OffsetAnswers own_ends;  // These are for the topics that exist here.

  // Returns the error that has kept it from counting the partition.
  const client::Error* count(const client::TopicPartition& name, PreviewFacts::Topic& topic) const {
    for (const OffsetAnswers* answers : {&starts, &ends, &promotions, &own_ends}) {
      const auto found = answers->find(name);
      if (found != answers->end() && !found->second) return &found->second.error();
    }
    std::int64_t kept_end = own_ends.contains(name) ? *own_ends.at(name) : 0;
    if (promotions.contains(name)) {
      add(topic.discarded_records, kept_end - *promotions.at(name));
      kept_end = std::min(kept_end, *promotions.at(name));
    }
    add(topic.records, *ends.at(name) - std::max(*starts.at(name), kept_end));
    return nullptr;
  }

  static void add(std::int64_t& sum, std::int64_t more) {
    sum += std::clamp<std::int64_t>(more, 0, INT64_MAX - sum);
  }
};

io::Task<void> count_records_to_copy(const CheckCall& call, PreviewState& state) {
  std::vector<OffsetQuestion> starts;
  std::vector<OffsetQuestion> ends;
  std::vector<OffsetQuestion> promotions;
  std::vector<OffsetQuestion> own_ends;
  for (const PreviewFacts::Topic* topic : state.copied_topics()) {
    const ListedTopic& listed = topic->listed;
    ask_each_partition(listed, client::kEarliest, starts);
    ask_each_partition(listed, client::kLatest, ends);
    if (topic->plan.action == TopicPlan::Action::kTakeOver)
      ask_each_partition(listed, state.mirrors.at(listed.name).mirror.promoted_epoch.value() - 1,
                         promotions);
    for (std::int32_t i = 0; const meta::Partition* own = state.image->partition(listed.name, i);
         ++i)
      own_ends.push_back({{listed.name, i}, {.leader = own->leader.value()}, client::kLatest});
  }
  PreviewOffsets offsets;
  std::vector<io::Task<void>> reads;
  reads.push_back(admin::store(read_offsets(call.source(), std::move(starts)), &offsets.starts));
  reads.push_back(admin::store(read_offsets(call.source(), std::move(ends)), &offsets.ends));
  reads.push_back(
      admin::store(read_epoch_ends(call.source(), std::move(promotions)), &offsets.promotions));
  reads.push_back(admin::store(read_offsets(call.local(), std::move(own_ends)), &offsets.own_ends));
  co_await admin::run_all(std::move(reads));
  const client::Error* first_error = nullptr;
  std::size_t error_count = 0;
  for (PreviewFacts::Topic* topic : state.copied_topics()) {
    for (std::int32_t i = 0; std::cmp_less(i, topic->listed.partitions.size()); ++i) {
      const client::Error* error = offsets.count({topic->listed.name, i}, *topic);
      if (error != nullptr && error_count++ == 0) first_error = error;
    }
  }
  if (first_error == nullptr) co_return;
  state.warn("The numbers of records may be too low, because the offsets of " +
                 std::to_string(error_count) + (error_count == 1 ? " partition" : " partitions"),
             *first_error);
}

// Only Moldau tells what its bucket holds. A size stays unknown unless every leader gives it.
io::Task<void> count_bytes_to_copy(const CheckCall& call, PreviewState& state) {
  admin::Leaders leaders;
  admin::PartitionSelection selection(std::in_place);
  for (const PreviewFacts::Topic* topic : state.copied_topics()) {
    for (std::int32_t index = 0; const ListedTopic::Partition& each : topic->listed.partitions) {
      (*selection)[topic->listed.name].push_back(index);
      leaders[{topic->listed.name, index++}] = each.leader;
    }
  }
  if (leaders.empty()) co_return;
  const auto disks =
      co_await admin::describe_log_dirs(call.source(), state.listing.brokers, std::move(selection));
  const admin::Tiers tiers = co_await admin::describe_tiers(call.source(), leaders);
  const auto size_on_disk = [&](const client::TopicPartition& name) -> std::optional<std::int64_t> {
    const auto found = disks.find(leaders.at(name));
    if (found == disks.end() || !found->second) return std::nullopt;
    for (const admin::Disk& disk : *found->second) {
      if (disk.replicas.contains(name)) return disk.replicas.at(name);
    }
    return std::nullopt;
  };
  for (PreviewFacts::Topic* topic : state.copied_topics()) {
    topic->bytes = 0;
    topic->has_remote_bytes = true;
    for (std::int32_t i = 0; topic->bytes && std::cmp_less(i, topic->listed.partitions.size());
         ++i) {
      const admin::PartitionTiers* tier = tiers.find({topic->listed.name, i});
      if (tier != nullptr && tier->remote_bytes && tier->uncopied_bytes) {
        PreviewOffsets::add(*topic->bytes, *tier->remote_bytes);
        PreviewOffsets::add(*topic->bytes, *tier->uncopied_bytes);
        continue;
      }
      topic->has_remote_bytes = false;
      const auto size = size_on_disk({topic->listed.name, i});
      PreviewOffsets::add(*topic->bytes, size.value_or(0));
      if (!size) topic->bytes.reset();
    }
  }
}

// These permissions are only warned of, because a link to a source without queues needs none.
io::Task<void> read_share_configs_to_preview(const CheckCall& call, PreviewState& state,
                                             std::vector<admin::ListedGroup> groups) {
  std::set<std::string> names;
  if (const auto configured = co_await list_configured_groups(call.source())) {
    names.insert(configured->begin(), configured->end());
  } else {
    state.warn("The list of unused share groups, which needs DescribeConfigs on the cluster,",
               configured.error());
  }
  for (const admin::ListedGroup& group : groups) {
    names.erase(group.name);
    if (is_share_group(group)) names.insert(group.name);
  }
  std::erase_if(names, [&](const auto& name) { return !meta::follows_group(call.link, name); });
  if (const auto read = co_await probe_share_configs(call.source(), std::move(names)); !read)
    state.warn("The configs of share groups, which need DescribeConfigs on them,", read.error());
}

// Every broker checks the permission before it says that it is not a group's coordinator.
io::Task<void> read_groups_to_preview(const CheckCall& call, PreviewState& state) {
  if (call.link.groups.empty()) co_return;
  const auto listed = co_await admin::list_all_groups(call.source());
  if (!listed) co_return state.warn("The source's groups", listed.error());
  if (!listed->errors.empty()) state.warn("Some of the source's groups", listed->errors.front());
  std::set<std::string> names;
  for (const std::string& pattern : call.link.groups) names.insert(probe_name(pattern));
  for (const admin::ListedGroup& group : listed->groups) {
    state.facts.groups.push_back(group.name);
    if (meta::follows_group(call.link, group.name)) names.insert(group.name);
  }
  co_await read_share_configs_to_preview(call, state, listed->groups);
  while (!names.empty()) {
    wire::DescribeGroupsRequest request;
    while (!names.empty() && request.groups.size() < kVerifyPageSize)
      request.groups.push_back(std::move(names.extract(names.begin()).value()));
    const auto response = admin::decode<wire::DescribeGroupsResponse>(co_await admin::send(
        call.source(), admin::message(client::Target::any(), std::move(request)),
        call.source().deadline()));
    if (!response) co_return state.warn("The permissions on groups", response.error());
    for (const auto& group : response->groups) {
      if (is_denied(group.error_code)) state.facts.denied_groups.insert(group.group_id);
    }
  }
}

io::Task<void> read_acls_to_preview(const CheckCall& call, PreviewState& state) {
  if (!call.link.acls) co_return;
  auto acls = co_await read_acls(call.source());
  if (acls) {
    if (!*acls) co_return;
    SourceAcls source{.acls = std::move(**acls)};
    const auto read =
        co_await read_acl_names(call.source(), call.local(), call.link, state.image, &source);
    state.facts.are_acls_unreadable = !read;
    if (!read)
      co_return state.warn("The groups and transactional IDs that the ACLs cover", read.error());
    state.facts.acls = std::move(source);
  } else if (is_denied(acls.error())) {
    state.facts.are_acls_denied = true;
  } else {
    state.facts.are_acls_unreadable = true;
    state.warn("The source's ACLs", acls.error());
  }
}

// Returns the reply, or an empty text if the call is cancelled.
io::Task<std::string> plan_and_read(CheckCall& call, std::shared_ptr<PreviewState> state) {
  if (!co_await compute_aside(call, [state] { state->plan_topics(); })) co_return "";
  std::vector<io::Task<void>> reads;
  for (const auto read : {read_topic_permissions, read_configs_to_preview, count_records_to_copy,
                          count_bytes_to_copy, read_groups_to_preview, read_acls_to_preview}) {
    reads.push_back(read(call, *state));
  }
  co_await admin::run_all(std::move(reads));
  if (!co_await compute_aside(call, [state] { state->write_reply(); })) co_return "";
  co_return std::move(state->reply);
}

std::string unreadable_source(const client::Error& error) {
  return failed_check(wire::ErrorCode::kInvalidRequest,
                      "The source cannot be read: " + cause_of(error) + ".");
}

}  // namespace

io::Task<std::string> preview_link(CheckCall call) {
  if (call.link.tier_mirrors && !call.node.config.tier->has_bucket())
    co_return failed_check(
        wire::ErrorCode::kInvalidConfig,
        "The mirrors cannot be tiered, because the brokers have no bucket. Set moldau.s3.bucket.");
  auto listing = co_await read_topics(call.source());
  if (!listing) co_return unreadable_source(listing.error());
  auto mirrors = co_await read_source_mirrors(call.source());
  if (!mirrors && !is_denied(mirrors.error())) co_return unreadable_source(mirrors.error());
  const auto image = call.node.image();
  const auto state =
      std::make_shared<PreviewState>(call.link, image, call.node.config.security,
                                     topic_defaults(call.node.config, *image), std::move(*listing));
  state->facts.are_mirrors_denied = !mirrors;
  if (mirrors) state->mirrors = std::move(*mirrors);
  if (const auto wrong =
          why_wrong_source(call.link, state->listing.cluster_id, call.node.cluster_id))
    state->facts.warnings.push_back(*wrong + " The link would copy nothing.");
  if (call.clients->security()->may_go_anywhere) {
    state->facts.warnings.emplace_back(
        "The credentials have no bootstrap.servers, so whoever may delete and create links can "
        "send them to any server.");
  }
  co_return co_await plan_and_read(call, state);
}

}  // namespace broker
