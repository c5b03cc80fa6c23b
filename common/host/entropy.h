// Provides the system's randomness. A program seeds base::Random from it once.
#pragma once

#include <cstdint>
#include <string>

namespace host {

std::uint64_t system_seed();
// Returns 32 unpredictable bytes, for salts, nonces and passwords.
std::string system_secret();

}  // namespace host
