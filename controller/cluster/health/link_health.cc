#include "controller/cluster/health/link_health.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "common/meta/link.h"
#include "controller/cluster/links/limits.h"

namespace controller::cluster {
namespace {

constexpr int kStoppedMirrorsNamedMax = 100;

bool is_still_mirrored(const proto::DescribeLinksReply::Topic& topic) {
  return !meta::mirror_of(topic.mirror()).is_promoted();
}

std::optional<std::string> why_mirror_stands(const proto::MirrorPartitionStatus& status,
                                             bool is_paused) {
  using Status = proto::MirrorPartitionStatus;
  // A link may be paused because its source is down for maintenance.
  if (is_paused && (status.problem() == Status::NONE || status.problem() == Status::UNAVAILABLE))
    return std::nullopt;
  // Deleting a topic is routine, and leaves nothing to copy.
  if (status.problem() == Status::DELETED) return std::nullopt;
  if (status.problem() != Status::NONE) return status.message();
  if (status.report_age_ms() < 0 ||
      std::chrono::milliseconds(status.report_age_ms()) > kReportIsRecentFor) {
    return "No leader reports that it is being copied.";
  }
  return std::nullopt;
}

bool needs_operator(const proto::MirrorPartitionStatus& status) {
  using Status = proto::MirrorPartitionStatus;
  return status.problem() != Status::NONE && status.problem() != Status::UNAVAILABLE;
}

// The finding has no message if all is well. A source that is down does not fail the check, because
// scripts ask whether the standby is healthy before they fail over to it.
proto::ClusterHealthReply::Finding examine_link(const proto::DescribeLinksReply::Link& link) {
  proto::ClusterHealthReply::Finding finding;
  finding.set_kind(proto::FINDING_KIND_LINK_UNAVAILABLE);
  finding.set_broker_id(-1);
  const bool is_paused = link.link().paused();
  const std::string& error = link.errors().empty() ? link.sync().error() : link.errors(0).error();
  std::string first;
  for (const auto& topic : link.topics()) {
    if (!is_still_mirrored(topic)) continue;
    for (const proto::MirrorPartitionStatus& status : topic.partitions()) {
      const auto why = why_mirror_stands(status, is_paused);
      if (!why) continue;
      if (needs_operator(status) && finding.kind() != proto::FINDING_KIND_MIRROR_STOPPED) {
        finding.set_kind(proto::FINDING_KIND_MIRROR_STOPPED);
        first.clear();
      }
      if (first.empty())
        first = topic.name() + "-" + std::to_string(status.partition()) + ". " + *why;
      finding.set_count(finding.count() + 1);
      if (finding.partitions_size() == kStoppedMirrorsNamedMax) continue;
      auto* partition = finding.add_partitions();
      partition->set_topic(topic.name());
      partition->set_partition(status.partition());
    }
  }
  const std::string name = "Link " + link.link().name();
  if (!error.empty() && !is_paused) {
    finding.set_message(name + " cannot follow its source. " + error);
  } else if (finding.count() > 0) {
    const std::string many = std::to_string(finding.count()) + " partitions, such as ";
    finding.set_message(name + " does not copy " + (finding.count() > 1 ? many : "") + first);
  } else if (is_paused) {
    finding.set_kind(proto::FINDING_KIND_LINK_PAUSED);
    finding.set_message(name + " is paused, and copies nothing until it is resumed.");
  }
  finding.set_count(std::max(finding.count(), 1));
  return finding;
}

}  // namespace

void add_link_health(proto::ClusterHealthReply& health, const proto::DescribeLinksReply& links) {
  for (const auto& link : links.links()) {
    // The source of a link whose topics are all promoted may be gone.
    if (!link.topics().empty() && std::ranges::none_of(link.topics(), is_still_mirrored)) continue;
    auto finding = examine_link(link);
    if (!finding.message().empty()) *health.add_notices() = std::move(finding);
  }
}

}  // namespace controller::cluster
