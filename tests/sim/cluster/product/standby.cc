#include "tests/sim/cluster/product/standby.h"

#include <cstdint>
#include <string>

#include "common/admin/groups.h"
#include "common/admin/seek.h"
#include "tests/sim/cluster/product/procedures.h"

namespace sim::product {

void set_up_standby(Deployment& run) {
  Region& region = run.add_region();
  run.set_regions(*run.primary, &region);
  set_up_clients(run, region);
  if (!run.features.security) return run.prepare_shop(region);
  run.await("a topic is not created",
            [&] { return region.create_topic(kPayroll, 1, 3, {}) ? "" : kPayroll; });
  run.insist(region, "create a group", [](client::Client& kafka) {
    return admin::commit_seek(kafka, kPayroll, {{{kPayroll, 0}, 0}});
  });
}

void match_partition_counts(Deployment& run) {
  for (const std::string& topic : run.features.topics()) {
    run.await("no partition is added", [&] {
      const auto count =
          static_cast<std::int32_t>(run.standby->image().topic(topic)->partitions.size());
      if (run.primary->image().partition(topic, count - 1) != nullptr) return "";
      run.primary->add_partitions(topic, count);
      run.run_for_up_to(4000);
      return "the source has too few";
    });
  }
}

void check_payroll_is_private(Deployment& run) {
  client::Client& kafka = new_application_client(*run.primary, run.features, "visitor");
  run.await("a user without rights is not refused", [&] {
    const auto offsets = run.attempt(kafka, client::fetch_committed(kafka, kPayroll, false));
    if (offsets) run.facts.wrong("the source's ACLs give access to a group of the other cluster");
    const bool is_refused =
        !offsets && offsets.error().code == wire::ErrorCode::kGroupAuthorizationFailed;
    return is_refused ? "" : objection_of(offsets);
  });
}

}  // namespace sim::product
