#include "broker/link/fetch/missing_readers.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "broker/link/core/limits.h"
#include "broker/link/core/promotion_query.h"
#include "broker/link/sync/cluster_reads.h"
#include "common/admin/groups.h"
#include "common/meta/link_pattern.h"

namespace broker {
namespace {

struct ReaderSearch {
  // `link` is null for this cluster, which is read first.
  io::Task<void> read(client::Client& side, const meta::Link* link) {
    std::vector<std::string> names{std::string(meta::kCoordinatorTopics[0])};
    const auto topics = co_await read_topics(side, std::move(names));
    if (!topics) co_return found.errors.add(topics.error());
    if (topics->has_offline_coordinators())
      found.errors.add(client::refusal("groups", wire::ErrorCode::kCoordinatorNotAvailable));
    auto listing = co_await admin::list_all_groups(side);
    if (!listing) co_return found.errors.add(listing.error());
    for (const client::Error& error : listing->errors) found.errors.add(error);
    std::erase_if(listing->groups, [link](const admin::ListedGroup& each) {
      return link != nullptr && !meta::follows_group(*link, each.name);
    });
    for (auto first = listing->groups.begin(); first != listing->groups.end();) {
      const auto count = std::min(listing->groups.end() - first, std::ptrdiff_t{kGroupsPerStepMax});
      if (link == nullptr) co_await find_waiting(side, std::vector(first, first + count));
      auto all = co_await admin::fetch_offsets_of(side, std::vector(first, first + count));
      for (auto& offsets : all) {
        // Before version 3.0, Apache Kafka answers about one group at a time.
        if (!offsets && offsets.error().kind == client::Error::Kind::kUnsupported) {
          offsets = co_await admin::fetch_offsets(side, first->name,
                                                  first->type == admin::kShareGroupType);
        }
        take(*first++, offsets, link == nullptr);
      }
    }
  }

  // Members with a provisional offset only repeat the records below the source's.
  io::Task<void> find_waiting(client::Client& local, std::vector<admin::ListedGroup> groups) {
    std::erase_if(groups,
                  [](const auto& each) { return each.state == "Empty" || is_share_group(each); });
    const auto stored = co_await read_group_offsets(local, groups, OffsetView::kStored);
    for (std::size_t i = 0; i < groups.size(); ++i) {
      if (!stored[i]) continue;
      for (const auto& [partition, offset] : stored[i]->committed) {
        if (offset.metadata.starts_with(kProvisionalOffsetMetadata))
          waiting.emplace(groups[i].name, partition);
      }
    }
  }

  void take(const admin::ListedGroup& group, const client::Try<admin::GroupOffsets>& offsets,
            bool is_here) {
    if (!offsets) return found.errors.add(offsets.error());
    if (is_here && group.state != "Empty") running_here.insert(group.name);
    for (const auto& [partition, position] : *offsets) {
      if (!starts.contains(partition)) continue;
      if (position.error != wire::ErrorCode::kNone)
        found.errors.add(client::refusal("group " + group.name, position.error));
      if (!position.committed) continue;
      auto& offset =
          found.offsets[partition].emplace(group.name, *position.committed).first->second;
      if (!running_here.contains(group.name) || waiting.contains({group.name, partition}))
        offset = std::max(offset, *position.committed);
    }
  }

  client::Positions starts;
  std::set<std::string> running_here;
  std::set<std::pair<std::string, client::TopicPartition>> waiting;
  MissingReaders found;
};

}  // namespace

io::Task<MissingReaders> find_missing_readers(client::Client& source, client::Client& local,
                                              meta::Link link, client::Positions starts) {
  ReaderSearch search{std::move(starts)};
  co_await search.read(local, nullptr);
  if (!link.groups.empty()) co_await search.read(source, &link);
  for (auto& [partition, groups] : search.found.offsets) {
    const std::int64_t start = search.starts.at(partition);
    std::erase_if(groups, [start](const auto& each) { return each.second >= start; });
  }
  co_return std::move(search.found);
}

}  // namespace broker
