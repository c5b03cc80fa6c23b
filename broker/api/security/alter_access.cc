#include "broker/api/alter_access.h"

#include "broker/api/proto_values.h"
#include "broker/hosting/hosting.h"
#include "broker/node/node.h"
#include "common/meta/access.h"

namespace broker::api {
namespace {

void audit_change(const Caller& caller, const proto::AlterAccessRequest::Change& change,
                  const proto::AlterAccessReply::Result& result) {
  constexpr auto kInfo = base::Diag::Level::kInfo;
  for (const auto& each : change.acls())
    caller.audit(kInfo, "ACL added", {{"acl", meta::acl_of(each).to_string()}});
  for (const auto& each : result.removed())
    caller.audit(kInfo, "ACL removed", {{"acl", meta::acl_of(each).to_string()}});
  for (const auto& each : change.credentials()) {
    caller.audit(kInfo, each.removed() ? "password removed" : "password set",
                 {{"user", each.user()},
                  {"mechanism", std::string(name(meta::credential_of(each).mechanism))}});
  }
  for (const auto& each : change.quotas()) {
    caller.audit(kInfo, "quota changed",
                 {{"of", meta::quota_of(each).entity.to_string()},
                  {auth::kQuotaKeys.at(static_cast<std::size_t>(each.kind())),
                   each.has_value() ? std::to_string(each.value()) : "none"}});
  }
}

}  // namespace

void alter_access(Context& context, const proto::AlterAccessRequest& call,
                  std::move_only_function<void(const proto::AlterAccessReply&)> done) {
  auto finish =
      [&node = context.node, &home = context.reactor.executor, &caller = context.caller, call,
       done = std::move(done)](std::expected<proto::AlterAccessReply, CallError> made) mutable {
        proto::AlterAccessReply reply = made.value_or(proto::AlterAccessReply());
        while (reply.results_size() < call.changes_size()) {
          proto::Error& error = *reply.add_results()->mutable_error();
          error.set_code(static_cast<std::int16_t>(made ? wire::ErrorCode::kUnknownServerError
                                                        : made.error().code));
          error.set_message(whole_error(made).message);
        }
        for (int i = 0; i < call.changes_size() && !call.validate_only(); ++i) {
          if (!reply.results(i).has_error())
            audit_change(caller, call.changes(i), reply.results(i));
        }
        node.hosting->when_applied(
            base::Offset(made ? made->offset() : -1), home,
            [reply = std::move(reply), done = std::move(done)]() mutable { done(reply); });
      };
  // A controller of an earlier release does not know the call.
  if (context.node.image()->level() < base::kSecurityLevel) {
    return finish(std::unexpected(
        CallError{wire::ErrorCode::kUnsupportedVersion, std::string(meta::kAccessNeedsLevel)}));
  }
  context.node.controller->alter_access(call, std::chrono::seconds(30), context.reactor.executor,
                                        std::move(finish));
}

}  // namespace broker::api
