// The call to the controller and the audit logging that all APIs share which change ACLs, users or
// quotas.
#pragma once

#include <functional>

#include "broker/api/handler.h"
#include "common/wire/error_code.h"
#include "proto/controller.pb.h"

namespace broker::api {

// `done` gets one result for each change, once this broker has applied the changes. It must own the
// request's reply, which keeps the caller alive.
void alter_access(Context& context, const proto::AlterAccessRequest& call,
                  std::move_only_function<void(const proto::AlterAccessReply&)> done);

inline void refuse_change(proto::AlterAccessRequest::Change& change, wire::ErrorCode code,
                          const std::string& why) {
  change.mutable_refused()->set_code(static_cast<std::int16_t>(code));
  change.mutable_refused()->set_message(why);
}

}  // namespace broker::api
