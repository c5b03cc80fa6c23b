// The client's errors as the commands show them, with hints that name commands and options.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "common/client/error.h"
#include "common/wire/error_code.h"

namespace cli {

using ClientError = client::Error;
using client::Try;

// control::QuorumClient's error begins with kNoControllerLeads when the controllers have no leader,
// and contains kNoMajority when they cannot elect one.
using client::kNoControllerLeads;
inline constexpr std::string_view kNoMajority = "a majority is not running";

// Makes an error of common/client fit for a terminal, and adds the command line's hint.
ClientError explained(ClientError error);
template <class T>
Try<T> explained(Try<T> result) {
  if (!result) result.error() = explained(std::move(result.error()));
  return result;
}

// Returns client::refusal(), explained.
ClientError refusal(std::string_view subject, wire::ErrorCode code,
                    const std::optional<std::string>& message = std::nullopt);

// Returns what to do about a broker's error code, or an empty text.
std::string_view hint_for(wire::ErrorCode code);

}  // namespace cli
