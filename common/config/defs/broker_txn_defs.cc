// The configs of the transaction coordinator.
#include "common/base/calendar.h"
#include "common/config/broker_config.h"
#include "common/config/defs/store.h"
#include "common/config/defs/tables.h"

namespace config {
namespace {

std::optional<std::string> check_time(std::string_view text) {
  if (text.empty() || (text.contains(':') && base::parse_calendar(text))) return std::nullopt;
  return "Give a date and a time of day, such as 2026-03-01T12:00:00Z";
}

constexpr Def kDefs[] = {
    {.name = "moldau.transaction.fence.before",
     .type = Type::kString,
     .default_value = std::nullopt,
     .allowed = {.check = check_time},
     .level = 11,
     .store = to<&BrokerConfig::transaction_fence_before>,
     .documentation = "Set this to the present time, such as 2026-03-01T12:00:00Z, when volumes "
                      "return to snapshots. Coordinators fence the producers that were last active "
                      "before it, and abort their open transactions."},
    {.name = "transaction.abort.timed.out.transaction.cleanup.interval.ms",
     .type = Type::kInt,
     .default_value = "10000",
     .allowed = {.min = 1},
     .importance = Importance::kLow,
     .store = to<&BrokerConfig::transaction_abort_check_interval_ms>,
     .documentation = "How often the coordinator checks for transactions that have timed out."},
    {.name = "transaction.max.timeout.ms",
     .type = Type::kInt,
     .default_value = "900000",
     .allowed = {.min = 1},
     .importance = Importance::kHigh,
     .store = to<&BrokerConfig::transaction_max_timeout_ms>,
     .documentation = "The maximum transaction timeout that a producer may request."},
    {.name = "transaction.remove.expired.transaction.cleanup.interval.ms",
     .type = Type::kInt,
     .default_value = "3600000",
     .allowed = {.min = 1},
     .importance = Importance::kLow,
     .store = to<&BrokerConfig::transaction_expiry_check_interval_ms>,
     .documentation = "How often the coordinator checks for expired transactional IDs."},
    {.name = "transaction.state.log.min.isr",
     .type = Type::kInt,
     .default_value = "2",
     .allowed = {.min = 1},
     .importance = Importance::kHigh,
     .store = to<&BrokerConfig::transaction_log_min_isr>,
     .documentation =
         "The min.insync.replicas of __transaction_state, capped at its replication factor."},
    {.name = "transaction.state.log.num.partitions",
     .type = Type::kInt,
     .default_value = "50",
     .allowed = {.min = 1},
     .importance = Importance::kHigh,
     .store = to<&BrokerConfig::transaction_log_num_partitions>,
     .documentation =
         "The partition count of __transaction_state. Do not change it once the topic exists."},
    {.name = "transaction.state.log.replication.factor",
     .type = Type::kShort,
     .default_value = "3",
     .allowed = {.min = 1},
     .importance = Importance::kHigh,
     .store = to<&BrokerConfig::transaction_log_replication_factor>,
     .documentation =
         "The replication factor of __transaction_state, capped at the number of brokers."},
    {.name = "transaction.state.log.segment.bytes",
     .type = Type::kInt,
     .default_value = "104857600",
     .allowed = {.min = 1},
     .importance = Importance::kHigh,
     .store = to<&BrokerConfig::transaction_log_segment_bytes>,
     .documentation = "The segment.bytes of __transaction_state."},
    {.name = "transactional.id.expiration.ms",
     .type = Type::kInt,
     .default_value = "604800000",
     .allowed = {.min = 1},
     .importance = Importance::kHigh,
     .store = to<&BrokerConfig::transactional_id_expiration_ms>,
     .documentation = "The time after which an idle transactional ID expires."},
};

}  // namespace

std::span<const Def> effective_broker_txn_defs() { return kDefs; }

}  // namespace config
