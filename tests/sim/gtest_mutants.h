// For programs which prove that their unit tests find seeded defects (common/base/mutant.h).
#pragma once

#include <fcntl.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdio>
#include <span>

#include "common/base/mutant.h"
#include "tests/sim/mutant_child.h"

namespace sim {

// The tests run in a child process, because a defect may well abort.
inline bool tests_fail_with(const char* mutant, int argc, char** argv) {
  const pid_t child = ::fork();
  if (child == 0) {
    // If these were closed, a death test would take them for its pipe, and never end.
    const int nowhere = ::open("/dev/null", O_WRONLY | O_CLOEXEC);
    ::dup2(nowhere, STDOUT_FILENO);
    ::dup2(nowhere, STDERR_FILENO);
    base::active_mutant = mutant;
    testing::InitGoogleTest(&argc, argv);
    ::_exit(RUN_ALL_TESTS());
  }
  return child_finds(mutant, child);
}

// Returns the exit code, which is 0 if the tests fail with each defect and pass without one.
inline int try_mutants(std::span<const char* const> mutants, int argc, char** argv) {
  int wrong = 0;
  if (tests_fail_with("", argc, argv)) {
    std::printf("the tests fail without a defect\n");
    ++wrong;
  }
  for (const char* mutant : mutants) {
    const bool found = tests_fail_with(mutant, argc, argv);
    std::printf("%-30s %s\n", mutant, found ? "found" : "missed");
    wrong += found ? 0 : 1;
  }
  return wrong == 0 ? 0 : 1;
}

}  // namespace sim
