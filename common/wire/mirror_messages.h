// Words in the error messages of Moldau's brokers by which Moldau's own clients recognize a refusal
// that has no error code of its own.
#pragma once

#include <string_view>

namespace wire {

// A mirror's link cannot forward the batch, but it would with a new producer ID.
inline constexpr std::string_view kNeedsNewProducerId = "Restart the producer to get a new ID";

}  // namespace wire
