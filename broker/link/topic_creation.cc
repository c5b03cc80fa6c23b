#include "broker/link/topic_creation.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "broker/link/core/followed_topics.h"
#include "broker/link/links.h"
#include "broker/membership/topic_defaults.h"
#include "common/io/task.h"
#include "common/meta/link_pattern.h"
#include "common/wire/msg/metadata_request.h"

namespace broker {
namespace {

constexpr std::chrono::seconds kSourceNamesTimeout{2};

struct PendingCreation {
  proto::CreateTopicsRequest request;
  Creation creation;
  base::Duration timeout;
  io::Executor& back;
  ControllerClient::Done<proto::CreateTopicsReply> done;
  std::map<std::string, std::string> refusals;  // These are messages by topic name.
};

wire::MetadataRequest selected_new_topics(const meta::Link& link, const meta::Image& image,
                                          const proto::CreateTopicsRequest& request) {
  wire::MetadataRequest question;
  question.allow_auto_topic_creation = false;
  auto& topics = question.topics.emplace();
  for (const auto& topic : request.topics()) {
    if (meta::follows_topic(link, topic.name()) && image.topic(topic.name()) == nullptr &&
        std::ranges::count(link.retired_topics, topic.name()) == 0)
      topics.emplace_back().name = topic.name();
  }
  return question;
}

io::Task<void> ask_source_for_names(Node& node, const meta::Link& link,
                                    wire::MetadataRequest question, PendingCreation& pending) {
  if (const auto clients = node.links->shared_clients(link.name)) {
    client::Client& source = clients->source();
    const auto until =
        source.now() + std::min<base::Duration>(kSourceNamesTimeout, pending.timeout / 2);
    const auto reply = co_await source.try_call<wire::MetadataResponse>(
        client::Target::any(), question, until, {.min = 4});
    if (reply && reply->body.error_code == wire::ErrorCode::kNone) {
      for (const auto& topic : reply->body.topics) {
        if (topic.error_code != wire::ErrorCode::kNone &&
            topic.error_code != wire::ErrorCode::kLeaderNotAvailable)
          continue;
        pending.refusals[topic.name.value_or("")] =
            "The source of the cluster link " + link.name +
            " has this topic. Wait for its mirror, or exclude it with 'moldau link update'.";
      }
      co_return;
    }
  }
  if (pending.creation == Creation::kExplicit || !link.forward_writes ||
      is_promoted_link(link, *node.image()))
    co_return;
  node.diag.warn("link", "a topic is not created automatically while the source does not answer",
                 {{"link", link.name}, {"topic", *question.topics->front().name}});
  for (const auto& topic : *question.topics) {
    pending.refusals[*topic.name] = "The source of the cluster link " + link.name +
                                    " may have this topic, and does not answer.";
  }
}

void create_other_topics(Node& node, PendingCreation pending) {
  const auto code = pending.creation == Creation::kExplicit ? wire::ErrorCode::kTopicAlreadyExists
                                                            : wire::ErrorCode::kLeaderNotAvailable;
  proto::CreateTopicsRequest others = pending.request;
  others.clear_topics();
  proto::CreateTopicsReply refused;
  for (const auto& topic : pending.request.topics()) {
    const auto found = pending.refusals.find(topic.name());
    if (found == pending.refusals.end()) {
      *others.add_topics() = topic;
      continue;
    }
    auto& out = *refused.add_topics();
    out.set_name(topic.name());
    out.mutable_error()->set_code(std::to_underlying(code));
    out.mutable_error()->set_message(found->second);
  }
  node.controller->call(
      proto::methods::kCreateTopics, others, pending.timeout, pending.back,
      [refused = std::move(refused), done = std::move(pending.done)](auto made) mutable {
        if (made) made->MergeFrom(refused);
        done(std::move(made));
      });
}

// A link that stops shuts its clients down, which ends this task's wait.
io::Task<void> ask_sources_then_create(Node& node, PendingCreation pending) {
  const auto image = node.image();
  for (const auto& [name, link] : *image->links()) {
    auto question = selected_new_topics(link, *image, pending.request);
    if (!question.topics->empty())
      co_await ask_source_for_names(node, link, std::move(question), pending);
  }
  create_other_topics(node, std::move(pending));
}

}  // namespace

void create_unless_mirrored(Node& node, const proto::CreateTopicsRequest& request,
                            Creation creation, base::Duration timeout, io::Executor& back,
                            ControllerClient::Done<proto::CreateTopicsReply> done) {
  PendingCreation pending{with_own_defaults(request, node.config), creation, timeout, back,
                          std::move(done)};
  if (node.image()->links()->empty()) return create_other_topics(node, std::move(pending));
  node.reactors[0]->executor.post([&node, pending = std::move(pending)]() mutable {
    io::spawn(ask_sources_then_create(node, std::move(pending)));
  });
}

}  // namespace broker
