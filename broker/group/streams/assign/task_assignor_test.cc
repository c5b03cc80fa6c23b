#include "broker/group/streams/assign/task_assignor.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/base/random.h"

namespace broker::group {
namespace {

constexpr std::int64_t kChangelogEnd = 1'000'000;

// A group whose members are named "process/thread". A process's first letter is its zone.
struct AssignedApplication {
  void start(const std::string& process, std::size_t threads = 1) {
    for (std::size_t i = 0; i < threads; ++i) {
      const std::string id = process + "/" + std::to_string(i);
      target[id];
      if (reports) offsets[id];
    }
  }
  void stop(const std::string& process) {
    std::erase_if(target, [&](const auto& each) { return process_of(each.first) == process; });
  }
  static std::string_view process_of(std::string_view id) { return id.substr(0, id.find('/')); }

  // Returns how many active tasks have left a member that is still there.
  std::size_t assign() {
    std::vector<TaskMember> members;
    for (const auto& [id, previous] : target) {
      const auto reported = offsets.find(id);
      members.push_back({.id = id,
                         .process_id = process_of(id),
                         .tags = {{"zone", std::string_view(id).substr(0, 1)}},
                         .previous = &previous,
                         .offsets = reported == offsets.end() ? nullptr : &reported->second});
    }
    TaskTarget next = assign_tasks(tasks, members, options);
    std::size_t moved = 0;
    for (const auto& [id, share] : target) {
      for (const TaskId& task : share.active) moved += !next.at(id).active.contains(task);
    }
    target = std::move(next);
    return moved;
  }

  // Every member reports that it is `lag` behind in all its tasks, and has no other state.
  void report(std::int64_t lag) {
    for (const auto& [id, share] : target) {
      TaskOffsets& reported = offsets[id] = {};
      for (const Tasks* role : {&share.active, &share.standby, &share.warmup}) {
        for (const TaskId& task : *role) {
          reported.offsets[task] = kChangelogEnd - lag;
          reported.end_offsets[task] = kChangelogEnd;
        }
      }
    }
  }

  std::size_t count(Tasks TaskAssignment::* role, std::string_view process = "") const {
    std::size_t sum = 0;
    for (const auto& [id, share] : target) {
      if (process.empty() || process_of(id) == process) sum += (share.*role).size();
    }
    return sum;
  }

  TopologyTasks tasks;
  TaskAssignorOptions options;
  bool reports = false;
  TaskTarget target;
  std::map<std::string, TaskOffsets> offsets;
};

constexpr auto kActiveRole = &TaskAssignment::active;
constexpr auto kStandbyRole = &TaskAssignment::standby;
constexpr auto kWarmupRole = &TaskAssignment::warmup;

// Checks what holds for every target, also during warm-ups.
void expect_valid_target(const AssignedApplication& app) {
  std::map<TaskId, std::multiset<std::string_view>> copies;
  std::map<TaskId, std::size_t> active;
  std::set<std::string_view> processes;
  for (const auto& [id, share] : app.target) {
    processes.insert(app.process_of(id));
    for (const TaskId& task : share.active) ++active[task];
    for (const Tasks* role : {&share.active, &share.standby, &share.warmup}) {
      for (const TaskId& task : *role) copies[task].insert(app.process_of(id));
    }
    if (share.warmup.empty()) continue;
    EXPECT_FALSE(has_caught_up_warmup(share.warmup, app.offsets.at(id),
                                      app.options.acceptable_recovery_lag));
  }
  EXPECT_LE(app.count(kWarmupRole), static_cast<std::size_t>(app.options.warmup_replicas));
  const auto wanted =
      std::min(processes.size(), static_cast<std::size_t>(1 + app.options.standby_replicas));
  std::size_t total = 0;
  for (const auto& [id, subtopology] : app.tasks) {
    for (std::int32_t partition = 0; partition < subtopology.count; ++partition, ++total) {
      const auto& holders = copies[{id, partition}];
      EXPECT_EQ((active[{id, partition}]), 1U);
      EXPECT_TRUE(std::ranges::adjacent_find(holders) == holders.end());
      EXPECT_GE(holders.size(), subtopology.is_stateful ? wanted : 1);
      EXPECT_LE(holders.size(), subtopology.is_stateful ? wanted + 1 : 1);
    }
  }
  EXPECT_EQ(copies.size(), total);
}

void expect_balanced_target(const AssignedApplication& app) {
  const std::size_t total = app.count(kActiveRole);
  const std::size_t members = app.target.size();
  std::map<std::string_view, std::size_t> threads;
  for (const auto& [id, share] : app.target) {
    ++threads[app.process_of(id)];
    EXPECT_GE(share.active.size(), total / members);
    EXPECT_LE(share.active.size(), (total + members - 1) / members);
  }
  for (const auto& [process, count] : threads) {
    EXPECT_GE(app.count(kActiveRole, process), total * count / members);
    EXPECT_LE(app.count(kActiveRole, process), (total * count + members - 1) / members);
  }
}

// Goal: a new process takes its share of each subtopology, and no other task moves.
TEST(TaskAssignor, MovesOnlyTheShareOfANewProcess) {
  AssignedApplication app{.tasks = {{"0", {6, false}}, {"1", {6, true}}}};
  app.start("a");
  app.start("b");
  app.assign();
  app.start("c");
  EXPECT_EQ(app.assign(), 4U);
  EXPECT_EQ(std::ranges::count(app.target["c/0"].active, "1", &TaskId::subtopology), 2);
  EXPECT_EQ(app.count(kWarmupRole), 0U);
}

// Goal: a second process gets work even if the first has a thread for every task.
TEST(TaskAssignor, SpreadsFewTasksOverProcesses) {
  AssignedApplication app{.tasks = {{"0", {4, false}}}};
  app.start("a", 4);
  app.assign();
  app.start("b", 4);
  EXPECT_EQ(app.assign(), 2U);
  EXPECT_EQ(app.count(kActiveRole, "b"), 2U);
}

// Goal: the tasks of a process that stops go to its standbys.
TEST(TaskAssignor, PromotesStandbys) {
  AssignedApplication app{.tasks = {{"0", {6, true}}}, .options = {.standby_replicas = 2}};
  for (const char* process : {"a", "b", "c", "d", "e", "f"}) app.start(process);
  app.assign();
  const TaskTarget before = app.target;
  app.stop("c");
  app.reports = true;
  app.report(0);
  EXPECT_EQ(app.assign(), 0U);
  const TaskId orphan = *before.at("c/0").active.begin();
  for (const auto& [id, share] : app.target) {
    EXPECT_TRUE(!share.active.contains(orphan) || before.at(id).standby.contains(orphan)) << id;
  }
}

// Goal: the three copies of a task are in three zones, however uneven the zones are.
TEST(TaskAssignor, SpreadsCopiesOverZones) {
  AssignedApplication app{.tasks = {{"0", {12, true}}},
                          .options = {.standby_replicas = 2, .rack_aware_tags = {"zone", "none"}}};
  for (const char* process : {"a1", "a2", "a3", "b1", "b2"}) app.start(process);
  app.assign();
  app.start("c1");
  app.assign();
  std::map<TaskId, std::set<char>> zones;
  for (const auto& [id, share] : app.target) {
    for (const TaskId& task : share.active) zones[task].insert(id[0]);
    for (const TaskId& task : share.standby) zones[task].insert(id[0]);
  }
  ASSERT_EQ(zones.size(), 12U);
  for (const auto& [task, used] : zones) EXPECT_EQ(used.size(), 3U) << task.partition;
}

// Goal: a stateful task moves only after its warm-up, also across a change of coordinator.
TEST(TaskAssignor, WarmsUpBeforeMoving) {
  AssignedApplication app{.tasks = {{"0", {6, true}}}, .reports = true};
  app.start("a");
  app.assign();
  app.report(0);
  app.start("b");
  EXPECT_EQ(app.assign(), 0U);
  const Tasks warming = app.target["b/0"].warmup;
  EXPECT_EQ(warming.size(), 2U);

  app.report(10'001);
  EXPECT_FALSE(has_caught_up_warmup(warming, app.offsets["b/0"], 10'000));
  EXPECT_EQ(app.assign(), 0U);
  app.offsets.clear();
  EXPECT_EQ(app.assign(), 0U);
  EXPECT_EQ(app.target["b/0"].warmup, warming);

  app.report(10'000);
  EXPECT_TRUE(has_caught_up_warmup(warming, app.offsets["b/0"], 10'000));
  EXPECT_EQ(app.assign(), 2U);
  EXPECT_EQ(app.target["b/0"].active, warming);
  EXPECT_EQ(app.count(kWarmupRole), 1U);
}

// Goal: offsets that a client does not know never count as caught up.
TEST(TaskAssignor, IgnoresUnknownOffsets) {
  const TaskId task{"0", 0};
  const std::pair<std::int64_t, std::int64_t> cases[] = {
      {5, -1}, {INT64_MAX, INT64_MAX}, {INT64_MAX, 50}, {INT64_MIN, 50}};
  for (const auto& [offset, end] : cases) {
    EXPECT_FALSE(has_caught_up_warmup({task}, {{{task, offset}}, {{task, end}}}, 10));
  }
  EXPECT_TRUE(has_caught_up_warmup({task}, {{}, {{task, 10}}}, 10));
}

// Goal: after any change, every target is valid, the warm-ups end in a balanced one, and that one
// stays. Method: processes start and stop at random, and subtopologies grow and shrink.
TEST(TaskAssignor, ConvergesAfterRandomChanges) {
  for (std::uint64_t seed = 1; seed <= 100 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    base::Random random(seed);
    const auto below = [&](std::uint64_t n) { return static_cast<std::int32_t>(random.below(n)); };
    AssignedApplication app{.options = {.standby_replicas = below(3), .warmup_replicas = below(4)},
                            .reports = random.chance(2, 3)};
    if (random.chance(1, 2)) app.options.rack_aware_tags = {"zone"};
    app.start("a", 1 + random.below(3));
    for (int change = 0; change < 10; ++change) {
      const std::string process = {"abc"[below(3)], "12"[below(2)]};
      if (random.chance(1, 2)) app.stop(process);
      if (random.chance(2, 3)) app.start(process, 1 + random.below(3));
      const std::int32_t index = below(3);
      if (random.chance(1, 2)) app.tasks[std::to_string(index)] = {1 + below(9), index > 0};
      app.assign();
      expect_valid_target(app);
      for (int round = 0; app.count(kWarmupRole) > 0; ++round) {
        ASSERT_LT(round, 30);
        app.report(0);
        app.assign();
        expect_valid_target(app);
      }
      expect_balanced_target(app);
      const TaskTarget settled = app.target;
      app.assign();
      EXPECT_TRUE(app.target == settled);
    }
  }
}

// Goal: a group that exhausts the bound on comparisons still gets all its standbys. Method: the
// only process of the second zone is always the most loaded, so every search passes all others.
TEST(TaskAssignor, CompletesALargeGroup) {
  AssignedApplication app{.tasks = {{"0", {2'000, true}}},
                          .options = {.standby_replicas = 1, .rack_aware_tags = {"zone"}}};
  for (int i = 0; i < 600; ++i) app.start("a" + std::to_string(i));
  app.start("b");
  app.assign();
  expect_valid_target(app);
  EXPECT_EQ(app.count(kStandbyRole), 2'000U);
}

}  // namespace
}  // namespace broker::group
