#include "broker/link/sync/promoted_offsets.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "broker/link/sync/dropped_offsets.h"
#include "broker/link/sync/group_pass.h"

namespace broker {

io::Task<client::Try<void>> PromotedOffsets::pass(SyncHost& host, meta::Link link,
                                                  meta::ImagePtr image, bool includes_mirrors) {
  client::Client& local = host.local();
  client::FirstError failures;
  std::erase_if(done_, [&](const auto& each) { return image->topic(each.first) == nullptr; });
  for (const auto& [name, topic] : image->topics()) {
    if (!is_topic_of(link, topic.get())) continue;
    const bool is_promoted = topic->mirror->is_promoted();
    if (!is_promoted && !includes_mirrors) continue;
    const auto promoted = is_promoted ? topic->mirror->promoted_epoch : base::LeaderEpoch(0);
    std::int64_t unclean = 0;
    for (const meta::Partition& each : topic->partitions)
      unclean += each.unclean_leader_epoch.value();
    const std::int64_t latest = unclean + promoted.value();
    if (unclean == 0 || done_[topic->id] == latest) continue;
    std::set<client::TopicPartition> partitions;
    const std::size_t count =
        is_promoted ? topic->mirror->first_offsets.size() : topic->partitions.size();
    for (std::int32_t i = 0; std::cmp_less(i, count); ++i) partitions.emplace(name, i);
    client::FirstError errors;
    client::Positions ends;
    std::vector<OffsetQuestion> mirrors;
    for (const auto& [partition, limit] :
         co_await read_offset_limits(local, image, std::move(partitions), &errors)) {
      ends[partition] = limit.end;
      if (!is_promoted) mirrors.push_back({partition});
    }
    // A leader that was replaced tells an old high watermark.
    const auto unconfirmed = co_await unconfirmed_leaders(host, link, image, std::move(mirrors));
    if (ends.empty() || !unconfirmed.empty()) continue;
    const auto lowered = co_await lower_dropped_offsets(local, std::move(ends), promoted.value());
    if (lowered && errors.result()) done_[topic->id] = latest;
    if (!lowered) failures.add(lowered.error());
  }
  co_return failures.result();
}

}  // namespace broker
