// The quorum of our controllers in the words of Kafka's DescribeQuorum. Pure.
#pragma once

#include <string_view>

#include "common/base/time.h"
#include "common/wire/msg/describe_quorum_request.h"
#include "common/wire/msg/describe_quorum_response.h"
#include "proto/controller.pb.h"

namespace control {

inline constexpr std::string_view kListener = "CONTROLLER";

bool is_metadata_log(const wire::DescribeQuorumRequest& request);
// The answer to a request for anything else.
void refuse_topics(const wire::DescribeQuorumRequest& request,
                   wire::DescribeQuorumResponse& response);
void describe(const proto::DescribeQuorumReply& quorum, base::WallMs now,
              wire::DescribeQuorumResponse& response);

}  // namespace control
