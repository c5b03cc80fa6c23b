// A request may name the same item again and again, and the answer for one item may be thousands of
// times longer than its name. So repeats are folded before the guard sees the request: each item is
// answered once, at the place where it first stands. Clients look answers up by name.
#pragma once

#include "broker/api/handlers.h"

namespace broker::api {

void fold_repeats(wire::MetadataRequest& request);
void fold_repeats(wire::DescribeConfigsRequest& request);
void fold_repeats(wire::DescribeGroupsRequest& request);
void fold_repeats(wire::ConsumerGroupDescribeRequest& request);
void fold_repeats(wire::StreamsGroupDescribeRequest& request);
void fold_repeats(wire::ShareGroupDescribeRequest& request);
void fold_repeats(wire::DescribeShareGroupOffsetsRequest& request);
void fold_repeats(wire::DeleteShareGroupOffsetsRequest& request);
void fold_repeats(wire::OffsetFetchRequest& request);
void fold_repeats(wire::DescribeProducersRequest& request);
void fold_repeats(wire::DescribeTransactionsRequest& request);
void fold_repeats(wire::MoldauDescribeTiersRequest& request);

// In other requests an item's answer is about as long as the item, or the handler folds them.
template <class Request>
void fold_repeats(Request& /*request*/) {}

}  // namespace broker::api
