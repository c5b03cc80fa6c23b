#include "common/admin/health.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "common/admin/partitions.h"
#include "common/text/quantity.h"
#include "proto/controller.pb.h"

namespace admin {
namespace {

std::string kind_of(proto::FindingKind kind) {
  switch (kind) {
    case proto::FINDING_KIND_OFFLINE:
      return "offline";
    case proto::FINDING_KIND_UNDER_MIN_ISR:
      return "under-min-isr";
    case proto::FINDING_KIND_UNDER_REPLICATED:
      return "under-replicated";
    case proto::FINDING_KIND_BROKER_FENCED:
      return "broker-away";
    case proto::FINDING_KIND_BROKER_DRAINING:
      return "broker-draining";
    case proto::FINDING_KIND_REASSIGNING:
      return "moving";
    case proto::FINDING_KIND_LEADER_NOT_PREFERRED:
      return "leader-not-preferred";
    case proto::FINDING_KIND_DIRECTORY_FAILED:
      return "directory-failed";
    case proto::FINDING_KIND_DIRECTORY_FULL:
      return "directory-full";
    case proto::FINDING_KIND_RELOCATING:
      return "coordinators-moving";
    case proto::FINDING_KIND_COORDINATOR_FAILED:
      return "coordinator-failed";
    case proto::FINDING_KIND_REPLICA_DIVERGED:
      return "replica-diverged";
    case proto::FINDING_KIND_STRAY_REPLICAS:
      return "stray-replicas";
    case proto::FINDING_KIND_RECORDS_LOST:
      return "records-lost";
    case proto::FINDING_KIND_MIRROR_STOPPED:
      return "mirror-stopped";
    case proto::FINDING_KIND_LINK_PAUSED:
      return "link-paused";
    case proto::FINDING_KIND_LINK_UNAVAILABLE:
      return "link-unavailable";
    default:
      return "other";
  }
}

bool is_bad(proto::FindingKind kind) {
  return kind != proto::FINDING_KIND_BROKER_DRAINING && kind != proto::FINDING_KIND_REASSIGNING &&
         kind != proto::FINDING_KIND_LEADER_NOT_PREFERRED;
}

bool is_silent(const proto::DescribeQuorumReply::Member& member) {
  return member.last_contact_ms() < 0 || member.last_contact_ms() > kControllerSilenceMaxMs;
}

}  // namespace

void Health::add(Finding finding) {
  if (finding.bad) healthy = false;
  findings.push_back(std::move(finding));
}

std::string command_for(const Finding& finding) {
  if (finding.kind == "stray-replicas") return "";  // The broker deletes them by itself.
  if (finding.kind == "other" && !finding.bad) return "";
  // The causes of these are in the bucket, or in the brokers' settings for it.
  if (finding.kind == "bucket-not-owned" || finding.kind == "backup-failing") return "";
  const std::map<std::string_view, const char*> by_kind{
      {"offline", "partition list --offline"},
      {"under-min-isr", "partition list --under-replicated"},
      {"under-replicated", "partition list --under-replicated"},
      {"replica-diverged", "partition list --under-replicated"},
      {"records-lost", "loss list"},
      {"mirror-stopped", "link list"},
      {"link-paused", "link list"},
      {"link-unavailable", "link list"},
      {"moving", "balance status"},
      {"broker-draining", "balance status"},
      {"leader-not-preferred", "partition elect"},
      {"directory-full", "topic list --size"},
      {"directory-failed", "partition list --under-replicated"},
      {"coordinators-moving", "cluster upgrade status"},
      {"controller-away", "quorum status"},
      {"no-controller", "quorum status --watch"}};
  const auto known = by_kind.find(finding.kind);
  return "moldau " + (!finding.command.empty() ? finding.command
                      : known == by_kind.end() ? "broker list"
                                               : known->second);
}

Health health_of(const proto::ClusterHealthReply& reply) {
  Health health;
  health.brokers = reply.brokers();
  health.brokers_live = reply.brokers_live();
  health.partitions = reply.partitions();
  auto all = reply.findings();
  all.MergeFrom(reply.notices());
  for (const auto& told : all) {
    const bool is_notice = std::ssize(health.findings) >= reply.findings_size() &&
                           told.kind() != proto::FINDING_KIND_RECORDS_LOST &&
                           told.kind() != proto::FINDING_KIND_MIRROR_STOPPED;
    Finding finding{.kind = kind_of(told.kind()),
                    .bad = !is_notice && is_bad(told.kind()),
                    .message = told.message(),
                    .count = told.count()};
    if (told.broker_id() >= 0) finding.broker = told.broker_id();
    for (const auto& partition : told.partitions()) {
      finding.partitions.emplace_back(partition.topic(), partition.partition());
    }
    health.add(std::move(finding));
  }
  if (!reply.healthy()) health.healthy = false;
  return health;
}

void add_quorum(const proto::DescribeQuorumReply& quorum, Health& health) {
  for (const auto& each : quorum.observers()) {
    if (each.host().empty() || !is_silent(each)) continue;
    health.add(
        {.kind = "controller-not-joining",
         .message = fmt::format(
             "Controller {} was added, but does not answer at {}:{}. Start it there, or remove it:",
             each.id(), each.host(), each.port()),
         .command = fmt::format("quorum remove {}", each.id())});
  }
  health.controllers = quorum.voters_size();
  health.controllers_live = 0;
  for (const auto& voter : quorum.voters()) {
    const bool leads = voter.id() == quorum.leader_id();
    if (leads || !is_silent(voter)) {
      ++*health.controllers_live;
      continue;
    }
    const std::string since = voter.last_contact_ms() < 0
                                  ? "since the current leader was elected"
                                  : fmt::format("for {} s", (voter.last_contact_ms() + 500) / 1000);
    health.add(
        {.kind = "controller-away",
         .message = fmt::format(
             "Controller {} has not answered {}. Start it, or check its disk and its network. "
             "Without a majority of the controllers, the metadata cannot be changed.",
             voter.id(), since)});
  }
}

bool is_controller_failure(const client::Error& error) {
  return error.code != wire::ErrorCode::kNone && error.retriable;
}

Health health_without_controller(const client::Error& error,
                                 const wire::MetadataResponse& metadata) {
  // Without a leader, the error has the state of each controller.
  const std::size_t states = error.what.find(client::kNoControllerLeads);
  const std::string why = states == std::string::npos
                              ? "The controllers do not answer: " + error.what
                              : "N" + error.what.substr(states + 1);
  Health health;
  health.add({.kind = "no-controller",
              .message = why +
                         ". Topics cannot be changed and partition leaders cannot be elected until "
                         "a majority of the controllers is running. Start those that are down."});
  auto [offline, under, partitions] = partition_findings(metadata);
  health.partitions = partitions;
  offline.message = partition_count(offline.count) +
                    " had no leader when the broker last heard from a controller.";
  under.message = partition_count(under.count) +
                  " had replicas out of sync when the broker last heard from a controller.";
  for (Finding* each : {&offline, &under}) {
    if (each->count > 0) health.add(std::move(*each));
  }
  return health;
}

PartitionFindings partition_findings(const wire::MetadataResponse& metadata) {
  PartitionFindings found;
  for (const TopicMetadata& topic : metadata.topics) {
    for (const PartitionMetadata& partition : topic.partitions) {
      ++found.partitions;
      if (!is_offline(partition) && !is_under_replicated(partition)) continue;
      Finding& finding = is_offline(partition) ? found.offline : found.under_replicated;
      ++finding.count;
      finding.partitions.emplace_back(topic.name.value_or("?"), partition.partition_index);
    }
  }
  return found;
}

std::string partition_count(std::int64_t count) {
  return text::human_count(count) + (count == 1 ? " partition" : " partitions");
}

std::string QuorumMember::status() const {
  const std::map<std::string, std::string> terms{
      {"leads", "leader"}, {"follows", "follower"}, {"away", "down"}, {"reads", "observer"}};
  return terms.contains(state) ? terms.at(state) : state;
}

std::vector<QuorumMember> members_of(const proto::DescribeQuorumReply& quorum) {
  std::int64_t end = quorum.high_watermark();
  for (const auto& voter : quorum.voters()) {
    if (voter.id() == quorum.leader_id()) end = voter.log_end_offset();
  }
  std::vector<QuorumMember> members;
  const auto add = [&](const proto::DescribeQuorumReply::Member& told, const char* role,
                       const char* state) {
    QuorumMember& member =
        members.emplace_back(QuorumMember{.id = told.id(),
                                          .role = role,
                                          .state = state,
                                          .end_offset = told.log_end_offset(),
                                          .last_contact_ms = told.last_contact_ms(),
                                          .last_caught_up_ms = told.last_caught_up_ms()});
    if (!told.host().empty()) member.address = fmt::format("{}:{}", told.host(), told.port());
    if (member.end_offset >= 0) member.lag = std::max<std::int64_t>(0, end - member.end_offset);
  };
  for (const auto& voter : quorum.voters()) {
    const bool leads = voter.id() == quorum.leader_id();
    add(voter, "controller", leads ? "leads" : is_silent(voter) ? "away" : "follows");
  }
  for (const auto& observer : quorum.observers()) {
    // Brokers have no address in the quorum, but a controller that is about to vote has one.
    const bool joins = !observer.host().empty();
    add(observer, joins ? "controller" : "broker", joins ? "joining" : "reads");
  }
  return members;
}

}  // namespace admin
