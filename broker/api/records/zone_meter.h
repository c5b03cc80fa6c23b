// Remembers who has sent a Fetch, and counts the records of its response for that zone. It belongs
// to the fetch, on the connection's reactor, and allocates nothing.
#pragma once

#include <array>
#include <cstddef>
#include <optional>
#include <string_view>

#include "broker/api/handler.h"
#include "broker/node/zone_traffic.h"
#include "broker/partition/append_and_read.h"
#include "common/wire/msg/fetch_response.h"

namespace broker::api {

class ZoneMeter {
 public:
  // A follower's rack comes from the metadata instead of its request.
  ZoneMeter(const Context& context, std::string_view rack,
            const std::optional<ReadRequest::Follower>& follower);

  void count(const wire::FetchResponse& response) const;

 private:
  Reactor& reactor_;
  ZoneTraffic::Cause cause_;
  Zone zone_ = Zone::kUnknown;
  // It is set only for a consumer that sends no rack to a broker that has one.
  std::optional<std::size_t> client_id_size_;
  std::array<char, ZoneTraffic::kClientIdBytesMax> client_id_{};
};

}  // namespace broker::api
