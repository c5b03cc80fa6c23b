// The bounds of authentication and authorization, each with its reason.
#pragma once

#include <chrono>
#include <cstddef>

namespace gateway {

// Each caller has connections to the brokers. Beyond this number the longest idle one is dropped,
// and if none is idle, a new one gets 429.
inline constexpr std::size_t kCallersMax = 1000;
inline constexpr std::chrono::minutes kCallerIdleTimeout{5};
// An authentication costs milliseconds of CPU, so only so many run at once. Others get 429.
inline constexpr std::size_t kAuthenticationsMax = 256;
// The brokers check a caller's credentials again after this time, so a deleted user or an expired
// token stops working.
inline constexpr std::chrono::seconds kCredentialsTrustedFor{30};
// The brokers' answer about a permission is used for this long, but a refusal only briefly, so that
// a new ACL works at once.
inline constexpr std::chrono::seconds kPermissionTrustedFor{5};
inline constexpr std::chrono::milliseconds kRefusalTrustedFor{200};
// While no broker answers, earlier answers hold for this long, so that schemas can still be read.
inline constexpr std::chrono::minutes kAnswersTrustedInOutage{5};
// A check that has an earlier answer to fall back on waits only so long.
inline constexpr std::chrono::seconds kRecheckTimeout{2};
// A caller's answers are all dropped when their names exceed this size.
inline constexpr std::size_t kPermissionBytesMax = 1 << 20;

// A console session ends after a working day. Browsers drop a larger cookie.
inline constexpr std::chrono::hours kSessionLifetime{12};
inline constexpr std::size_t kCookieBytesMax = 4000;

}  // namespace gateway
