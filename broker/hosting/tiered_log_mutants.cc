// Proves that the unit tests of tiered logs and replicas find each of their seeded defects.
#include "tests/sim/gtest_mutants.h"

namespace {

constexpr const char* kTieredLogMutants[] = {
    "tier-frees-uncopied-segments",       "tier-forgets-the-local-start",
    "tier-starts-without-producers",      "tier-exports-damaged-batches",
    "tier-copies-unstable-records",       "tier-leads-without-manifest",
    "tier-drops-although-it-must-refuse", "tier-wait-ends-behind-the-bucket",
};

}  // namespace

int main(int argc, char** argv) { return sim::try_mutants(kTieredLogMutants, argc, argv); }
