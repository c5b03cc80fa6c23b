// This part of Control describes and alters cluster links.
#include <algorithm>
#include <array>
#include <utility>

#include "common/base/level.h"
#include "common/meta/link.h"
#include "operator/node/control_calls.h"
#include "proto/link_methods.h"

namespace kube {
namespace {

// One response has the topics of all links, so it is not fetched for each of many Topics.
constexpr base::Duration kLinksTtl = std::chrono::seconds(5);

LinkSettings link_settings_of(const proto::LinkRecord& record) {
  const auto texts = [](const auto& all) {
    return std::vector<std::string>(all.begin(), all.end());
  };
  return {.source = texts(record.source()),
          .credentials = record.credentials(),
          .topics = texts(record.topics()),
          .excluded_topics = texts(record.excluded_topics()),
          .groups = texts(record.groups()),
          .excluded_groups = texts(record.excluded_groups()),
          .acls = record.acls(),
          .forward_writes = record.forward_writes(),
          .bytes_per_second = record.bytes_per_second(),
          .paused = record.paused(),
          .reverse = record.reverse(),
          .tier_mirrors = record.tier_mirrors()};
}

void put_link_settings(const LinkSettings& settings, proto::LinkRecord& out) {
  out.mutable_source()->Add(settings.source.begin(), settings.source.end());
  out.set_credentials(settings.credentials);
  out.mutable_topics()->Add(settings.topics.begin(), settings.topics.end());
  out.mutable_excluded_topics()->Add(settings.excluded_topics.begin(),
                                     settings.excluded_topics.end());
  out.mutable_groups()->Add(settings.groups.begin(), settings.groups.end());
  out.mutable_excluded_groups()->Add(settings.excluded_groups.begin(),
                                     settings.excluded_groups.end());
  out.set_acls(settings.acls);
  out.set_forward_writes(settings.forward_writes);
  out.set_bytes_per_second(settings.bytes_per_second);
  out.set_paused(settings.paused);
  out.set_reverse(settings.reverse);
  out.set_tier_mirrors(settings.tier_mirrors);
}

// The names are in the order of MirrorPartitionStatus.Problem.
const char* link_problem_name(int problem) {
  static constexpr std::array kNames = {"None",         "Unavailable", "Denied", "Deleted",
                                        "Recreated",    "Truncated",   "Gap",    "MissedTombstones",
                                        "InvalidBatch", "Storage"};
  const auto index = static_cast<std::size_t>(problem);
  return index < kNames.size() ? kNames.at(index) : "Unknown";
}

void add_mirror(const proto::DescribeLinksReply::Topic& from, LinkSeen& link) {
  using Partition = proto::MirrorPartitionStatus;
  const meta::Mirror mirror = meta::mirror_of(from.mirror());
  MirrorSeen& out = link.topics[from.name()];
  out = {.is_promoted = mirror.is_promoted(),
         .is_resyncing = mirror.state == meta::MirrorState::kResyncing,
         .lag_records = from.lag_records(),
         .lag_ms = from.lag_ms(),
         .partitions_with_problems = from.partitions_with_problems(),
         .partitions_unknown = from.partitions_unknown()};
  if (out.is_promoted) return;
  for (const Partition& each : from.partitions()) {
    if (each.problem() == Partition::NONE) continue;
    if (each.problem() == Partition::TRUNCATED || each.problem() == Partition::GAP ||
        each.problem() == Partition::MISSED_TOMBSTONES)
      out.needs_resync = true;
    link.problems.push_back({.topic = from.name(),
                             .partition = each.partition(),
                             .problem = link_problem_name(each.problem()),
                             .message = each.message(),
                             .is_lasting = each.problem() != Partition::UNAVAILABLE});
  }
}

LinkSeen link_seen(const proto::DescribeLinksReply::Link& from) {
  const proto::LinkSyncStatus& sync = from.sync();
  LinkSeen out{.settings = link_settings_of(from.link()),
               .source_cluster_id = from.link().source_cluster_id(),
               .groups = sync.group_count(),
               .groups_behind = sync.groups_behind()};
  for (const auto& each : from.topics()) add_mirror(each, out);
  // The status shows only the first problems.
  std::ranges::partition(out.problems, &PartitionProblemSeen::is_lasting);
  for (const auto& each : sync.skipped())
    out.skipped.push_back({.kind = each.kind(), .name = each.name(), .reason = each.reason()});
  for (const auto& each : from.errors())
    out.errors.push_back("Broker " + std::to_string(each.broker_id()) + ": " + each.error());
  if (!sync.error().empty()) out.errors.push_back(sync.error());
  if (from.has_sync() && sync.topics_age_ms() >= 0) out.topics_age_ms = sync.topics_age_ms();
  return out;
}

proto::AlterMirrorsRequest mirrors_request(const AlterMirrors& order) {
  using Request = proto::AlterMirrorsRequest;
  Request out;
  out.set_link(order.link);
  if (order.action == LinkAction::kFailover) out.set_action(Request::FAILOVER);
  if (order.action == LinkAction::kResync) out.set_action(Request::RESYNC);
  out.mutable_topics()->Add(order.topics.begin(), order.topics.end());
  out.set_waited_ms(order.waited_ms);
  return out;
}

}  // namespace

io::Task<Control::DescribedLinks> Control::links(bool may_be_old) {
  if (may_be_old && links_ && executor_.now() - links_at_ < kLinksTtl) co_return links_;
  // This also brings the feature version up to date.
  if (const auto known = co_await brokers(); !known) co_return std::unexpected(known.error());
  // The controllers of earlier releases do not have the method.
  if (feature_version_ < base::kLinkLevel) co_return std::make_shared<const LinksSeen>();
  co_return co_await io::Callback<DescribedLinks>(
      [&](auto resume) { link_describes_.add({}, std::move(resume)); });
}

// Every caller that waits keeps this Control alive.
void Control::send_link_describes(Waiting<std::monostate, DescribedLinks> waiting) {
  ask<proto::DescribeLinksReply>(proto::methods::kDescribeLinks, std::string(),
                                 [this, waiting = std::move(waiting)](auto reply) mutable {
                                   if (!reply) return fail_all(waiting, reply.error());
                                   auto all = std::make_shared<LinksSeen>();
                                   for (const auto& each : reply->links())
                                     (*all)[each.link().name()] = link_seen(each);
                                   links_ = all;
                                   links_at_ = executor_.now();
                                   for (auto& each : waiting) each.answer(DescribedLinks(all));
                                 });
}

io::Task<std::expected<std::vector<MirrorStepSeen>, std::string>> Control::try_mirrors(
    AlterMirrors order) {
  using Reply = proto::AlterMirrorsReply;
  proto::AlterMirrorsRequest request = mirrors_request(order);
  request.set_validate_only(true);
  const auto reply = co_await ask<Reply>(proto::methods::kAlterMirrors, request, kOrderTimeout);
  if (!reply) co_return std::unexpected(reply.error());
  if (auto good = verdict(reply->error()); !good) co_return std::unexpected(good.error());
  std::vector<MirrorStepSeen> out;
  for (const Reply::Topic& each : reply->topics()) {
    MirrorStepSeen step{.topic = each.name(), .reason = each.reason()};
    if (each.outcome() == Reply::DONE) step.outcome = MirrorStepSeen::Outcome::kPossible;
    if (each.outcome() == Reply::REFUSED) step.outcome = MirrorStepSeen::Outcome::kRefused;
    out.push_back(std::move(step));
  }
  co_return out;
}

io::Task<ControlResult> Control::carry_out(AlterMirrors order) {
  const auto reply = co_await ask<proto::AlterMirrorsReply>(proto::methods::kAlterMirrors,
                                                            mirrors_request(order), kOrderTimeout);
  co_return reply ? verdict(reply->error()) : std::unexpected(reply.error());
}

io::Task<ControlResult> Control::carry_out(AlterLink order) {
  using Request = proto::AlterLinkRequest;
  Request request;
  if (order.kind == AlterLink::Kind::kUpdate) request.set_action(Request::UPDATE);
  if (order.kind == AlterLink::Kind::kDelete) request.set_action(Request::DELETE);
  request.mutable_link()->set_name(order.link);
  put_link_settings(order.settings, *request.mutable_link());
  const auto reply =
      co_await ask<proto::AlterLinkReply>(proto::methods::kAlterLink, request, kOrderTimeout);
  if (!reply) co_return std::unexpected(reply.error());
  co_return verdict(reply->error(),
                    {wire::ErrorCode::kDuplicateResource, wire::ErrorCode::kResourceNotFound});
}

}  // namespace kube
