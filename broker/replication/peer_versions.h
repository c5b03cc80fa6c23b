// Lists the API versions that brokers use among themselves, each with the feature version
// (moldau.version) that allows it. A new API version gets a new row. The old row stays for as long
// as its feature version is supported.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>

#include "common/wire/msg/api_versions_response.h"

namespace broker {

struct PeerVersion {
  std::int16_t key;
  std::int16_t version;
  std::int16_t level;
};
inline constexpr PeerVersion kPeerVersions[] = {
    {.key = 0, .version = 13, .level = 8},      // Produce, for dead letters
    {.key = 1, .version = 17, .level = 1},      // Fetch
    {.key = 1, .version = 18, .level = 11},     // Fetch
    {.key = 2, .version = 10, .level = 1},      // ListOffsets: every release serves it
    {.key = 16, .version = 4, .level = 1},      // ListGroups: every release serves it
    {.key = 18, .version = 0, .level = 1},      // ApiVersions
    {.key = 23, .version = 4, .level = 1},      // OffsetForLeaderEpoch: every release serves it
    {.key = 24, .version = 5, .level = 1},      // AddPartitionsToTxn
    {.key = 27, .version = 2, .level = 1},      // WriteTxnMarkers
    {.key = 83, .version = 0, .level = 8},      // InitializeShareGroupState
    {.key = 84, .version = 0, .level = 8},      // ReadShareGroupState
    {.key = 85, .version = 1, .level = 8},      // WriteShareGroupState
    {.key = 86, .version = 0, .level = 8},      // DeleteShareGroupState
    {.key = 87, .version = 1, .level = 8},      // ReadShareGroupStateSummary
    {.key = 20001, .version = 0, .level = 2},   // MoldauRelocate
    {.key = 20004, .version = 0, .level = 11},  // MoldauShareDescribe
    {.key = 20006, .version = 0, .level = 9},   // MoldauLogBase
};
// Moldau's own APIs are not advertised. The feature version says whether peers have them.
inline constexpr std::int16_t kFirstOwnKey = 20'000;

// Returns the newest API version that the feature version `level` allows and the peer serves.
inline std::optional<std::int16_t> agree(std::int16_t key, std::int16_t level,
                                         const wire::ApiVersionsResponse& peer,
                                         std::span<const PeerVersion> ours = kPeerVersions) {
  std::optional<std::int16_t> best;
  for (const PeerVersion& row : ours) {
    if (row.key != key || row.level > level) continue;
    const bool is_served =
        key >= kFirstOwnKey || std::ranges::any_of(peer.api_keys, [&](const auto& api) {
          return api.api_key == key && api.min_version <= row.version &&
                 row.version <= api.max_version;
        });
    if (is_served && best < row.version) best = row.version;
  }
  return best;
}

}  // namespace broker
