#include "tests/sim/cluster/link/link_admin.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "proto/link.pb.h"
#include "proto/link_check.pb.h"
#include "proto/link_methods.h"

namespace sim {

using PartitionStatus = proto::MirrorPartitionStatus;

LinkAdmin::LinkAdmin(Site& source, Site& target, LogWatch& watch, meta::Link link)
    : LinkCommands(source, target, std::move(link)), source_(source), watch_(watch) {
  aborts_transactions = true;  // A paused producer may leave one open.
}

void LinkAdmin::attend_for(base::Duration span) {
  World& world = target_.world;
  for (const base::Instant until = world.now() + span; world.now() < until && !world.failed();) {
    world.run_for(std::min<base::Duration>(until - world.now(), std::chrono::milliseconds(500)));
    attend();
  }
}

std::string LinkAdmin::attend() {
  check_no_mirror_vanished();
  if (!set_paused(link_.paused)) return "the link's settings are not changed yet";
  const auto reply = describe();
  if (!reply) return "the status is not available";
  const auto& link = *reply;
  std::string behind = link.has_sync() ? link.sync().error() : "the coordinator has not reported";
  if (link.errors_size() > 0) behind = link.errors(0).error();
  for (const auto& described : link.topics()) {
    const meta::TopicPtr topic = target_.image().topic_ptr(described.name());
    const meta::Mirror mirror = meta::mirror_of(described.mirror());
    if (!topic || !topic->is_mirror() || mirror.created_ms != topic->mirror->created_ms) continue;
    if (described.lag_records() > 0 || described.partitions_unknown() > 0 ||
        mirror.state != meta::MirrorState::kMirroring) {
      behind = topic->name + " is behind by " + std::to_string(described.lag_records()) +
               " records, in the state " + std::to_string(described.mirror().state());
    }
    for (const PartitionStatus& status : described.partitions()) {
      if (status.problem() == PartitionStatus::NONE) continue;
      behind = topic->name + "-" + std::to_string(status.partition()) + ": " + status.message();
      target_.world.trace("problem", behind);
      check_cause(*topic, status);
      if (status.problem() == PartitionStatus::TRUNCATED ||
          status.problem() == PartitionStatus::MISSED_TOMBSTONES) {
        watch_.expect_resync(target_, topic->name);
        resync(topic->name);
      } else if (status.problem() == PartitionStatus::RECREATED) {
        mirrors_.erase(topic->id);
        deleted_here_.insert(topic->id);
        target_.delete_topic(topic->id);
      }
    }
  }
  return behind;
}

std::string LinkAdmin::skipped_as(const std::string& name) {
  const auto reply = describe();
  if (!reply) return "";
  for (const auto& each : reply->sync().skipped()) {
    if (each.name() == name) return each.kind();
  }
  return "";
}

bool LinkAdmin::holds_offsets() {
  std::string reason;
  await_no_objection(target_.cluster.facts, "the status is not available", [&] {
    const auto status = describe();
    if (status) reason = status->sync().offsets_held_by();
    return status ? "" : "nobody answers";
  });
  target_.world.trace("offsets are held", reason);
  return !reason.empty();
}

void LinkAdmin::check_cause(const meta::Topic& topic, const PartitionStatus& status) {
  const PartitionLineage* lineage = watch_.view(target_, topic.name, status.partition()).lineage;
  bool has_cause = false;
  if (status.problem() == PartitionStatus::UNAVAILABLE) {
    has_cause = true;  // It must only end with the faults.
  } else if (status.problem() == PartitionStatus::DELETED ||
             status.problem() == PartitionStatus::RECREATED) {
    has_cause = deleted_at_source_.contains(topic.mirror->source_topic_id);
  } else if (status.problem() == PartitionStatus::TRUNCATED) {
    has_cause = lineage != nullptr && lineage->tree.has_lost_batches(!link_.reverse);
  } else if (status.problem() == PartitionStatus::MISSED_TOMBSTONES) {
    has_cause = may_miss_tombstones_ && topic.name == kKeyed;
  }
  if (has_cause && !status.message().empty()) return;
  target_.cluster.facts.wrong(
      topic.name + "-" + std::to_string(status.partition()) + " at " + target_.name + " reports " +
      PartitionStatus::Problem_Name(status.problem()) + " without a cause: " + status.message());
}

void LinkAdmin::check_no_mirror_vanished() {
  const meta::Image& image = target_.image();
  for (const auto& [name, topic] : image.topics()) {
    if (topic->is_mirror() && !deleted_here_.contains(topic->id)) mirrors_.insert(topic->id);
  }
  for (const base::Uuid& id : mirrors_) {
    if (image.topic(id) == nullptr) target_.cluster.facts.wrong("the link has deleted a mirror");
  }
}

// A former source may have deleted more than its mirror knew, which verification rightly names.
bool LinkAdmin::starts_later_than_source(const std::string& partition) {
  const std::size_t dash = partition.rfind('-');
  const std::string topic = partition.substr(0, dash);
  const std::int32_t index = std::stoi(partition.substr(dash + 1));
  const LeadersView& source = watch_.view(source_, topic, index);
  const std::int64_t start = watch_.view(target_, topic, index).start;
  return start > source.start && start <= source.promoted_at;
}

std::string LinkAdmin::verify() {
  proto::VerifyLinkRequest request;
  request.set_link(link_.name);
  std::int64_t batch_count = 0;
  do {
    const auto reply = target_.call<proto::VerifyLinkReply>(proto::methods::kVerifyLink, request);
    if (!reply) return "the broker does not answer";
    if (reply->error().code() != 0) return "error: " + reply->error().message();
    for (const auto& each : reply->differences()) {
      if (each.kind() == "offsets" && starts_later_than_source(each.name())) continue;
      // A group whose offset points into lost records starts earlier here, which is a difference.
      if (each.name() == "truncated-from-" + source_.name &&
          watch_.view(source_, kUnclean, 0).lineage->tree.has_lost_batches(true)) {
        continue;
      }
      target_.cluster.facts.wrong("a good mirror differs in the " + each.kind() + " " +
                                  each.name() + ": " + each.message());
    }
    batch_count += reply->batches();
    request.set_cursor(reply->cursor());
  } while (!request.cursor().empty());
  return batch_count > 0 ? "" : "it has compared no batch";
}

}  // namespace sim
