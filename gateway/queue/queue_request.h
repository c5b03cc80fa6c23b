// What the requests of a queue ask for. The failures are 400. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "common/client/share/queue_calls.h"
#include "gateway/api/call.h"
#include "gateway/queue/limits.h"
#include "gateway/records/record_printer.h"

namespace gateway {

struct ReceiveQuery {
  std::int32_t count_max = 1;
  std::int32_t size_max = kReceiveSizeDefault;
  std::chrono::milliseconds wait{0};
  std::chrono::milliseconds lock{0};  // Zero means the group's duration.
  bool reads_existing = false;        // A group that is new to the topic starts at its beginning.
  PrintStyle style;
};
Try<ReceiveQuery> parse_receive_query(const http::Request& request);

struct ReceiptsQuery {
  std::vector<std::string> receipts;  // Those of the URL come before those of the body.
  client::Acknowledgement type{};     // A delay or a reason changes that of the route.
  client::AcknowledgeDetails details;
  // Earlier releases ignore the body's other members, so these never make a request fail.
  bool is_detail_optional = false;
  std::string warning;  // It says what was cut or not applied.
};
Try<ReceiptsQuery> parse_receipts_query(const http::Request& request,
                                        client::Acknowledgement route);

}  // namespace gateway
