// The bounds on what the cleanup keeps in memory.
#pragma once

#include <cstddef>

namespace broker::tier {

// This many orphans wait for their grace at one time. The search then pauses until some are gone.
inline constexpr std::size_t kWaitingOrphansMax = 50'000;
// This many folders of other programs are remembered. Further ones are listed again in each pass.
inline constexpr std::size_t kForeignFoldersMax = 50'000;

}  // namespace broker::tier
