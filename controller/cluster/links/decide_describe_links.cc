// Describes cluster links from the metadata and from the brokers' latest reports.
#include <algorithm>
#include <chrono>
#include <limits>
#include <map>
#include <string>
#include <utility>

#include "common/meta/access.h"
#include "controller/cluster/links/decide_links.h"
#include "controller/cluster/links/limits.h"
#include "controller/cluster/links/link_rules.h"

namespace controller::cluster {
namespace {

using LinksReply = proto::DescribeLinksReply;

// Both numbers are not negative.
template <class Number>
Number capped_sum(Number a, Number b) {
  return a + std::min(b, std::numeric_limits<Number>::max() - a);
}

proto::MirrorPartitionStatus described_status(const meta::Topic& topic, std::int32_t index,
                                              const MirrorReports& known, base::Instant now) {
  proto::MirrorPartitionStatus status;
  if (const auto found = known.partitions.find(index); found != known.partitions.end()) {
    status = found->second.status;
    status.set_report_age_ms(ms_between(found->second.at, now));
    // Nothing says that a mirror without reports still follows its source.
    if (topic.is_mirror() && now - found->second.at > kReportIsRecentFor) {
      status.set_lag_ms(status.lag_ms() + status.report_age_ms());
    }
  } else {
    status.set_partition(index);
    status.set_report_age_ms(-1);
    status.set_source_end_offset(-1);
    status.set_contact_age_ms(-1);
    status.set_producer_id(-1);
  }
  status.set_leader(topic.partitions[static_cast<std::size_t>(index)].leader.value());
  return status;
}

// A new leader counts the lag in time from 0, however many records it lacks. A small one therefore
// means nothing until the mirror has reached an end of the source, which a busy one soon does too.
bool has_unproven_lag(const MirrorReports& known, std::int32_t index) {
  const auto found = known.partitions.find(index);
  if (found == known.partitions.end()) return false;
  const proto::MirrorPartitionStatus& status = found->second.status;
  return status.lag_ms() <= kSmallLagMsMax &&
         status.end_offset() < std::min(found->second.first_source_end, status.source_end_offset());
}

void add_to_sums(const proto::MirrorPartitionStatus& status, bool is_mirror, bool is_unproven,
                 LinksReply::Topic& out) {
  const bool is_outdated =
      is_mirror && std::chrono::milliseconds(status.report_age_ms()) > kReportIsRecentFor;
  if (is_outdated || (is_mirror && is_unproven) || status.source_end_offset() < 0) {
    out.set_partitions_unknown(out.partitions_unknown() + 1);
  }
  if (status.problem() != proto::MirrorPartitionStatus::NONE) {
    out.set_partitions_with_problems(out.partitions_with_problems() + 1);
  }
  if (status.source_end_offset() > status.end_offset()) {
    out.set_lag_records(
        capped_sum(out.lag_records(), status.source_end_offset() - status.end_offset()));
  }
  out.set_lag_ms(std::max(out.lag_ms(), status.lag_ms()));
  out.set_skipped_offsets(
      capped_sum(out.skipped_offsets(), std::max<std::int64_t>(status.skipped_offsets(), 0)));
  out.set_open_transactions(capped_sum(out.open_transactions(), status.open_transactions()));
}

// `message_bytes` counts the messages of the whole reply.
void describe_mirror(const meta::Topic& topic, const MirrorReports& known, bool all_partitions,
                     base::Instant now, std::size_t& message_bytes, LinksReply::Topic& out) {
  out.set_name(topic.name);
  *out.mutable_mirror() = meta::record_of(topic.id, *topic.mirror);
  out.mutable_mirror()->clear_first_offsets();
  out.mutable_mirror()->clear_promotion_offsets();
  out.set_partition_count(static_cast<std::int32_t>(topic.partitions.size()));
  // Partitions that were added after the promotion have never been mirrored.
  const auto mirrored = static_cast<std::int32_t>(
      std::min(topic.partitions.size(), topic.mirror->first_offsets.size()));
  for (std::int32_t index = 0; index < mirrored; ++index) {
    proto::MirrorPartitionStatus status = described_status(topic, index, known, now);
    add_to_sums(status, topic.is_mirror(), has_unproven_lag(known, index), out);
    if (!all_partitions && status.problem() == proto::MirrorPartitionStatus::NONE) continue;
    message_bytes += status.message().size();
    if (message_bytes > kDescribedMessageBytesMax) status.clear_message();
    *out.add_partitions() = std::move(status);
  }
}

void describe_source(const meta::Link& link, const SourceReports& known, base::Instant now,
                     LinksReply::Link& out) {
  *out.mutable_link() = meta::record_of(link);
  for (const auto& [broker, error] : known.errors) {
    auto* described = out.add_errors();
    described->set_broker_id(broker.value());
    described->set_error(error.text);
  }
  if (!known.sync) return;
  proto::LinkSyncStatus& sync = *out.mutable_sync();
  sync = *known.sync;
  const std::int64_t age_ms = ms_between(known.sync_at, now);
  if (sync.topics_age_ms() >= 0) sync.set_topics_age_ms(sync.topics_age_ms() + age_ms);
  if (sync.groups_age_ms() >= 0) sync.set_groups_age_ms(sync.groups_age_ms() + age_ms);
}

bool is_asked_for(const proto::DescribeLinksRequest& request, std::string_view name) {
  if (request.name() == name) return true;
  if (name.ends_with(kDeletedLinkSuffix)) name.remove_suffix(kDeletedLinkSuffix.size());
  return request.name().empty() || request.name() == name;
}

}  // namespace

Decision<LinksReply> describe_links(const proto::DescribeLinksRequest& request,
                                    const meta::Image& image, const LinkReports& reports,
                                    base::Instant now) {
  Decision<LinksReply> out;
  std::map<std::string, LinksReply::Link, std::less<>> links;
  for (const auto& [name, link] : *image.links()) {
    if (is_asked_for(request, name)) describe_source(link, reports.of_link(name), now, links[name]);
  }
  std::size_t message_bytes = 0;
  for (const auto& [name, topic] : image.topics()) {
    if (!topic->mirror || !is_asked_for(request, topic->mirror->link)) continue;
    if (!request.deleted() && !links.contains(topic->mirror->link)) continue;
    LinksReply::Link& link = links[topic->mirror->link];
    if (!link.has_link()) {
      link.mutable_link()->set_name(topic->mirror->link);
      link.mutable_link()->set_removed(true);
    }
    describe_mirror(*topic, reports.of_topic(topic->id), request.all_partitions(), now,
                    message_bytes, *link.add_topics());
  }
  for (const auto& [key, nothing] : image.access()->link_acls) {
    const auto link = links.find(key.first);
    if (link != links.end()) link->second.set_acl_count(link->second.acl_count() + 1);
  }
  for (auto& [name, link] : links) *out.reply.add_links() = std::move(link);
  if (const auto enabled = check_links_enabled(image); !enabled) {
    set_error(out.reply.mutable_error(), enabled.error());
  } else if (links.empty() && !request.name().empty()) {
    set_error(out.reply.mutable_error(), find_link(request.name(), image).error());
  }
  return out;
}

}  // namespace controller::cluster
