#include "cli/command/cluster/cluster_health.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/client/admin.h"
#include "cli/command/missing_permission.h"
#include "cli/text/table.h"
#include "cli/text/wrap.h"
#include "proto/methods.h"

namespace cli {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kPatience{5000};  // whoever asks for health wants to know soon
constexpr std::int64_t kSilentMs = 2000;
constexpr std::size_t kNamedMax = 8;
constexpr std::size_t kWidth = 96;

struct Finding {
  std::string kind;  // a word for programs
  bool bad = true;   // otherwise only worth knowing
  std::string message;
  std::int32_t count = 1;
  std::optional<std::int32_t> broker;
  std::vector<std::string> partitions;  // the first ones
  std::string command;                  // to paste; empty: by its kind
};

struct Health {
  bool healthy = true;
  std::optional<std::int32_t> brokers;  // nothing: nobody knows
  std::optional<std::int32_t> brokers_live;
  std::optional<std::int32_t> controllers;
  std::optional<std::int32_t> controllers_live;
  std::optional<std::int64_t> partitions;
  std::vector<Finding> findings;  // worst first

  void add(Finding finding) {
    if (finding.bad) healthy = false;
    findings.push_back(std::move(finding));
  }
};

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
    default:
      return "other";
  }
}

bool is_bad(proto::FindingKind kind) {
  return kind != proto::FINDING_KIND_BROKER_DRAINING && kind != proto::FINDING_KIND_REASSIGNING &&
         kind != proto::FINDING_KIND_LEADER_NOT_PREFERRED &&
         kind != proto::FINDING_KIND_STRAY_REPLICAS;
}

// None of them loses records.
std::string command_for(const Finding& finding) {
  if (finding.kind == "stray-replicas") return "";  // the broker deletes them by itself
  const std::map<std::string_view, const char*> by_kind{
      {"offline", "partition list --offline"},
      {"under-min-isr", "partition list --under-replicated"},
      {"under-replicated", "partition list --under-replicated"},
      {"replica-diverged", "partition list --under-replicated"},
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

void take(const proto::ClusterHealthReply& reply, Health& health) {
  health.brokers = reply.brokers();
  health.brokers_live = reply.brokers_live();
  health.partitions = reply.partitions();
  auto all = reply.findings();
  all.MergeFrom(reply.notices());
  for (const auto& told : all) {
    Finding finding{.kind = kind_of(told.kind()),
                    .bad = is_bad(told.kind()),
                    .message = told.message(),
                    .count = told.count()};
    if (told.broker_id() >= 0) finding.broker = told.broker_id();
    for (const auto& partition : told.partitions()) {
      finding.partitions.push_back(fmt::format("{}-{}", partition.topic(), partition.partition()));
    }
    health.add(std::move(finding));
  }
  if (!reply.healthy()) health.healthy = false;
}

void take(const proto::DescribeQuorumReply& quorum, Health& health) {
  for (const auto& each : quorum.observers()) {
    if (each.host().empty() || (each.last_contact_ms() >= 0 && each.last_contact_ms() <= kSilentMs))
      continue;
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
    const bool silent = voter.last_contact_ms() < 0 || voter.last_contact_ms() > kSilentMs;
    if (leads || !silent) {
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

// No controller answers: what a broker still knows.
void take_metadata(Context& context, const ClientError& error, Health& health) {
  // Without a leader, the error has the state of each controller.
  const std::size_t states = error.what.find(kNoControllerLeads);
  const std::string why = states == std::string::npos
                              ? "The controllers do not answer: " + error.what
                              : "N" + error.what.substr(states + 1);
  health.add({.kind = "no-controller",
              .message = why +
                         ". Topics cannot be changed and partition leaders cannot be elected until "
                         "a majority of the controllers is running. Start those that are down."});
  const auto metadata = context.cluster().metadata(std::nullopt);
  Finding offline{.kind = "offline", .count = 0};
  Finding under{.kind = "under-replicated", .count = 0};
  health.partitions = 0;
  for (const auto& topic : metadata.topics) {
    for (const auto& partition : topic.partitions) {
      ++*health.partitions;
      const bool lost = partition.leader_id < 0;
      if (!lost && partition.isr_nodes.size() >= partition.replica_nodes.size()) continue;
      Finding& finding = lost ? offline : under;
      ++finding.count;
      finding.partitions.push_back(
          fmt::format("{}-{}", topic.name.value_or("?"), partition.partition_index));
    }
  }
  offline.message = fmt::format("{} had no leader when the broker last heard from a controller.",
                                counted(offline.count, "partition"));
  under.message =
      fmt::format("{} had replicas out of sync when the broker last heard from a controller.",
                  counted(under.count, "partition"));
  for (Finding* each : {&offline, &under}) {
    if (each->count > 0) health.add(std::move(*each));
  }
}

Health examine(Context& context) {
  Health health;
  Admin& admin = context.admin();
  auto told = admin.try_call<proto::ClusterHealthReply>(
      proto::methods::kClusterHealth, proto::ClusterHealthRequest(), "cluster", kPatience);
  if (!told) {
    name_missing_permission(told.error(), "checking the cluster's health", "Describe");
    // Nobody answers, or this user may not ask: that says nothing about the cluster's health.
    if (told.error().code == wire::ErrorCode::kNone || !told.error().retriable) {
      throw Failure(told.error().what, told.error().hint);
    }
    take_metadata(context, told.error(), health);
    return health;
  }
  take(*told, health);
  auto quorum = admin.try_call<proto::DescribeQuorumReply>(
      proto::methods::kDescribeQuorum, proto::DescribeQuorumRequest(), "quorum", kPatience);
  if (quorum) take(*quorum, health);
  return health;
}

std::string of_total(std::optional<std::int32_t> live, std::optional<std::int32_t> all,
                     std::string_view noun) {
  if (!all || !live) return fmt::format("{}s unknown", noun);
  if (*live == *all) return counted(*all, noun);
  return fmt::format("{} of {}", *live, counted(*all, noun));
}

std::string named(const Finding& finding) {
  std::vector<std::string> names = finding.partitions;
  const auto shown = std::min(names.size(), kNamedMax);
  names.resize(shown);
  std::string text = joined(names);
  const auto more = static_cast<std::size_t>(finding.count) - shown;
  if (shown > 0 && more > 0) text += fmt::format(" and {} more", more);
  return text;
}

// The kinds are fixed for programs. Those that are not the usual term are shown with it.
std::string heading_of(const Finding& finding) {
  if (finding.kind == "broker-away") return "broker-away (down or fenced)";
  if (finding.kind == "controller-away") return "controller-away (down)";
  return finding.kind == "moving" ? "moving (reassignment in progress)" : finding.kind;
}

std::string health_text(const Health& health, bool color, const std::string& where) {
  std::string text =
      fmt::format("{}: {}, {}, {}\n", bold(health.healthy ? "healthy" : "NOT healthy", color),
                  of_total(health.brokers_live, health.brokers, "broker"),
                  of_total(health.controllers_live, health.controllers, "controller"),
                  health.partitions ? counted(*health.partitions, "partition")
                                    : std::string("partitions unknown"));
  for (const Finding& finding : health.findings) {
    text += fmt::format("\n{}\n", bold(heading_of(finding), color && finding.bad));
    text += wrap(escape_control(finding.message), kWidth, "  ");
    if (!finding.partitions.empty()) text += wrap(escape_control(named(finding)), kWidth, "  ");
    if (const std::string command = command_for(finding); !command.empty())
      text += "    " + command + where + "\n";
  }
  return text;
}

Json health_json(const Health& health) {
  const auto maybe = [](const auto& value) { return value ? Json(*value) : Json(nullptr); };
  Json findings = Json::array();
  for (const Finding& finding : health.findings) {
    findings.push_back({{"kind", finding.kind},
                        {"bad", finding.bad},
                        {"count", finding.count},
                        {"broker", maybe(finding.broker)},
                        {"message", finding.message},
                        {"command", command_for(finding)},
                        {"partitions", finding.partitions}});
  }
  return {{"healthy", health.healthy},
          {"brokers", maybe(health.brokers)},
          {"brokers_live", maybe(health.brokers_live)},
          {"controllers", maybe(health.controllers)},
          {"controllers_live", maybe(health.controllers_live)},
          {"partitions", maybe(health.partitions)},
          {"findings", std::move(findings)}};
}

}  // namespace

void show_health(const HealthOptions& options, Context& context) {
  show(context, options.watch, [&context] {
    const Health health = examine(context);
    context.end_with(static_cast<int>(health.healthy ? Exit::kOk : Exit::kFailure));
    return View{.text = health_text(health, context.color(), context.connection_words()),
                .json = health_json(health)};
  });
}

}  // namespace cli
