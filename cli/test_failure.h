// Lets tests assert on the Failure that a call throws.
#pragma once

#include <string>

#include "common/cli/failure.h"

namespace cli {

// Returns the message and the hint, or "no failure".
std::string failure_of(const auto& call) {
  try {
    call();
  } catch (const Failure& failure) {
    return failure.message() + "; " + failure.hint();
  }
  return "no failure";
}

}  // namespace cli
