// Lists, changes and deletes the SCRAM credentials of users.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "common/admin/requests.h"
#include "common/auth/scram.h"

namespace admin {

// The SCRAM mechanisms of each user.
using Users = std::map<std::string, std::vector<auth::Mechanism>>;
io::Task<Try<Users>> list_users(Client& client);

// It is as secret as the password itself.
struct SaltedPassword {
  auth::Credential credential;  // It has the mechanism, the iterations and the salt.
  std::string bytes;
};
// Salts the password for both mechanisms. `seed` must be different on every call. This takes
// milliseconds, so it must not run on a reactor.
std::vector<SaltedPassword> salt_password(std::string_view password, std::int32_t iterations,
                                          const std::string& seed);

// Creates the user if necessary. `salted` is a result of salt_password().
io::Task<Try<void>> set_password(Client& client, std::string user,
                                 std::vector<SaltedPassword> salted);
io::Task<Try<void>> delete_user(Client& client, std::string user,
                                std::vector<auth::Mechanism> mechanisms);

}  // namespace admin
