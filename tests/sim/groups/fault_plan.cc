#include "tests/sim/groups/fault_plan.h"

#include <algorithm>
#include <chrono>

namespace sim {

using std::chrono::milliseconds;

namespace {

constexpr std::chrono::seconds kFaultyTime{180};
constexpr std::chrono::seconds kRecoveryTime{120};
constexpr milliseconds kFastSync{20};

}  // namespace

GroupFaultPlan::GroupFaultPlan(World& world, const broker::group::Config& config,
                               base::Duration slow_sync)
    : world_(world),
      random_(world.random("groups")),
      server_(world, config),
      slow_sync_(slow_sync) {}

void GroupFaultPlan::run_with_faults() {
  schedule_fault();
  schedule_comparison();
  world_.run_for(kFaultyTime);
  faulty_ = false;
  server_.set_sync_max(kFastSync);
}

bool GroupFaultPlan::await_stable_groups(const std::vector<std::string>& group_ids) {
  if (world_.failed()) return false;
  const auto exists = [this](const std::string& id) {
    return server_.core().groups().find(id) != nullptr;
  };
  const bool settled = world_.run_until(
      [&] {
        return server_.is_up() && std::ranges::all_of(group_ids, exists) && everybody_settled();
      },
      kRecoveryTime);
  if (world_.failed()) return false;
  if (!settled) {
    const std::string detail = server_.is_up() ? states() : "the server is down";
    world_.fail(Verdict::kNoProgress, "the groups did not become stable: " + detail);
    return false;
  }
  compare_with_log();
  return true;
}

void GroupFaultPlan::schedule_fault() {
  world_.after(milliseconds(random_.between(1'000, 15'000)), [this] {
    if (!faulty_) return;
    before_fault();
    if (server_.is_up()) {
      switch (random_.below(3)) {
        case 0:
          server_.crash(milliseconds(random_.between(10, 5'000)));
          break;
        case 1:
          server_.break_next_sync();
          break;
        default:
          server_.set_sync_max(random_.chance(1, 3) ? slow_sync_ : base::Duration(kFastSync));
      }
    }
    schedule_fault();
  });
}

void GroupFaultPlan::schedule_comparison() {
  world_.after(milliseconds(random_.between(100, 3'000)), [this] {
    if (!faulty_) return;
    if (server_.is_up()) compare_with_log();
    schedule_comparison();
  });
}

void GroupFaultPlan::compare_with_log() {
  const auto replayed = server_.replayed();
  for (const auto& [group_id, live] : server_.core().groups()) {
    const auto fail = [&](const char* what) {
      world_.fail(Verdict::kIncorrect, "replayed, " + group_id + " " + what);
    };
    const broker::group::Group* found = replayed->groups().find(group_id);
    if (found == nullptr) {
      if (live->logged) fail("is not in the log");
      continue;
    }
    const auto& live_offsets = server_.core().offsets().of(group_id).committed;
    if (replayed->offsets().of(group_id).committed != live_offsets) fail("has other offsets");
    if (!has_same_members(*live, *found)) fail("has other members");
  }
}

}  // namespace sim
