// The bounds of the administrative operations, each with its reason.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace admin {

// A description must work on a cluster with a dead broker. By default it waits this long for a
// broker, and then does without what only that broker knows.
inline constexpr std::chrono::milliseconds kBrokerTimeout{5000};

// A leader that was just elected may not know it yet, so it is asked this often.
inline constexpr int kLeaderAttemptsMax = 4;

// One request names at most this many groups, so that neither a coordinator nor the caller's
// executor works on one message for long. More groups take several requests.
inline constexpr std::size_t kGroupsPerRequestMax = 1000;

// One round of a redrive takes at most this many dead letters, or copies of about this size. That
// bounds its memory, and the records that are sent twice if it is killed.
inline constexpr std::size_t kRedriveRoundLettersMax = 1000;
inline constexpr std::int32_t kRedriveRoundBytesMax = 4 << 20;
// No topic has a longer name, so a record that names one is no dead letter.
inline constexpr std::size_t kTopicNameBytesMax = 249;
// A redrive explains this many of the dead letters that it skips, and counts the others.
inline constexpr std::size_t kRedriveReasonsMax = 10;

// A controller that has not answered its leader for this long counts as down.
inline constexpr std::int64_t kControllerSilenceMaxMs = 2000;

// A mirror of a busy topic is always a little behind. It has caught up if it has every record that
// the source had this long ago.
inline constexpr std::int64_t kCaughtUpLagMaxMs = 1000;

}  // namespace admin
