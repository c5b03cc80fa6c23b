#include "tests/sim/cluster/product/product_workload.h"

#include <memory>

#include "tests/sim/cluster/product/audit.h"
#include "tests/sim/cluster/product/link_procedures.h"
#include "tests/sim/cluster/product/procedures.h"

namespace sim {

void run_product(World& world) {
  const auto deployment = std::make_unique<product::Deployment>(world);
  product::Deployment& run = *deployment;
  set_up_primary(run);
  run.start_applications();
  run.await_steps(*run.shop, 2);
  const bool has_link = run.features.link;
  for (auto count = has_link ? run.random.below(2) : 3; count > 0; --count) run_routine(run);
  const bool restores = run.features.tiering && run.random.chance(has_link ? 1 : 2, 3);
  const bool restores_first = run.random.chance(1, 2);
  if (restores && restores_first) restore_primary(run);
  if (has_link && !world.failed()) switch_regions(run);
  if (restores && !restores_first) restore_primary(run);
  run_routine(run);
  audit(run);
}

}  // namespace sim
