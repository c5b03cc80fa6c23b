#include "common/admin/users.h"

#include "common/auth/shared_password.h"
#include "common/wire/msg/alter_user_scram_credentials_request.h"
#include "common/wire/msg/alter_user_scram_credentials_response.h"
#include "common/wire/msg/describe_user_scram_credentials_request.h"
#include "common/wire/msg/describe_user_scram_credentials_response.h"

namespace admin {
namespace {

base::Bytes bytes_of(const std::string& text) {
  return {base::as_bytes(text).begin(), base::as_bytes(text).end()};
}

// A request may name a user only once, so each mechanism takes a request of its own.
io::Task<Try<void>> alter_user(Client& client, std::string user,
                               wire::AlterUserScramCredentialsRequest request) {
  using Response = wire::AlterUserScramCredentialsResponse;
  const auto check = [&](const Response& response) -> Try<void> {
    for (const auto& result : response.results) {
      if (result.error_code == wire::ErrorCode::kNone) continue;
      return accepted("user " + user, result.error_code, result.error_message);
    }
    return {};
  };
  const auto response =
      co_await client.call<Response>(Target::controller(), std::move(request), check);
  if (!response) co_return std::unexpected(response.error());
  co_return Try<void>();
}

}  // namespace

io::Task<Try<Users>> list_users(Client& client) {
  using Response = wire::DescribeUserScramCredentialsResponse;
  const auto check = [](const Response& response) {
    return accepted("users", response.error_code, response.error_message);
  };
  const auto response = co_await client.call<Response>(
      Target::any(), wire::DescribeUserScramCredentialsRequest(), check);
  if (!response) co_return std::unexpected(response.error());
  Users users;
  for (const auto& user : response->results) {
    for (const auto& each : user.credential_infos)
      users[user.user].push_back(static_cast<auth::Mechanism>(each.mechanism));
  }
  co_return users;
}

std::vector<SaltedPassword> salt_password(std::string_view password, std::int32_t iterations,
                                          const std::string& seed) {
  std::vector<SaltedPassword> salted;
  // The order matters, because the first change revokes the old password for both mechanisms.
  for (const auto mechanism : {auth::Mechanism::kScramSha512, auth::Mechanism::kScramSha256}) {
    const auth::Credential credential{
        mechanism, iterations,
        auth::as_own_salt(auth::base36_digest(seed + std::string(auth::name(mechanism))))};
    salted.push_back({credential, credential.salted(password)});
  }
  return salted;
}

io::Task<Try<void>> set_password(Client& client, std::string user,
                                 std::vector<SaltedPassword> salted) {
  for (const auto& [credential, bytes] : salted) {
    wire::AlterUserScramCredentialsRequest request;
    request.upsertions.push_back({user, std::to_underlying(credential.mechanism),
                                  credential.iterations, bytes_of(credential.salt),
                                  bytes_of(bytes)});
    if (auto done = co_await alter_user(client, user, std::move(request)); !done) co_return done;
  }
  co_return Try<void>();
}

io::Task<Try<void>> delete_user(Client& client, std::string user,
                                std::vector<auth::Mechanism> mechanisms) {
  for (const auth::Mechanism mechanism : mechanisms) {
    wire::AlterUserScramCredentialsRequest request;
    request.deletions.push_back({user, std::to_underlying(mechanism)});
    if (auto done = co_await alter_user(client, user, std::move(request)); !done) co_return done;
  }
  co_return Try<void>();
}

}  // namespace admin
