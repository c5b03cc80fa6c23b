// Configs of Kafka's brokers that users set and tools read, but that do nothing here: each is
// listed with its default, and any other value is refused. Those of
// groups and transactions are in broker_inert_group_defs.cc.
#include "common/config/broker_config.h"
#include "common/config/defs/store.h"
#include "common/config/defs/tables.h"

namespace config {
namespace {

constexpr Effect kInert = Effect::kDefaultOnly;

constexpr Def kDefs[] = {
    {.name = "broker.id",
     .type = Type::kInt,
     .default_value = "-1",
     .importance = Importance::kHigh,
     .effect = kInert,
     .documentation = "Old name of node.id."},
    {.name = "controller.listener.names",
     .type = Type::kList,
     .default_value = std::nullopt,
     .importance = Importance::kHigh,
     .effect = kInert,
     .documentation = "Listeners that controllers use among themselves."},
    {.name = "controller.quorum.bootstrap.servers",
     .type = Type::kList,
     .default_value = "",
     .importance = Importance::kHigh,
     .effect = kInert,
     .documentation = "Controllers that a node asks for the quorum."},
    {.name = "log.flush.scheduler.interval.ms",
     .type = Type::kLong,
     .default_value = "9223372036854775807",
     .importance = Importance::kHigh,
     .effect = kInert,
     .documentation = "How often Kafka checks for logs to flush. Use moldau.durability instead."},
    {.name = "metadata.log.dir",
     .type = Type::kString,
     .default_value = std::nullopt,
     .importance = Importance::kHigh,
     .effect = kInert,
     .documentation = "Directory of the metadata log; below moldau.data.dir when not set."},
    {.name = "offsets.topic.compression.codec",
     .type = Type::kInt,
     .default_value = "0",
     .importance = Importance::kHigh,
     .effect = kInert,
     .documentation = "Codec of the offsets topic; 0 is none."},
    {.name = "process.roles",
     .type = Type::kList,
     .default_value = std::nullopt,
     .importance = Importance::kHigh,
     .effect = kInert,
     .documentation = "Roles of a process in Kafka."},
    {.name = "producer.id.expiration.check.interval.ms",
     .type = Type::kInt,
     .default_value = "600000",
     .allowed = {.min = 1},
     .importance = Importance::kLow,
     .effect = kInert,
     .store = to<&BrokerConfig::producer_id_expiration_check_interval_ms>,
     .documentation = "How often Kafka checks for expired producer IDs."},
    {.name = "queued.max.requests",
     .type = Type::kInt,
     .default_value = "500",
     .allowed = {.min = 1},
     .importance = Importance::kHigh,
     .effect = kInert,
     .documentation = "Requests that may wait for a thread in Kafka."},
    {.name = "request.timeout.ms",
     .type = Type::kInt,
     .default_value = "30000",
     .importance = Importance::kHigh,
     .effect = kInert,
     .documentation = "Time after which a request between brokers fails."},
    {.name = "socket.receive.buffer.bytes",
     .type = Type::kInt,
     .default_value = "-1",
     .allowed = {.min = -1},
     .importance = Importance::kHigh,
     .effect = kInert,
     .store = to<&BrokerConfig::socket_receive_buffer_bytes>,
     .documentation = "Size of the receive buffers of sockets; -1 leaves it to the system."},
    {.name = "socket.send.buffer.bytes",
     .type = Type::kInt,
     .default_value = "-1",
     .allowed = {.min = -1},
     .importance = Importance::kHigh,
     .effect = kInert,
     .store = to<&BrokerConfig::socket_send_buffer_bytes>,
     .documentation = "Size of the send buffers of sockets; -1 leaves it to the system."},
};

}  // namespace

std::span<const Def> inert_broker_defs() { return kDefs; }

}  // namespace config
