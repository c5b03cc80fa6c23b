#include "broker/group/classic/classic_requests.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "broker/group/limits.h"
#include "broker/group/partition_of.h"
#include "common/base/check.h"
#include "common/base/uuid.h"

namespace broker::group {

using wire::ErrorCode;

namespace {

// From version 5 on, SyncGroup must name the protocol that the member believes was chosen
// (KIP-559).
constexpr std::int16_t kProtocolRequiredSince = 5;
// Before version 3, LeaveGroup names one member, whose error is the whole response.
constexpr std::int16_t kBatchLeaveSince = 3;
constexpr std::size_t kHexUuidSize = 36;

base::Duration ms(std::int32_t value) { return std::chrono::milliseconds(value); }

std::string hex_uuid(const base::Uuid& uuid) {
  static constexpr char kDigits[] = "0123456789abcdef";
  std::string text;
  text.reserve(kHexUuidSize);
  for (int digit = 0; digit < 32; ++digit) {
    if (digit == 8 || digit == 12 || digit == 16 || digit == 20) text += '-';
    const std::uint64_t half = digit < 16 ? uuid.high : uuid.low;
    text += kDigits[half >> (60 - 4 * (digit % 16)) & 0xf];
  }
  return text;
}

// Keeps the order of preference. Of two protocols with one name, the first counts.
std::vector<Protocol> offered_protocols(const wire::JoinGroupRequest& request) {
  std::vector<Protocol> protocols;
  for (const auto& offered : request.protocols) {
    const bool is_twice = std::ranges::any_of(
        protocols, [&](const Protocol& other) { return other.name == offered.name; });
    if (is_twice) continue;
    if (protocols.size() > kProtocolsMax) break;  // check_protocols refuses the request.
    protocols.push_back({.name = offered.name, .metadata = offered.metadata});
  }
  return protocols;
}

ErrorCode check_protocols(const std::vector<Protocol>& protocols) {
  if (protocols.size() > kProtocolsMax) return ErrorCode::kInconsistentGroupProtocol;
  std::size_t bytes = 0;
  for (const Protocol& offered : protocols) bytes += offered.metadata.size();
  return bytes > kMemberMetadataBytesMax ? ErrorCode::kMessageTooLarge : ErrorCode::kNone;
}

}  // namespace

std::expected<Joining, ErrorCode> validate_join(const Call& call,
                                                const wire::JoinGroupRequest& request,
                                                const Config& config) {
  if (request.group_id.empty()) return std::unexpected(ErrorCode::kInvalidGroupId);
  const base::Duration session_timeout = ms(request.session_timeout_ms);
  if (session_timeout < config.session_timeout_min ||
      session_timeout > config.session_timeout_max) {
    return std::unexpected(ErrorCode::kInvalidSessionTimeout);
  }
  std::vector<Protocol> protocols = offered_protocols(request);
  if (const ErrorCode error = check_protocols(protocols); error != ErrorCode::kNone) {
    return std::unexpected(error);
  }
  return Joining{.call = call,
                 .request = request,
                 .protocols = std::move(protocols),
                 .session_timeout = session_timeout,
                 .rebalance_timeout = request.rebalance_timeout_ms <= 0
                                          ? session_timeout
                                          : ms(request.rebalance_timeout_ms)};
}

wire::JoinGroupResponse join_error(std::string_view member_id, ErrorCode error) {
  return {.error_code = error, .member_id = std::string(member_id)};
}

std::string random_member_id(std::string_view prefix, base::Random& random) {
  return std::string(utf8_prefix(prefix, kIdBytesMax - kHexUuidSize - 1)) + "-" +
         hex_uuid(base::Uuid::random(random));
}

ErrorCode validate_sync(const Call& call, const wire::SyncGroupRequest& request) {
  if (request.group_id.empty()) return ErrorCode::kInvalidGroupId;
  const bool names_protocol = request.protocol_type && request.protocol_name;
  if (call.version >= kProtocolRequiredSince && !names_protocol) {
    return ErrorCode::kInconsistentGroupProtocol;
  }
  return ErrorCode::kNone;
}

wire::LeaveGroupResponse unknown_leavers(const Call& call, const wire::LeaveGroupRequest& request) {
  wire::LeaveGroupResponse response;
  if (call.version < kBatchLeaveSince) {
    response.members.push_back({.member_id = request.member_id,
                                .group_instance_id = std::nullopt,
                                .error_code = ErrorCode::kUnknownMemberId});
    return response;
  }
  for (const auto& identity : request.members) {
    response.members.push_back({.member_id = identity.member_id,
                                .group_instance_id = identity.group_instance_id,
                                .error_code = ErrorCode::kUnknownMemberId});
  }
  return response;
}

wire::LeaveGroupResponse in_version(const Call& call, wire::LeaveGroupResponse response) {
  if (call.version >= kBatchLeaveSince) return response;
  CHECK(response.members.size() == 1);
  return {.error_code = response.members.front().error_code, .members = {}};
}

}  // namespace broker::group
