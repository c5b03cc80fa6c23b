// Runs the operator and the world of test_world.h in turns.
#pragma once

#include "operator/plan/test_world.h"

namespace kube::test {

inline constexpr int kStepsMax = 400;

// The operator is killed after the first `left` actions of a plan, or never if `left` is negative.
struct Life {
  int left = -1;
};

// Lets operator and world take turns until both have nothing to do. `watch` sees every moment.
template <class Watch>
void run(World& world, Life life, Watch watch) {
  for (int i = 0; i < kStepsMax; ++i) {
    const Plan plan = world.plan();
    for (const Action& action : plan.actions) {
      if (life.left == 0) break;
      if (life.left > 0) --life.left;
      world.act(action);
      watch();
    }
    life.left = -1;  // Another operator takes over.
    const bool moved = world.step();
    watch();
    if (!moved && plan.actions.empty()) return;
  }
  const Plan plan = world.plan();
  for (const Action& each : plan.actions) ADD_FAILURE() << "still to do: " << describe(each);
  FAIL() << "does not come to rest: " << world.cluster["status"].dump(1);
}

inline void run(World& world) {
  run(world, {}, [] {});
}

inline World installed(Json spec = Json::object()) {
  World world(std::move(spec));
  run(world);
  world.done.clear();
  world.restarted.clear();
  return world;
}

// Deletes the Cluster, which leaves only the PVCs, and applies one of the same name.
inline void apply_again(World& world, Json spec) {
  std::erase_if(world.objects,
                [](const auto& each) { return !each.first.starts_with("PersistentVolumeClaim/"); });
  for (auto& [id, broker] : world.brokers) broker.fenced = true;
  world.cluster = World(std::move(spec)).cluster;
  world.cluster["metadata"]["uid"] = "u-again";
}

// Leaves the PVCs as earlier releases wrote them.
inline void remove_copies(World& world) {
  for (auto& [key, object] : world.objects) {
    if (key.starts_with("PersistentVolumeClaim/"))
      object["metadata"]["annotations"].erase(annotation::kSavedState);
  }
}

// Checks that at most one broker and one controller are unready at a time.
inline auto one_at_a_time(World& world) {
  return [&world] {
    EXPECT_LE(world.not_ready("broker"), 1);
    EXPECT_LE(world.not_ready("controller"), 1);
  };
}

}  // namespace kube::test
