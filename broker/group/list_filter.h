// Applies the filters of ListGroups by state and by type.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/text.h"

namespace broker::group {

// These are all the states and types that a group can be listed with.
inline constexpr std::string_view kListedWords[] = {"Empty",
                                                    "PreparingRebalance",
                                                    "CompletingRebalance",
                                                    "Stable",
                                                    "Assigning",
                                                    "Reconciling",
                                                    "NotReady",
                                                    "classic",
                                                    "consumer",
                                                    "share",
                                                    "streams"};

// An empty filter passes everything. Case does not matter.
inline bool passes_filter(const std::vector<std::string>& filter, std::string_view word) {
  return filter.empty() || std::ranges::any_of(filter, [&](std::string_view wanted) {
           return base::equals_ignoring_case(wanted, word);
         });
}

}  // namespace broker::group
