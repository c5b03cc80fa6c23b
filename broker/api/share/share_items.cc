#include "broker/api/share/share_items.h"

#include <algorithm>
#include <chrono>
#include <map>

#include "broker/hosting/partition_table.h"
#include "broker/limits.h"
#include "broker/node/stats.h"
#include "broker/share/core/limits.h"
#include "common/config/security_config.h"

namespace broker::api {
namespace {

using wire::ErrorCode;

// This estimates what the reactors keep for each partition of a waiting request.
constexpr std::size_t kShareItemBytes = 1 << 10;

ErrorCode find_share_partition(const TopicPartitions& topic, share::Item& item) {
  if (item.id.index < 0 || item.id.index >= std::ssize(topic.partitions)) {
    return ErrorCode::kUnknownTopicOrPartition;
  }
  item.partition = topic.partitions[static_cast<std::size_t>(item.id.index)];
  return item.partition ? ErrorCode::kNone : ErrorCode::kNotLeaderOrFollower;
}

}  // namespace

wire::Error resolve_share_items(const Context& context, share::Request& request,
                                share::AcknowledgeType highest) {
  const auto table = context.node.partitions->snapshot();
  std::map<const TopicPartitions*, bool> is_allowed;
  std::size_t name_bytes = 0;
  for (share::Item& item : request.items) {
    ErrorCode error = ErrorCode::kUnknownTopicId;
    if (const TopicPartitions* topic = table->find(item.id.topic_id)) {
      const auto [known, is_new] = is_allowed.try_emplace(topic);
      if (is_new) known->second = context.may.topic(topic->name);
      error =
          known->second ? find_share_partition(*topic, item) : ErrorCode::kTopicAuthorizationFailed;
    }
    if (item.is_read) item.read_error.code = error;
    if (!item.is_read || !item.acknowledgements.empty()) item.acknowledge_error.code = error;
    if (item.partition != nullptr) name_bytes += request.group.size();
    if (error == ErrorCode::kUnknownTopicId) continue;
    wire::Error malformed = share::check_form(item.acknowledgements, highest);
    if (malformed.code == ErrorCode::kNone) continue;
    item.acknowledge_error = std::move(malformed);
    item.acknowledgements.clear();
  }
  if (name_bytes <= share::limits::kGroupIdBytesPerRequestMax) return {};
  return {ErrorCode::kInvalidRequest, "The group ID is too long for so many partitions."};
}

std::int64_t share_bytes_max(const Context& context, std::int32_t asked) {
  auto most = std::min<double>(limits::kFetchBytesMax, context.node.config.fetch_max_bytes);
  if (const Quota& quota = context.caller.quota(auth::QuotaKind::kFetch)) {
    const auto& window = *context.node.config.security;
    most = std::min(most, quota.limit * (window.quota_samples - 1) * window.quota_sample_seconds);
  }
  return std::max<std::int64_t>(0, std::min<std::int64_t>(asked, static_cast<std::int64_t>(most)));
}

base::Duration share_wait_max(std::int32_t asked_ms) {
  return std::clamp<base::Duration>(std::chrono::milliseconds(asked_ms), {},
                                    share::limits::kWaitMax);
}

std::size_t held_bytes_of(const share::Request& request) {
  std::size_t bytes = request.items.size() * kShareItemBytes;
  for (const share::Item& item : request.items) {
    if (item.partition != nullptr) bytes += request.group.size();
    for (const auto& each : item.acknowledgements) bytes += sizeof(each) + each.types.size();
  }
  return bytes + request.group.size();
}

base::Duration charge_share_records(Reactor& reactor, const Quota& quota,
                                    const share::Answer& answer) {
  std::uint64_t bytes = 0;
  for (const share::Item& item : answer.items) bytes += item.records_size();
  reactor.stats->fetch_bytes_out.add(bytes);
  // A ShareFetch has no rack.
  reactor.stats->zones.add(ZoneTraffic::Cause::kConsume, Zone::kUnknown, bytes,
                           reactor.executor.now());
  if (!quota || bytes == 0) return {};
  return quota.bucket->use(static_cast<double>(bytes), quota.limit, reactor.executor.now());
}

void set_share_error(ErrorCode& code, std::optional<std::string>& message,
                     const wire::Error& error) {
  code = error.code;
  if (code != ErrorCode::kNone) message = std::string(error.text());
}

}  // namespace broker::api
