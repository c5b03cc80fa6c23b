#include <algorithm>
#include <map>
#include <string>

#include "common/meta/apply.h"
#include "common/meta/link_pattern.h"
#include "controller/cluster/decide.h"
#include "controller/cluster/links/limits.h"
#include "controller/cluster/verdict.h"

namespace controller::cluster {
namespace {

// Without the name in its list, the link would copy the source's outdated topic again.
Verdict<void> retire_promoted_topic(const meta::Topic& topic, const meta::Image& image,
                                    meta::Links& changed) {
  if (!topic.mirror || topic.is_mirror()) return {};
  const meta::Link* link = image.link(topic.mirror->link);
  if (link == nullptr) return {};
  auto& names = changed.try_emplace(link->name, *link).first->second.retired_topics;
  if (names.size() < kRetiredTopicsMax) {
    names.insert(std::ranges::lower_bound(names, topic.name), topic.name);
  } else if (meta::follows_topic(*link, topic.name)) {
    return refuse(wire::ErrorCode::kPolicyViolation,
                  "The link '" + link->name +
                      "' would copy the topic again, because it remembers only " +
                      std::to_string(kRetiredTopicsMax) +
                      " deleted topics. Delete the link first, or exclude the topic from it.");
  }
  return {};
}

}  // namespace

Decision<proto::DeleteTopicsReply> delete_topics(const proto::DeleteTopicsRequest& request,
                                                 const meta::Image& image) {
  Decision<proto::DeleteTopicsReply> out;
  // A topic named twice, be it once by name and once by id, is deleted by none of them.
  std::map<base::Uuid, int> times;
  meta::Links links;
  const auto find = [&](const proto::DeleteTopicsRequest::Topic& topic) {
    return topic.has_topic_id() ? image.topic(meta::from_proto(topic.topic_id()))
                                : image.topic(topic.name());
  };
  for (const auto& topic : request.topics()) {
    if (const meta::Topic* found = find(topic)) ++times[found->id];
  }
  for (const auto& topic : request.topics()) {
    auto* reply = out.reply.add_topics();
    const meta::Topic* found = find(topic);
    if (topic.has_topic_id()) *reply->mutable_topic_id() = topic.topic_id();
    if (topic.has_name()) reply->set_name(topic.name());
    if (!found) {
      set_error(reply->mutable_error(),
                topic.has_topic_id()
                    ? Refusal{wire::ErrorCode::kUnknownTopicId, "No topic has this id."}
                    : Refusal{wire::ErrorCode::kUnknownTopicOrPartition,
                              "The topic or partition does not exist."});
      continue;
    }
    if (times[found->id] > 1) {
      set_error(reply->mutable_error(),
                {wire::ErrorCode::kInvalidRequest,
                 topic.has_topic_id() ? "The topic ID appears more than once in the request."
                                      : "The topic appears more than once in the request."});
      continue;
    }
    if (const auto good = retire_promoted_topic(*found, image, links); !good) {
      set_error(reply->mutable_error(), good.error());
      continue;
    }
    reply->set_name(found->name);
    meta::to_proto(found->id, reply->mutable_topic_id());
    meta::to_proto(found->id,
                   out.records.emplace_back().mutable_remove_topic()->mutable_topic_id());
  }
  for (const auto& [name, link] : links) {
    if (link != *image.link(name))
      *out.records.emplace_back().mutable_link() = meta::record_of(link);
  }
  return out;
}

}  // namespace controller::cluster
