// Proves that directed tests find the seeded defects of links that random faults rarely reach.
#include "tests/sim/gtest_mutants.h"

int main(int argc, char** argv) {
  constexpr const char* kMutants[] = {"follower-keeps-another-copy", "link-does-not-clamp-groups",
                                      "link-trusts-stored-offsets",  "link-follows-after-failover",
                                      "link-believes-one-broker",    "link-passes-deleted-inputs"};
  return sim::try_mutants(kMutants, argc, argv);
}
