// Where a program's randomness comes from: base::Random is seeded with it once.
#pragma once

#include <cstdint>
#include <string>

namespace host {

std::uint64_t system_seed();
// 32 bytes that nobody can guess, for salts, nonces and passwords.
std::string system_secret();

}  // namespace host
