#include "broker/link/sync/first_offsets.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "broker/link/core/followed_topics.h"
#include "broker/link/sync/cluster_reads.h"
#include "broker/link/sync/group_pass.h"
#include "broker/link/sync/sync_host.h"
#include "common/base/level.h"
#include "common/base/mutant.h"
#include "common/meta/link_pattern.h"

namespace broker {
namespace {

// A consumer may have learned of a mirror from a broker with newer metadata.
io::Task<bool> may_be_new_mirrors(SyncHost& host, const FirstOffsetQuery* query) {
  const meta::ImagePtr latest = co_await confirmed_image(host, *query->image->link(query->link));
  if (latest == nullptr) co_return true;
  co_return std::ranges::any_of(query->unknown, [&](const client::TopicPartition& each) {
    return latest->partition(each.first, each.second) != nullptr;
  });
}

// Returns whether the group reads other topics of the link here, and has nothing in one of these.
bool lacks_later_topic(const FirstOffsetQuery& query, const GroupOffsets& here) {
  const meta::Link& link = *query.image->link(query.link);
  std::set<std::string> topics;
  for (const auto& [partition, offset] : here.committed) {
    if (is_topic_of(link, query.image->topic(partition.first))) topics.insert(partition.first);
  }
  return !topics.empty() && std::ranges::any_of(query.mirrored, [&](const auto& each) {
    return !topics.contains(each.first);
  });
}

}  // namespace

void FirstOffsetQuery::add(const client::TopicPartition& partition) {
  const meta::Link& settings = *image->link(link);
  if (settings.source_cluster_id.empty() || !meta::follows_group(settings, group) ||
      MUTANT("link-starts-groups-early"))
    return;
  const meta::Topic* topic = image->topic(partition.first);
  // A group that an update adds gets offsets in promoted topics too.
  const bool is_awaited = settings.first_offsets_since != 0 && !is_provisional &&
                          followed_topic(settings, *image, partition) != nullptr;
  if (topic != nullptr && !is_awaited && !(topic->is_mirror() && is_topic_of(settings, topic)))
    return;
  if (image->partition(partition.first, partition.second) == nullptr) {
    unknown.insert(partition);
  } else if (is_provisional || settings.first_offsets_since != 0 ||
             image->level() < base::kLossLevel) {
    mirrored.insert(partition);
  }
}

bool FirstOffsetQuery::presumes_offset() const {
  return !mirrored.empty() && image->level() >= base::kLossLevel;
}

io::Task<void> expect_first_offset(SyncHost& host, const FirstOffsetQuery* query,
                                   bool* is_expected) {
  *is_expected = true;
  if (!query->unknown.empty() && co_await may_be_new_mirrors(host, query)) co_return;
  const std::vector<admin::ListedGroup> group{
      {.name = query->group, .type = std::string(query->is_share ? admin::kShareGroupType : "")}};
  if (query->mirrored.empty()) {
    *is_expected = false;
    co_return;
  }
  // Earlier feature versions do not store whether all first offsets are copied, and an outage of
  // the source must not stop every new group.
  if (!query->presumes_offset()) {
    const auto here = co_await read_group_offsets(host.local(), group, OffsetView::kStored);
    *is_expected = here[0] ? lacks_later_topic(*query, *here[0]) : !is_denied(here[0].error());
  }
  const auto answers = co_await read_group_offsets(host.source(), group);
  const client::Try<GroupOffsets>& theirs = answers[0];
  if (!theirs) {
    // The link does not follow a group that the source hides from it.
    if (theirs.error().code == wire::ErrorCode::kGroupAuthorizationFailed) *is_expected = false;
    co_return;
  }
  *is_expected = std::ranges::any_of(query->mirrored, [&](const client::TopicPartition& each) {
    return theirs->committed.contains(each) || theirs->unstable.contains(each) ||
           theirs->shared_topics.contains(each.first);
  });
}

}  // namespace broker
