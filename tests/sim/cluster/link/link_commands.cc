#include "tests/sim/cluster/link/link_commands.h"

#include <chrono>
#include <utility>

#include "proto/link_methods.h"

namespace sim {

LinkCommands::LinkCommands(const Site& source, Site& target, meta::Link link)
    : target_(target), link_(std::move(link)) {
  for (const std::string& host : source.cluster.broker_hosts()) {
    link_.source.push_back(host + ":" + std::to_string(kNodePort));
  }
}

void LinkCommands::alter_link(int action) {
  proto::AlterLinkRequest request;
  request.set_action(static_cast<proto::AlterLinkRequest::Action>(action));
  *request.mutable_link() = meta::record_of(link_);
  const auto reply = target_.call<proto::AlterLinkReply>(proto::methods::kAlterLink, request);
  target_.world.trace("alter link " + link_.name, reply ? reply->error().message() : "no answer");
}

bool LinkCommands::create() {
  alter_link(proto::AlterLinkRequest::CREATE);
  return target_.image().link(link_.name) != nullptr;
}

bool LinkCommands::set_paused(bool is_paused) {
  link_.paused = is_paused;
  // As with the command line, the update then does not turn `reverse` on again.
  link_.source_cluster_id = target_.image().link(link_.name)->source_cluster_id;
  const auto is_done = [this] { return target_.image().link(link_.name)->paused == link_.paused; };
  if (!is_done()) alter_link(proto::AlterLinkRequest::UPDATE);
  return is_done();
}

bool LinkCommands::select(std::vector<std::string> topics) {
  link_.topics = std::move(topics);
  alter_link(proto::AlterLinkRequest::UPDATE);
  return target_.image().link(link_.name)->topics == link_.topics;
}

bool LinkCommands::remove() {
  alter_link(proto::AlterLinkRequest::DELETE);
  return target_.image().link(link_.name) == nullptr;
}

std::optional<proto::DescribeLinksReply::Link> LinkCommands::describe(bool all_partitions) {
  proto::DescribeLinksRequest request;
  request.set_name(link_.name);
  request.set_all_partitions(all_partitions);
  const auto reply =
      target_.call<proto::DescribeLinksReply>(proto::methods::kDescribeLinks, request);
  if (!reply || reply->links_size() != 1) return std::nullopt;
  return reply->links(0);
}

std::string LinkCommands::alter_mirrors(int action, base::Duration waited,
                                        const std::vector<std::string>& topics,
                                        bool validate_only) {
  proto::AlterMirrorsRequest request;
  request.set_validate_only(validate_only);
  request.set_abort_transactions(aborts_transactions);
  request.set_link(link_.name);
  request.set_action(static_cast<proto::AlterMirrorsRequest::Action>(action));
  request.set_waited_ms(waited / std::chrono::milliseconds(1));
  for (const std::string& topic : topics) request.add_topics(topic);
  const auto reply = target_.call<proto::AlterMirrorsReply>(proto::methods::kAlterMirrors, request);
  std::string undone = reply ? reply->error().message() : "the controllers do not answer";
  for (int index = 0; reply && index < reply->topics_size(); ++index) {
    const auto& topic = reply->topics(index);
    if (topic.outcome() == proto::AlterMirrorsReply::DONE) continue;
    undone = topic.name() + ": " + topic.reason();
  }
  if (reply && reply->error().code() != 0) undone.insert(0, "error: ");
  target_.world.trace(proto::AlterMirrorsRequest::Action_Name(request.action()), undone);
  return undone;
}

std::string LinkCommands::promote(base::Instant first_asked_at,
                                  const std::vector<std::string>& topics) {
  return alter_mirrors(proto::AlterMirrorsRequest::PROMOTE, target_.world.now() - first_asked_at,
                       topics);
}

std::string LinkCommands::try_out_promotion(base::Instant first_asked_at) {
  return alter_mirrors(proto::AlterMirrorsRequest::PROMOTE, target_.world.now() - first_asked_at,
                       {}, true);
}

std::string LinkCommands::fail_over() {
  return alter_mirrors(proto::AlterMirrorsRequest::FAILOVER, {}, {});
}

std::string LinkCommands::resync(const std::string& topic) {
  return alter_mirrors(proto::AlterMirrorsRequest::RESYNC, {}, {topic});
}

}  // namespace sim
