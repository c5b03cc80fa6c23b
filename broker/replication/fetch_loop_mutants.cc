// Proves that the tests of the fetch loop find defects: each seeded one (common/base/mutant.h) must
// make one of them fail, and none must fail without.
#include "tests/sim/gtest_mutants.h"

namespace {

constexpr const char* kMutants[] = {"repl-fetches-before-flush", "repl-ignores-errors",
                                    "repl-keeps-what-it-gave-up"};

}  // namespace

int main(int argc, char** argv) { return sim::try_mutants(kMutants, argc, argv); }
