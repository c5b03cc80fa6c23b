// The bounds of the console's API, each with its reason.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace gateway::console_api {

// A page waits this long for a broker, and then shows what the others know, with a warning.
inline constexpr std::chrono::milliseconds kBrokerTimeout{2000};
// The same applies to the controller. An election of a new one usually fits into this time.
inline constexpr std::chrono::milliseconds kControllerTimeout{3000};
// What a page cannot do without is tried for this long. The page then fails with status 503.
inline constexpr std::chrono::milliseconds kReadTimeout{6000};
// A change is tried for this long, which stays below the 30 s after which many proxies give up.
inline constexpr std::chrono::milliseconds kChangeTimeout{20'000};
// Brokers learn of a change a moment after the controller has accepted it. A route waits at most
// this long until one of them shows the change, and succeeds either way.
inline constexpr std::chrono::milliseconds kVisibilityTimeout{2000};

// A list has this many items unless the request says otherwise. A larger limit is refused.
inline constexpr std::int64_t kPageItemsDefault = 50;
inline constexpr std::int64_t kPageItemsMax = 500;
// A page asks for the offsets and sizes of at most this many partitions, so that it occupies the
// reactor only briefly. Beyond that it leaves them out, with a warning.
inline constexpr std::size_t kDetailedPartitionsMax = 100'000;
// A finding names this many partitions, as the controller's findings do.
inline constexpr std::size_t kFindingPartitionsMax = 100;
// A row of the list of groups names this many topics, which keeps the list small.
inline constexpr std::size_t kGroupTopicsShownMax = 5;

// An array or a map in a request has at most this many items. A longer one is refused.
inline constexpr std::size_t kRequestItemsMax = 10'000;
// The Kafka protocol cannot carry a longer string. A longer one is refused.
inline constexpr std::size_t kStringBytesMax = 32'767;

}  // namespace gateway::console_api
