#include "controller/cluster/links/link_reports.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "common/meta/apply.h"
#include "common/meta/reportable_text.h"
#include "controller/cluster/links/limits.h"

namespace controller::cluster {
namespace {

std::int64_t bounded_ms(std::int64_t ms, std::int64_t least) {
  return std::clamp(ms, least, kReportedMsMax);
}

proto::MirrorPartitionStatus bounded_status(proto::MirrorPartitionStatus status) {
  status.set_start_offset(std::max<std::int64_t>(status.start_offset(), 0));
  status.set_end_offset(std::max<std::int64_t>(status.end_offset(), 0));
  status.set_source_end_offset(std::max<std::int64_t>(status.source_end_offset(), -1));
  status.set_lag_ms(bounded_ms(status.lag_ms(), 0));
  status.set_quiet_ms(bounded_ms(status.quiet_ms(), 0));
  status.set_contact_age_ms(bounded_ms(status.contact_age_ms(), -1));
  status.set_open_transactions(std::max(status.open_transactions(), 0));
  if (status.message().size() > kReportedTextBytesMax) {
    status.set_message(meta::reportable_text(status.message(), kReportedTextBytesMax));
  }
  if (status.source_leader_epoch() > kSourceEpochMax) {
    status.set_problem(proto::MirrorPartitionStatus::INVALID_BATCH);
    status.set_message("The source has a batch with the leader epoch " +
                       std::to_string(status.source_leader_epoch()) +
                       ", and a mirror cannot follow epochs above " +
                       std::to_string(kSourceEpochMax) + ".");
    status.clear_source_leader_epoch();
  }
  return status;
}

proto::LinkSyncStatus bounded_sync(proto::LinkSyncStatus sync) {
  sync.set_error(meta::reportable_text(sync.error(), kReportedTextBytesMax));
  sync.set_topics_age_ms(bounded_ms(sync.topics_age_ms(), -1));
  sync.set_groups_age_ms(bounded_ms(sync.groups_age_ms(), -1));
  sync.set_offsets_delay_ms(bounded_ms(sync.offsets_delay_ms(), 0));
  sync.set_offsets_held_by(meta::reportable_text(sync.offsets_held_by(), kReportedTextBytesMax));
  if (sync.ByteSizeLong() > kSyncStatusBytesMax) sync.clear_skipped();
  if (sync.ByteSizeLong() > kSyncStatusBytesMax) {
    sync.clear_groups();
    sync.clear_active_groups();
    sync.clear_topics_awaiting_transactions();
    // Without the groups, nothing tells which topics could be promoted.
    if (sync.groups_behind() > 0) sync.set_groups_age_ms(-1);
  }
  return sync;
}

bool is_from_leader(const proto::MirrorPartitionStatus& status, base::BrokerId broker,
                    const meta::Topic& topic) {
  const auto index = static_cast<std::size_t>(status.partition());
  if (status.partition() < 0 || index >= topic.partitions.size()) return false;
  const meta::Partition& partition = topic.partitions[index];
  return partition.leader == broker && partition.leader_epoch.value() == status.leader_epoch();
}

}  // namespace

const PartitionReport* MirrorReports::current(const meta::Topic& topic, std::size_t index) const {
  const auto found = partitions.find(static_cast<std::int32_t>(index));
  if (found == partitions.end()) return nullptr;
  const bool is_current =
      found->second.status.leader_epoch() == topic.partitions[index].leader_epoch.value();
  return is_current ? &found->second : nullptr;
}

std::vector<const meta::Topic*> LinkReports::take(const proto::ReportLinksRequest& request,
                                                  const meta::Image& image, base::Instant now) {
  const base::BrokerId broker(request.broker_id());
  std::vector<const meta::Topic*> touched;
  std::set<base::Uuid> seen;
  for (const auto& link : request.links()) {
    if (image.link(link.name()) == nullptr) continue;
    take_source(broker, link, now);
    for (const auto& reported : link.topics()) {
      const meta::Topic* topic = image.topic(meta::from_proto(reported.topic_id()));
      if (topic == nullptr || !topic->is_mirror() || topic->mirror->link != link.name()) continue;
      for (const auto& status : reported.partitions()) {
        if (!is_from_leader(status, broker, *topic)) continue;
        PartitionReport& kept = topics_[topic->id].partitions[status.partition()];
        const bool is_first =
            kept.first_source_end < 0 || kept.status.leader_epoch() != status.leader_epoch();
        kept.status = bounded_status(status);
        kept.at = now;
        if (is_first) kept.first_source_end = kept.status.source_end_offset();
        kept.status.set_leader(broker.value());
        if (seen.insert(topic->id).second) touched.push_back(topic);
      }
    }
  }
  return touched;
}

void LinkReports::take_source(base::BrokerId broker, const proto::ReportLinksRequest::Link& link,
                              base::Instant now) {
  SourceReports& source = links_[link.name()];
  if (link.error().empty()) {
    source.errors.erase(broker);
  } else {
    source.errors[broker] = {meta::reportable_text(link.error(), kReportedTextBytesMax), now};
  }
  if (!link.has_sync()) return;
  source.sync = bounded_sync(link.sync());
  source.sync_at = now;
}

const MirrorReports& LinkReports::of_topic(base::Uuid id) const {
  static const MirrorReports kNone;
  const auto found = topics_.find(id);
  return found == topics_.end() ? kNone : found->second;
}

const SourceReports& LinkReports::of_link(std::string_view name) const {
  static const SourceReports kNone;
  const auto found = links_.find(name);
  return found == links_.end() ? kNone : found->second;
}

void LinkReports::expire(const meta::Image& image, base::Instant now) {
  std::erase_if(topics_, [&](const auto& each) { return image.topic(each.first) == nullptr; });
  for (auto& [name, source] : links_) {
    std::erase_if(source.errors,
                  [&](const auto& each) { return now - each.second.at > kReportIsRecentFor; });
  }
}

std::int64_t ms_between(base::Instant earlier, base::Instant later) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(later - earlier).count();
}

}  // namespace controller::cluster
