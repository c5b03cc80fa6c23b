#include "cli/command/links/link_calls.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "cli/client/admin.h"
#include "cli/client/interrupt.h"
#include "cli/command/missing_permission.h"
#include "cli/text/aliases.h"
#include "common/base/level.h"
#include "common/meta/tier/loss.h"
#include "common/wire/msg/metadata_request.h"
#include "proto/link_methods.h"
#include "proto/loss_methods.h"

namespace cli {
namespace {

// Both are 0 for Apache Kafka, and for Moldau's first release.
struct ClusterLevels {
  std::int16_t finalized = 0;
  std::int16_t supported = 0;
};

ClusterLevels cluster_levels(Cluster& cluster) {
  return cluster.retry(cluster.deadline(), [&](Deadline until) -> Try<ClusterLevels> {
    const auto connection = cluster.connect(Target::any(), until);
    if (!connection) return std::unexpected(connection.error());
    ClusterLevels levels;
    for (const auto& each : (*connection)->capabilities().supported_features) {
      if (each.name == base::kLevelFeature) levels.supported = each.max_version;
    }
    for (const auto& each : (*connection)->capabilities().finalized_features) {
      if (each.name == base::kLevelFeature) levels.finalized = each.max_version_level;
    }
    return levels;
  });
}

// Returns false only if the broker answers, and has not applied a promotion yet.
bool broker_knows_epochs(Cluster& cluster, std::int32_t broker,
                         const std::map<std::string, std::int32_t>& epochs, Deadline until) {
  wire::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  auto& topics = request.topics.emplace();
  for (const auto& [name, epoch] : epochs) topics.emplace_back().name = name;
  const auto connection = cluster.connect(Target::broker_id(broker), until);
  if (!connection) return true;
  const auto reply = Cluster::exchange<wire::MetadataResponse>(**connection, request, until);
  return !reply || std::ranges::all_of(reply->body.topics, [&](const auto& topic) {
    const auto epoch = epochs.find(topic.name.value_or(""));
    return epoch == epochs.end() || topic.partitions.empty() ||
           topic.partitions.front().leader_epoch >= epoch->second;
  });
}

}  // namespace

LinkCalls::LinkCalls(Context& context, std::string name)
    : context_(context), name_(std::move(name)) {
  const ClusterLevels levels = cluster_levels(context.cluster());
  if (levels.supported == 0) {
    throw Failure("the brokers do not support cluster links",
                  "a link runs on the Moldau cluster that receives the data. Pass that cluster as "
                  "--brokers, and Apache Kafka only as --source");
  }
  if (levels.supported < base::kLinkLevel) {
    throw Failure(fmt::format("cluster links need feature version {}, and the brokers' release "
                              "supports only version {}",
                              base::kLinkLevel, levels.supported),
                  "upgrade the cluster, and then run `moldau cluster upgrade finalize`");
  }
}

template <class Reply, class Request>
Reply LinkCalls::call(const char* method, const Request& request, const char* operation) {
  Cluster& cluster = context_.cluster();
  return cluster.retry(cluster.deadline(), [&](Deadline until) {
    Try<Reply> reply = context_.admin().try_call<Reply>(
        method, request, name_.empty() ? "links" : "link " + name_, until.left());
    if (reply) return reply;
    ClientError& error = reply.error();
    name_missing_permission(error, "this command", operation);
    if (error.code == wire::ErrorCode::kResourceNotFound) {
      error.hint = "`moldau link list` shows the links";
    } else if (error.code == wire::ErrorCode::kDuplicateResource) {
      error.hint = command("update") + " changes its settings";
    } else if (error.code == wire::ErrorCode::kInvalidConfig) {
      error.hint = command("status") + " shows the link's topics and errors";
    } else if (error.code == wire::ErrorCode::kUnsupportedVersion) {
      error.hint = "`moldau cluster upgrade status` shows the feature version and the next step";
    }
    return reply;
  });
}

proto::DescribeLinksReply LinkCalls::list() {
  return call<proto::DescribeLinksReply>(proto::methods::kDescribeLinks,
                                         proto::DescribeLinksRequest(), "Describe");
}

admin::LinkDescription LinkCalls::describe(bool all_partitions) {
  proto::DescribeLinksRequest request;
  request.set_name(name_);
  request.set_all_partitions(all_partitions);
  auto reply = call<proto::DescribeLinksReply>(proto::methods::kDescribeLinks, request, "Describe");
  for (admin::LinkDescription& link : *reply.mutable_links()) {
    if (link.link().name() == name_) return std::move(link);
  }
  throw Failure(fmt::format("link {} does not exist", name_), "`moldau link list` shows the links");
}

void LinkCalls::alter(proto::AlterLinkRequest::Action action, const proto::LinkRecord& link,
                      bool validate_only) {
  proto::AlterLinkRequest request;
  request.set_action(action);
  *request.mutable_link() = link;
  request.set_validate_only(validate_only);
  call<proto::AlterLinkReply>(proto::methods::kAlterLink, request, "Alter");
}

proto::AlterMirrorsReply LinkCalls::alter_mirrors(proto::AlterMirrorsRequest request) {
  request.set_link(name_);
  return call<proto::AlterMirrorsReply>(proto::methods::kAlterMirrors, request, "Alter");
}

proto::PreviewLinkReply LinkCalls::preview(const proto::LinkRecord& link) {
  proto::PreviewLinkRequest request;
  *request.mutable_link() = link;
  auto reply = context_.admin().try_call<proto::PreviewLinkReply>(
      proto::methods::kPreviewLink, request, "link " + name_, context_.cluster().deadline().left());
  if (reply) return std::move(*reply);
  throw Failure(reply.error().what,
                "check --source and --credentials, which the brokers use to reach the source. If "
                "the source is only down for now, add --no-check");
}

proto::VerifyLinkReply LinkCalls::verify(proto::VerifyLinkRequest request) {
  request.set_link(name_);
  return call<proto::VerifyLinkReply>(proto::methods::kVerifyLink, request, "Alter");
}

void LinkCalls::await_epochs(const std::map<std::string, std::int32_t>& epochs) {
  Cluster& cluster = context_.cluster();
  const Deadline until = Deadline::in(std::chrono::seconds(5));
  for (const auto& broker : cluster.metadata(std::vector<std::string>()).brokers) {
    while (!until.passed() && !interrupted() &&
           !broker_knows_epochs(cluster, broker.node_id, epochs,
                                until.within(std::chrono::seconds(2)))) {
      pause_for(std::chrono::milliseconds(20));
    }
  }
}

void LinkCalls::warn_of_unverified(const admin::LinkDescription& link) {
  if (has_warned_of_unverified_ || cluster_levels(context_.cluster()).finalized < base::kLossLevel)
    return;
  const auto reply = context_.admin().try_call<proto::ListLossesReply>(
      proto::methods::kListLosses, proto::ListLossesRequest(), "losses", std::chrono::seconds(2));
  if (!reply) return;
  has_warned_of_unverified_ = std::ranges::any_of(reply->losses(), [&](const auto& record) {
    const meta::Loss loss = meta::loss_of(record);
    return loss.kind == meta::LossKind::kUnverified && !loss.is_acknowledged &&
           std::ranges::any_of(link.topics(),
                               [&](const auto& each) { return each.name() == loss.topic; });
  });
  if (!has_warned_of_unverified_) return;
  context_.remark(
      "warning: some partitions could not be compared with the source, and may have other "
      "records if its disks were restored; `moldau loss list` names them");
}

std::string LinkCalls::command(const std::string& verb, const std::string& options) const {
  return fmt::format("`moldau link {} {}{}{}`", verb, shell_word(name_), options,
                     context_.connection_words());
}

std::map<std::string, MirrorFacts> find_mirrors(Context& context) {
  constexpr std::chrono::milliseconds kMirrorLookupTimeout{2000};
  std::map<std::string, MirrorFacts> mirrors;
  if (cluster_levels(context.cluster()).finalized < base::kLinkLevel) return mirrors;
  const auto reply = context.admin().try_call<proto::DescribeLinksReply>(
      proto::methods::kDescribeLinks, proto::DescribeLinksRequest(), "links", kMirrorLookupTimeout);
  if (!reply) return mirrors;
  for (const admin::LinkDescription& link : reply->links()) {
    for (const admin::MirrorTopic& topic : link.topics()) {
      if (!admin::is_promoted(topic))
        mirrors[topic.name()] = {link.link().name(), admin::state_of(topic)};
    }
  }
  return mirrors;
}

std::vector<std::string> link_names(Context& context) {
  const proto::DescribeLinksReply reply = LinkCalls(context, "").list();
  std::vector<std::string> names;
  names.reserve(static_cast<std::size_t>(reply.links_size()));
  for (const admin::LinkDescription& link : reply.links()) names.push_back(link.link().name());
  return names;
}

}  // namespace cli
