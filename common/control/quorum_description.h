// Describes the controller quorum in the terms of Kafka's DescribeQuorum API. Pure.
#pragma once

#include <string_view>

#include "common/base/time.h"
#include "common/wire/msg/describe_quorum_request.h"
#include "common/wire/msg/describe_quorum_response.h"
#include "proto/controller.pb.h"

namespace control {

inline constexpr std::string_view kListener = "CONTROLLER";

bool is_metadata_log(const wire::DescribeQuorumRequest& request);
// Answers a request for anything but the metadata log with errors.
void refuse_topics(const wire::DescribeQuorumRequest& request,
                   wire::DescribeQuorumResponse& response);
void describe(const proto::DescribeQuorumReply& quorum, base::WallMs now,
              wire::DescribeQuorumResponse& response);

}  // namespace control
