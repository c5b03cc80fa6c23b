// Balances the active tasks. Each member gets a quota first. Then only tasks without a member, and
// those of members above their quota, move to members below theirs.
#include <algorithm>
#include <cstddef>
#include <functional>
#include <optional>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include "broker/group/streams/assign/placement.h"
#include "common/base/check.h"

namespace broker::group {
namespace {

class ActiveTaskBalancer {
 public:
  explicit ActiveTaskBalancer(TaskPlacement& placement)
      : placement_(placement),
        count_(placement.members.size()),
        warmups_(placement.members.size()),
        standbys_(placement.members.size()) {
    for (PlacedTask& task : placement_.tasks) {
      task.active = task.previous_active;
      if (task.active) ++count_[*task.active];
      if (task.previous_warmup) ++warmups_[*task.previous_warmup];
      for (const std::size_t member : task.previous_standbys) ++standbys_[member];
      leaving_order_.push_back(&task);
    }
    // A member gives up its highest partitions first, and so keeps a part of every subtopology.
    std::ranges::sort(leaving_order_, std::greater(), [](const PlacedTask* task) {
      return std::tie(task->id.partition, task->id.subtopology);
    });
  }

  void run() {
    set_quotas();
    for (PlacedTask* task : leaving_order_) {
      if (task->previous_warmup) try_move(*task, *task->previous_warmup);
    }
    move_within_processes();
    for (PlacedTask* task : leaving_order_) {
      for (const std::size_t member : task->previous_standbys) try_move_near(*task, member);
    }
    for (PlacedTask* task : leaving_order_) {
      for (const std::size_t member : task->reporters) try_move_near(*task, member);
    }
    for (PlacedTask* task : leaving_order_) {
      if (task->active && is_movable(*task)) --count_[*std::exchange(task->active, std::nullopt)];
    }
    deal_the_rest();
  }

 private:
  // The members for which this is highest have the best use for a task beyond the even share.
  std::tuple<bool, bool, std::size_t> claim(std::size_t member, std::size_t share) const {
    return {count_[member] > share, count_[member] + warmups_[member] > share, standbys_[member]};
  }

  // Every member gets the even share. The remainder is divided among the processes in proportion to
  // their members, and rounded up for those with the best claims.
  void set_quotas() {
    const std::size_t members = placement_.members.size();
    const std::size_t share = placement_.tasks.size() / members;
    const std::size_t remainder = placement_.tasks.size() % members;
    const auto by_claim = [&](std::size_t member) {
      return std::pair(claim(member, share), members - member);
    };
    quota_.assign(members, share);
    std::size_t left = remainder;
    std::vector<std::size_t> candidates;
    for (std::vector<std::size_t> process : placement_.processes) {
      std::ranges::sort(process, std::greater(), by_claim);
      const std::size_t certain = remainder * process.size() / members;
      for (std::size_t i = 0; i < certain; ++i) ++quota_[process[i]];
      left -= certain;
      if (remainder * process.size() % members != 0) candidates.push_back(process[certain]);
    }
    std::ranges::sort(candidates, std::greater(), by_claim);
    CHECK(left <= candidates.size());
    for (std::size_t i = 0; i < left; ++i) ++quota_[candidates[i]];

    below_quota_.resize(placement_.processes.size());
    for (std::size_t member = 0; member < members; ++member) {
      if (count_[member] >= quota_[member]) continue;
      below_quota_[placement_.process_of[member]].emplace(count_[member], member);
    }
  }

  bool is_movable(const PlacedTask& task) const {
    return !task.active || count_[*task.active] > quota_[*task.active];
  }

  void try_move(PlacedTask& task, std::size_t member) {
    if (!is_movable(task) || count_[member] >= quota_[member]) return;
    if (task.active) --count_[*task.active];
    task.active = member;
    auto& waiting = below_quota_[placement_.process_of[member]];
    waiting.erase({count_[member], member});
    if (++count_[member] < quota_[member]) waiting.emplace(count_[member], member);
  }

  // The members of a process share its state directory, so any of them is as good as `member`.
  void try_move_near(PlacedTask& task, std::size_t member) {
    try_move(task, member);
    const auto& waiting = below_quota_[placement_.process_of[member]];
    if (!waiting.empty()) try_move(task, waiting.begin()->second);
  }

  void move_within_processes() {
    for (PlacedTask* task : leaving_order_) {
      if (task->previous_warmup) try_move_near(*task, *task->previous_warmup);
      if (task->active) try_move_near(*task, *task->active);
    }
  }

  // Deals the tasks in the order of their IDs, so that each subtopology spreads over the processes.
  void deal_the_rest() {
    constexpr std::size_t kScale = 1 << 20;
    std::vector<std::size_t> dealt(placement_.processes.size());
    std::set<std::pair<std::size_t, std::size_t>> queue;  // An entry is a load and a process.
    const auto enqueue = [&](std::size_t process) {
      if (below_quota_[process].empty()) return;
      queue.emplace(dealt[process] * kScale / placement_.processes[process].size(), process);
    };
    for (std::size_t process = 0; process < dealt.size(); ++process) enqueue(process);
    for (PlacedTask& task : placement_.tasks) {
      if (task.active) continue;
      CHECK(!queue.empty());
      const std::size_t process = queue.extract(queue.begin()).value().second;
      try_move(task, below_quota_[process].begin()->second);
      ++dealt[process];
      enqueue(process);
    }
  }

  TaskPlacement& placement_;
  // The index of these four is a member's. The last two count its tasks in the last target.
  std::vector<std::size_t> quota_;
  std::vector<std::size_t> count_;
  std::vector<std::size_t> warmups_;
  std::vector<std::size_t> standbys_;
  std::vector<PlacedTask*> leaving_order_;
  // For each process, this has the count and the index of every member below its quota.
  std::vector<std::set<std::pair<std::size_t, std::size_t>>> below_quota_;
};

}  // namespace

void place_active_tasks(TaskPlacement& placement) { ActiveTaskBalancer(placement).run(); }

}  // namespace broker::group
