#include "broker/group/share/share_assignor.h"

#include <cstddef>
#include <tuple>
#include <utility>

#include "common/base/check.h"

namespace broker::group {
namespace {

// Distributes partitions that all have the same subscribers.
class SharePool {
 public:
  // `members` are indexes into `result`, which may hold the assignments of other pools already.
  SharePool(const std::vector<std::size_t>& members, const std::vector<PartitionId>& partitions,
            std::vector<Partitions>& result)
      : result_(result) {
    const std::size_t sharing = (members.size() + partitions.size() - 1) / partitions.size();
    for (const PartitionId& at : partitions) vacancies_[at] = sharing;
    for (const std::size_t member : members) loads_[member] = 0;
    load_min_ = sharing * partitions.size() / members.size();
    extra_count_ = sharing * partitions.size() % members.size();
  }

  // Every member first keeps up to the lower load, so that none loses that to another's extra one.
  void keep_current(const std::vector<ShareSubscriber>& subscribers) {
    for (const auto& [member, load_] : loads_) keep(member, subscribers[member].current, load_min_);
    for (const auto& [member, load] : loads_) {
      if (extra_count_ == 0) break;
      keep(member, subscribers[member].current, load_min_ + 1);
      if (load > load_min_) --extra_count_;
    }
  }

  // Gives each vacancy to the least loaded member that does not have the partition yet.
  void fill_vacancies() {
    using Rank = std::tuple<std::size_t, std::size_t, std::size_t>;
    const auto rank_of = [&](std::size_t member) {
      return Rank(loads_.at(member), result_[member].size(), member);
    };
    std::set<Rank> ranks;
    for (const auto& [member, load_] : loads_) ranks.insert(rank_of(member));
    for (auto& [at, vacancies] : vacancies_) {
      std::vector<std::size_t> chosen;
      for (auto rank = ranks.begin(); chosen.size() < vacancies; ++rank) {
        CHECK(rank != ranks.end());
        const std::size_t member = std::get<2>(*rank);
        if (!result_[member].contains(at)) chosen.push_back(member);
      }
      for (const std::size_t member : chosen) {
        ranks.erase(rank_of(member));
        give(member, at);
        ranks.insert(rank_of(member));
      }
    }
  }

 private:
  void keep(std::size_t member, const Partitions& current, std::size_t load_max) {
    for (const PartitionId& at : current) {
      if (loads_.at(member) >= load_max) return;
      const auto vacancies = vacancies_.find(at);
      if (vacancies == vacancies_.end() || vacancies->second == 0) continue;
      if (!result_[member].contains(at)) give(member, at);
    }
  }

  void give(std::size_t member, const PartitionId& at) {
    result_[member].insert(at);
    ++loads_.at(member);
    --vacancies_.at(at);
  }

  std::vector<Partitions>& result_;
  std::map<PartitionId, std::size_t> vacancies_;  // It counts the members that each still needs.
  std::map<std::size_t, std::size_t> loads_;  // It counts each member's partitions of this pool.
  std::size_t load_min_ = 0;
  std::size_t extra_count_ = 0;  // So many members get one partition more than `load_min_`.
};

}  // namespace

std::vector<Partitions> assign_shares(const std::vector<ShareSubscriber>& subscribers,
                                      const AssignablePartitions& assignable) {
  std::map<base::Uuid, std::vector<std::size_t>> members_by_topic;
  for (std::size_t i = 0; i < subscribers.size(); ++i) {
    for (const base::Uuid& topic_id : subscribers[i].topics)
      members_by_topic[topic_id].push_back(i);
  }
  std::map<std::vector<std::size_t>, std::vector<PartitionId>> pools;
  for (auto& [topic_id, members] : members_by_topic) {
    std::vector<PartitionId>& partitions = pools[std::move(members)];
    for (const std::int32_t index : assignable.at(topic_id))
      partitions.push_back({topic_id, index});
  }
  std::vector<Partitions> result(subscribers.size());
  for (const auto& [members, partitions] : pools) {
    if (partitions.empty()) continue;
    SharePool pool(members, partitions, result);
    pool.keep_current(subscribers);
    pool.fill_vacancies();
  }
  return result;
}

}  // namespace broker::group
