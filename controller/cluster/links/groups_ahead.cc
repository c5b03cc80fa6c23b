#include "controller/cluster/links/groups_ahead.h"

#include "common/base/level.h"

namespace controller::cluster {
namespace {

void mark_groups_ahead(meta::Link& link, const meta::Image& image) {
  if (!link.groups.empty() && image.level() >= base::kLossLevel)
    link.groups_ahead_since = image.offset().value();
}

}  // namespace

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
  for (const auto& [name, link] : *image.links()) {
    if (link.groups.empty()) continue;
    proto::LinkRecord& record = *out.emplace_back().mutable_link() = meta::record_of(link);
    record.set_first_offsets_since(image.offset().value());
  }
}

}  // namespace controller::cluster
