// The method for the bucket's owner and for restores. Only code that needs its messages includes
// this header.
#pragma once

#include "proto/methods.h"
#include "proto/tier.pb.h"

namespace proto::methods {

inline constexpr Method<AlterBucketRequest, AlterBucketReply> kAlterBucket{"Broker/AlterBucket"};

}  // namespace proto::methods
