// The operator and the world of test_world.h, taking turns.
#pragma once

#include "operator/plan/test_world.h"

namespace kube::test {

inline constexpr int kStepsMax = 400;

// How many actions of a plan are done before the operator is killed: all, or the first `left`.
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
    life.left = -1;  // another one takes over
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

// Never two of a kind away at once.
inline auto one_at_a_time(World& world) {
  return [&world] {
    EXPECT_LE(world.not_ready("broker"), 1);
    EXPECT_LE(world.not_ready("controller"), 1);
  };
}

}  // namespace kube::test
