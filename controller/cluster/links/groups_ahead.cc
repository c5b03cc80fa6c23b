#include "controller/cluster/links/groups_ahead.h"

#include <algorithm>
#include <set>
#include <string>
#include <string_view>

#include "common/base/level.h"
#include "common/meta/link_pattern.h"

namespace controller::cluster {
namespace {

void mark_groups_ahead(meta::Link& link, const meta::Image& image) {
  if (!link.groups.empty() && image.level() >= base::kLossLevel)
    link.groups_ahead_since = image.offset().value();
}

// A pattern that matches the text of another one matches all that the other one does.
bool covers_all(const std::vector<std::string>& patterns, const std::vector<std::string>& wanted) {
  return std::ranges::all_of(
      wanted, [&](const std::string& each) { return meta::matches_any(patterns, each); });
}

}  // namespace

// The link also follows offsets into promoted topics, whose results are all here.
meta::Link link_after_update(meta::Link link, const meta::Link& before, const meta::Image& image) {
  link.first_offsets_since = before.first_offsets_since;
  link.groups_ahead_since = before.groups_ahead_since;
  link.early_failover_at = before.early_failover_at;
  if (image.level() < base::kLossLevel || link.groups.empty() ||
      (covers_all(before.groups, link.groups) &&
       covers_all(link.excluded_groups, before.excluded_groups)))
    return link;
  for (const auto& [name, topic] : image.topics()) {
    const auto& mirror = topic->mirror;
    if (!mirror || mirror->link != link.name || mirror->state == meta::MirrorState::kFailedOver)
      continue;
    link.first_offsets_since = image.offset().value();
    if (topic->is_mirror()) mark_groups_ahead(link, image);
  }
  return link;
}

meta::Link link_after_sync(meta::Link link, const proto::SyncLinkRequest& request,
                           bool adds_partitions, const meta::Image& image) {
  link.source_cluster_id = request.source_cluster_id();
  if (request.caught_up_with() == link.groups_ahead_since) link.groups_ahead_since = 0;
  if (adds_partitions || request.are_groups_ahead()) mark_groups_ahead(link, image);
  if (request.first_offsets_with() == link.first_offsets_since) link.first_offsets_since = 0;
  if (adds_partitions) link.first_offsets_since = link.groups_ahead_since;
  return link;
}

meta::Link link_after_mirror_changes(meta::Link link, const std::vector<proto::Record>& changes,
                                     const meta::Image& image) {
  for (const proto::Record& change : changes) {
    if (!change.has_mirror()) continue;
    const meta::MirrorState state = meta::mirror_of(change.mirror()).state;
    if (state == meta::MirrorState::kResyncing) mark_groups_ahead(link, image);
    // A failover during a reversal has a loss of its own.
    if (state == meta::MirrorState::kFailedOver && link.groups_ahead_since != 0 && !link.reverse)
      link.early_failover_at = image.offset().value();
  }
  return link;
}

void begin_tracking_first_offsets(std::int16_t level, const meta::Image& image,
                                  std::vector<proto::Record>& out) {
  if (image.level() >= base::kLossLevel || level < base::kLossLevel) return;
  std::set<std::string_view> mirroring;
  for (const auto& [name, topic] : image.topics()) {
    if (topic->is_mirror()) mirroring.insert(topic->mirror->link);
  }
  for (const auto& [name, link] : *image.links()) {
    // The source of a promoted link may be gone, and new groups would then wait for it in vain.
    if (link.groups.empty() || !mirroring.contains(name)) continue;
    proto::LinkRecord& record = *out.emplace_back().mutable_link() = meta::record_of(link);
    record.set_first_offsets_since(image.offset().value());
  }
}

}  // namespace controller::cluster
