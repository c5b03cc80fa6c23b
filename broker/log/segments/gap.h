// A gap is a range of offsets whose segment files were lost. A log holds an empty segment without
// files in their place, and refuses everything that would pass over it, until
// broker/replication/gap_repairer.h has filled it.
#pragma once

#include <string>

#include "common/base/ids.h"

namespace broker {

struct Gap {
  base::Offset from;
  base::Offset until;  // This end is exclusive.

  std::string to_string() const {
    return std::to_string(from.value()) + " to " + std::to_string(until.value() - 1);
  }
  friend bool operator==(const Gap&, const Gap&) = default;
};

}  // namespace broker
