// Proves that unit tests find the seeded defects of queues that no workload looks for.
#include "tests/sim/gtest_mutants.h"

int main(int argc, char** argv) {
  constexpr const char* kMutants[] = {
      "share-group-forgets-deleted-topics", "share-group-skips-awaited-topics",
      "share-last-delivery-not-alone", "share-removal-not-counted", "share-renews-finished"};
  return sim::try_mutants(kMutants, argc, argv);
}
