// Signed tokens (JWT, RFC 7519) and the key sets that they are checked with (JWKS, RFC 7517).
// Nothing in a token says where keys come from, and no unsigned one is ever taken.
#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "common/auth/crypto.h"
#include "common/base/time.h"

namespace auth {

struct SigningKey {
  std::string id;
  std::string algorithm;  // empty: any that fits the key
  PublicKey key;
};
using KeySet = std::vector<SigningKey>;

// Keys of other kinds or uses are left out. It is an error when none is left.
std::expected<KeySet, std::string> parse_key_set(std::string_view json);

struct TokenRules {
  std::string issuer;                  // empty: any
  std::vector<std::string> audiences;  // one of them; empty: any
  std::string user_claim = "sub";
  std::int32_t skew_seconds = 0;
};

struct Token {
  std::string user;
  base::WallMs expires = 0;
};

struct TokenRefusal {
  std::string why;  // has nothing of the token
  bool lacks_key = false;
};

std::expected<Token, TokenRefusal> check_token(std::string_view text, const KeySet& keys,
                                               const TokenRules& rules, base::WallMs now);

}  // namespace auth
