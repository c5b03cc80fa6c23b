// Places the standby tasks. They start where their state is, and missing ones are added. Then
// single standbys move for as long as that spreads a task over more tag values, or evens out the
// members' loads. A group that has not changed therefore keeps its standbys.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "broker/group/streams/assign/limits.h"
#include "broker/group/streams/assign/placement.h"
#include "common/base/mutant.h"

namespace broker::group {
namespace {

// The values that the processes have for one rack-aware tag.
struct RackTag {
  std::vector<std::optional<std::size_t>> value_of;  // The index is a process's.
  std::size_t value_count = 0;
};

// A process has the tags of its first member.
RackTag read_rack_tag(const TaskPlacement& placement, std::string_view key) {
  RackTag tag;
  std::map<std::string_view, std::size_t> values;
  for (const auto& process : placement.processes) {
    const auto& tags = placement.members[process.front()].tags;
    const auto found = tags.find(key);
    tag.value_of.emplace_back();
    if (found == tags.end()) continue;
    tag.value_of.back() = values.emplace(found->second, values.size()).first->second;
  }
  tag.value_count = values.size();
  return tag;
}

class StandbyTaskBalancer {
 public:
  StandbyTaskBalancer(TaskPlacement& placement, const TaskAssignorOptions& options)
      : placement_(placement),
        replicas_(static_cast<std::size_t>(options.standby_replicas)),
        load_(placement.members.size()),
        process_load_(placement.processes.size()),
        members_by_load_(placement.processes.size()) {
    for (const auto& key : options.rack_aware_tags) {
      RackTag tag = read_rack_tag(placement, key);
      if (tag.value_count > 0) tags_.push_back(std::move(tag));
    }
    for (const PlacedTask& task : placement_.tasks) {
      ++load_[*task.active];
      if (task.warmup) ++load_[*task.warmup];
    }
    for (std::size_t member = 0; member < load_.size(); ++member) {
      process_load_[process_of(member)] += load_[member];
      members_by_load_[process_of(member)].emplace(load_[member], member);
    }
    for (std::size_t process = 0; process < process_load_.size(); ++process) {
      processes_by_load_.insert(rank(process));
    }
  }

  void run() {
    for (PlacedTask& task : placement_.tasks) {
      if (!task.is_stateful) continue;
      for (const std::size_t member : task.previous_standbys) try_add(task, member);
      if (task.previous_active) try_add(task, *task.previous_active);
      if (task.previous_warmup) try_add(task, *task.previous_warmup);
      for (const std::size_t member : task.reporters) try_add(task, member);
    }
    for (PlacedTask& task : placement_.tasks) {
      while (task.is_stateful && task.standbys.size() < replicas_) {
        const auto best = find_best(task);
        if (!best) break;
        add(task, *best);
      }
    }
    while (comparisons_ < kStandbyComparisonsMax && improve()) {
    }
  }

 private:
  // Processes are ordered by the load of their least loaded member, then by their mean load.
  using Rank = std::tuple<std::size_t, std::size_t, std::size_t>;

  Rank rank(std::size_t process) const {
    constexpr std::size_t kScale = 1 << 20;
    return {members_by_load_[process].begin()->first,
            process_load_[process] * kScale / placement_.processes[process].size(), process};
  }

  std::size_t process_of(std::size_t member) const { return placement_.process_of[member]; }

  void set_load(std::size_t member, std::size_t load) {
    constexpr std::int64_t kCostInComparisons = 10;
    comparisons_ += kCostInComparisons;
    const std::size_t process = process_of(member);
    processes_by_load_.erase(rank(process));
    members_by_load_[process].erase({load_[member], member});
    process_load_[process] = process_load_[process] - load_[member] + load;
    load_[member] = load;
    members_by_load_[process].emplace(load, member);
    processes_by_load_.insert(rank(process));
  }

  bool has_copy(const PlacedTask& task, std::size_t process) const {
    if (process_of(*task.active) == process && !MUTANT("streams-standby-beside-active"))
      return true;
    if (task.warmup && process_of(*task.warmup) == process) return true;
    return std::ranges::any_of(task.standbys,
                               [&](std::size_t member) { return process_of(member) == process; });
  }

  void add(PlacedTask& task, std::size_t member) {
    task.standbys.push_back(member);
    set_load(member, load_[member] + 1);
  }

  void try_add(PlacedTask& task, std::size_t member) {
    if (task.standbys.size() < replicas_ && !has_copy(task, process_of(member))) add(task, member);
  }

  // Returns the different values of a tag among the active task and its standbys.
  std::vector<std::size_t> values_in_use(const PlacedTask& task, const RackTag& tag) const {
    std::vector<std::size_t> values;
    const auto note = [&](std::size_t member) {
      const auto& value = tag.value_of[process_of(member)];
      if (value && std::ranges::count(values, *value) == 0) values.push_back(*value);
    };
    note(*task.active);
    for (const std::size_t member : task.standbys) note(member);
    return values;
  }

  // Returns the member for one more standby. It is in a process that adds the most tag values, and
  // has the least load among those. `incumbent` wins a tie.
  std::optional<std::size_t> find_best(const PlacedTask& task,
                                       std::optional<std::size_t> incumbent = std::nullopt) {
    std::vector<std::vector<std::size_t>> in_use;
    in_use.reserve(tags_.size());
    std::size_t gain_max = 0;
    for (const RackTag& tag : tags_) {
      in_use.push_back(values_in_use(task, tag));
      if (in_use.back().size() < tag.value_count) ++gain_max;
    }
    const auto gain_of = [&](std::size_t process) {
      std::size_t gain = 0;
      for (std::size_t i = 0; i < tags_.size(); ++i) {
        const auto& value = tags_[i].value_of[process];
        if (value && std::ranges::count(in_use[i], *value) == 0) ++gain;
      }
      return gain;
    };
    std::optional<std::size_t> best = incumbent;
    std::size_t best_gain = best ? gain_of(process_of(*best)) : 0;
    for (const auto& [load, mean, process] : processes_by_load_) {
      comparisons_ += 1 + static_cast<std::int64_t>(tags_.size());
      const bool is_lighter = !best || load < load_[*best];
      if (best && comparisons_ >= kStandbyComparisonsMax) break;
      if (!is_lighter && best_gain == gain_max) break;
      if (has_copy(task, process)) continue;
      const std::size_t gain = gain_of(process);
      if (gain > best_gain || (gain == best_gain && is_lighter)) {
        best = members_by_load_[process].begin()->second;
        best_gain = gain;
      }
    }
    return best;
  }

  // Places each standby again while the others stay, and returns whether any has moved.
  bool improve() {
    bool has_moved = false;
    for (PlacedTask& task : placement_.tasks) {
      for (std::size_t left = task.standbys.size(); left > 0; --left) {
        if (comparisons_ >= kStandbyComparisonsMax) return false;
        const std::size_t member = task.standbys.front();
        task.standbys.erase(task.standbys.begin());
        set_load(member, load_[member] - 1);
        const std::size_t best = *find_best(task, member);
        add(task, best);
        has_moved = has_moved || best != member;
      }
    }
    return has_moved;
  }

  TaskPlacement& placement_;
  const std::size_t replicas_;
  std::vector<RackTag> tags_;
  std::vector<std::size_t> load_;  // This counts each member's tasks in all roles.
  std::vector<std::size_t> process_load_;
  // For each process, this has the load and the index of every member.
  std::vector<std::set<std::pair<std::size_t, std::size_t>>> members_by_load_;
  std::set<Rank> processes_by_load_;
  std::int64_t comparisons_ = 0;
};

}  // namespace

void place_standby_tasks(TaskPlacement& placement, const TaskAssignorOptions& options) {
  if (options.standby_replicas > 0) StandbyTaskBalancer(placement, options).run();
}

}  // namespace broker::group
