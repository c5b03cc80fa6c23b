// The guards of the APIs at the leader of a share partition. They check the feature and the group.
// The handlers check each topic where they look it up (broker/api/share/share_items.h).
#include <optional>
#include <string>

#include "broker/api/security/guard.h"
#include "common/meta/features.h"
#include "common/meta/image.h"
#include "common/wire/msg/moldau_share_acknowledge_request.h"
#include "common/wire/msg/moldau_share_acknowledge_response.h"
#include "common/wire/msg/moldau_share_describe_request.h"
#include "common/wire/msg/moldau_share_describe_response.h"
#include "common/wire/msg/moldau_share_receive_request.h"
#include "common/wire/msg/moldau_share_receive_response.h"
#include "common/wire/msg/share_acknowledge_request.h"
#include "common/wire/msg/share_acknowledge_response.h"
#include "common/wire/msg/share_fetch_request.h"
#include "common/wire/msg/share_fetch_response.h"

namespace broker::api {
namespace {

wire::Error share_leader_refusal(const Context& context, const std::string* group) {
  if (!context.node.image()->has_share_groups()) {
    return {wire::ErrorCode::kUnsupportedVersion,
            meta::disabled_feature_message(base::kShareFeature)};
  }
  if (group == nullptr) return {wire::ErrorCode::kInvalidRequest, "The group ID is missing."};
  return {unless(context.may.group(*group), kGroupDenied), {}};
}

template <class Response>
bool admit_at_share_leader(const Context& context, const std::string* group,
                           Reply<Response>& reply) {
  const wire::Error error = share_leader_refusal(context, group);
  if (error.code == wire::ErrorCode::kNone) return true;
  reply({.error_code = error.code, .error_message = std::string(error.text())});
  return false;
}

}  // namespace

bool guard(Context& context, wire::ShareFetchRequest& request,
           Reply<wire::ShareFetchResponse>& reply) {
  return admit_at_share_leader(context, request.group_id ? &*request.group_id : nullptr, reply);
}

bool guard(Context& context, wire::ShareAcknowledgeRequest& request,
           Reply<wire::ShareAcknowledgeResponse>& reply) {
  return admit_at_share_leader(context, request.group_id ? &*request.group_id : nullptr, reply);
}

bool guard(Context& context, wire::MoldauShareReceiveRequest& request,
           Reply<wire::MoldauShareReceiveResponse>& reply) {
  return admit_at_share_leader(context, &request.group_id, reply);
}

bool guard(Context& context, wire::MoldauShareAcknowledgeRequest& request,
           Reply<wire::MoldauShareAcknowledgeResponse>& reply) {
  return admit_at_share_leader(context, &request.group_id, reply);
}

bool guard(Context& context, wire::MoldauShareDescribeRequest& request,
           Reply<wire::MoldauShareDescribeResponse>& reply) {
  return admit_at_share_leader(context, &request.group_id, reply);
}

}  // namespace broker::api
