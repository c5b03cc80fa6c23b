// Which SCRAM credentials were created from one password, and what remains of one that is revoked.
//
// `moldau user`, the operator and the controllers create both credentials of a user together, with
// salts from as_own_salt(). Java's admin client takes a number below 2^130 in base 36, and other
// clients take random bytes. So the salts tell who created a credential, whichever release stored
// it. Pure.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "common/auth/scram.h"

namespace auth {

constexpr Mechanism other_scram(Mechanism mechanism) {
  return mechanism == Mechanism::kScramSha256 ? Mechanism::kScramSha512 : Mechanism::kScramSha256;
}

inline bool is_base36_digest(std::string_view salt) {
  return salt.size() == 26 && std::ranges::all_of(salt, [](char c) {
           return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z');
         });
}

// Returns false for every salt that Java creates. Earlier releases used base36_digest() alone, and
// it returns true for 98 % of those salts.
inline bool is_own_salt(std::string_view salt) {
  return is_base36_digest(salt) && (salt[0] != '1' || salt[1] > 'o');  // 2^130 is 1om... in base 36
}

// `word` is a result of base36_digest().
inline std::string as_own_salt(std::string word) {
  if (word.starts_with('1')) word[0] = '0';
  return word;
}

// A revoked credential is not listed and accepts no password, in any release. It is stored so that
// a tool which deletes a user's credentials one by one does not fail on the second.
inline constexpr std::string_view kRevokedKey = "revoked";
inline bool is_revoked(const Credential& credential) {
  return credential.stored_key == kRevokedKey;
}
inline Credential revoked(const Credential& credential) {
  return {credential.mechanism, credential.iterations, credential.salt, std::string(kRevokedKey)};
}

// Returns true if changing or deleting `changed` revokes `other`. A credential that Java may have
// created has a password of its own.
inline bool is_revoked_with(const Credential& changed, const Credential& other) {
  return !is_revoked(changed) && !is_revoked(other) && is_base36_digest(changed.salt) &&
         is_own_salt(other.salt);
}

// The cluster's secret is the salt of a revoked credential under the empty user name, which no
// request can name. The salts of unknown users are derived from it.
inline constexpr Mechanism kSecretMechanism = Mechanism::kScramSha512;

}  // namespace auth
