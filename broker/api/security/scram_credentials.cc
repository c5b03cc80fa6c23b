// DescribeUserScramCredentials and AlterUserScramCredentials, version 0 (KIP-554).
#include <algorithm>
#include <map>

#include "broker/access/access_control.h"
#include "broker/api/handlers.h"
#include "broker/api/proto_values.h"
#include "broker/api/security/alter_access.h"
#include "broker/node/node.h"
#include "common/auth/shared_password.h"
#include "common/wire/msg/alter_user_scram_credentials_request.h"
#include "common/wire/msg/alter_user_scram_credentials_response.h"
#include "common/wire/msg/describe_user_scram_credentials_request.h"
#include "common/wire/msg/describe_user_scram_credentials_response.h"

namespace broker::api {
namespace {

using wire::ErrorCode;

}  // namespace

void describe_user_scram_credentials(Context& context,
                                     const wire::DescribeUserScramCredentialsRequest& request,
                                     Reply<wire::DescribeUserScramCredentialsResponse> reply) {
  const auto access = context.node.access_control->access();
  std::map<std::string, int> times;
  if (request.users && !request.users->empty()) {
    for (const auto& each : *request.users) ++times[each.name];
  } else {
    for (const auto& each : access->credentials) {
      if (!auth::is_revoked(each.value)) times[each.key.first] = 1;
    }
  }
  wire::DescribeUserScramCredentialsResponse response;
  for (const auto& [user, count] : times) {
    auto& out = response.results.emplace_back();
    out.user = user;
    for (const auto mechanism : {auth::Mechanism::kScramSha256, auth::Mechanism::kScramSha512}) {
      const auth::Credential* found = access->credentials.find(std::pair(user, mechanism));
      if (found != nullptr && !auth::is_revoked(*found) && count == 1)
        out.credential_infos.push_back({std::to_underlying(mechanism), found->iterations});
    }
    if (!out.credential_infos.empty()) continue;
    out.error_code = count > 1 ? ErrorCode::kDuplicateResource : ErrorCode::kResourceNotFound;
    out.error_message =
        count > 1 ? "The user appears more than once in the request." : "There is no such user.";
  }
  reply(response);
}

void alter_user_scram_credentials(Context& context,
                                  const wire::AlterUserScramCredentialsRequest& request,
                                  Reply<wire::AlterUserScramCredentialsResponse> reply) {
  proto::AlterAccessRequest call;
  wire::AlterUserScramCredentialsResponse response;
  std::map<std::string, int> places;
  const auto add = [&](const std::string& user, const auth::Credential& credential, bool removes) {
    const auto [place, is_new] = places.try_emplace(user, call.changes_size());
    if (!is_new)
      return refuse_change(*call.mutable_changes(place->second), ErrorCode::kDuplicateResource,
                           "A request may change only one credential of each user.");
    response.results.emplace_back().user = user;
    proto::CredentialRecord& record = *call.add_changes()->add_credentials();
    record = meta::record_of(user, credential);
    record.set_removed(removes);
  };
  for (const auto& each : request.deletions)
    add(each.name, {.mechanism = static_cast<auth::Mechanism>(each.mechanism)}, true);
  for (const auto& each : request.upsertions) {
    // Only keys that are derived from the salted password leave this broker.
    auth::Credential credential{.mechanism = static_cast<auth::Mechanism>(each.mechanism),
                                .iterations = each.iterations,
                                .salt = std::string(base::as_text(each.salt))};
    credential.set_keys(base::as_text(each.salted_password));
    add(each.name, credential, false);
  }
  alter_access(context, call,
               [response, reply = std::move(reply)](const proto::AlterAccessReply& made) mutable {
                 for (int i = 0; auto& out : response.results)
                   set_error(made.results(i++).error(), out.error_code, out.error_message);
                 reply(response);
               });
}

}  // namespace broker::api
