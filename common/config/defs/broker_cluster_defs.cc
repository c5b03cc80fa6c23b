// The configs that make a broker one of a cluster: controllers, liveness, replication.
#include "common/config/broker_config.h"
#include "common/config/defs/store.h"
#include "common/config/defs/tables.h"

namespace config {
namespace {

constexpr std::string_view kSelectors[] = {
    "", "org.apache.kafka.common.replica.LeaderSelector",
    "org.apache.kafka.common.replica.RackAwareReplicaSelector"};

constexpr Def kDefs[] = {
    {.name = "auto.leader.rebalance.enable",
     .type = Type::kBoolean,
     .default_value = "true",
     .importance = Importance::kHigh,
     .store = to<&BrokerConfig::auto_leader_rebalance_enable>,
     .documentation = "Whether leadership moves back to the preferred replica once it is in sync. "
                      "Set this on the controllers."},
    {.name = "broker.heartbeat.interval.ms",
     .type = Type::kInt,
     .default_value = "500",
     .allowed = {.min = 10},
     .store = to<&BrokerConfig::broker_heartbeat_interval_ms>,
     .documentation = "The interval between a broker's heartbeats to the controller."},
    {.name = "broker.session.timeout.ms",
     .type = Type::kInt,
     .default_value = "3000",
     .allowed = {.min = 100},
     .store = to<&BrokerConfig::broker_session_timeout_ms>,
     .documentation = "The time without a heartbeat after which a broker is fenced. Set this on "
                      "the controllers."},
    {.name = "controlled.shutdown.enable",
     .type = Type::kBoolean,
     .default_value = "true",
     .store = to<&BrokerConfig::controlled_shutdown_enable>,
     .documentation = "Whether a broker hands over partition leadership before it shuts down."},
    {.name = "controller.quorum.voters",
     .type = Type::kList,
     .default_value = "",
     .allowed = {.check = check_voters},
     .importance = Importance::kHigh,
     .documentation = "The controllers, as id@host:port."},
    {.name = "follower.replication.throttled.rate",
     .type = Type::kLong,
     .default_value = "9223372036854775807",
     .allowed = {.min = 0},
     .change = Change::kClusterWide,
     .documentation = "The bytes per second at which the broker fetches out-of-sync replicas that "
                      "follower.replication.throttled.replicas lists."},
    {.name = "inter.broker.listener.name",
     .type = Type::kString,
     .default_value = std::nullopt,
     .documentation = "The listener for traffic between brokers. The default is INTERNAL if it "
                      "exists, otherwise the first listener."},
    {.name = "leader.imbalance.check.interval.seconds",
     .type = Type::kLong,
     .default_value = "10",
     .allowed = {.min = 1, .max = 86400},
     .importance = Importance::kHigh,
     .store = to<&BrokerConfig::leader_imbalance_check_interval_seconds>,
     .documentation = "How often the controller checks whether preferred replicas can lead again. "
                      "A broker that has just started must be up for this long first. "
                      "Set this on the controllers."},
    {.name = "leader.replication.throttled.rate",
     .type = Type::kLong,
     .default_value = "9223372036854775807",
     .allowed = {.min = 0},
     .change = Change::kClusterWide,
     .documentation = "The bytes per second that a leader sends to out-of-sync followers, for "
                      "replicas that leader.replication.throttled.replicas lists."},
    {.name = "moldau.balance.new.brokers",
     .type = Type::kBoolean,
     .default_value = "true",
     .store = to<&BrokerConfig::balance_new_brokers>,
     .documentation = "Whether replicas move to a newly added broker, a few at a time, until it "
                      "has its share. Set this on the controllers."},
    {.name = "moldau.reassignment.throttled.rate",
     .type = Type::kLong,
     .default_value = "9223372036854775807",
     .allowed = {.min = 1},
     .change = Change::kClusterWide,
     .level = 11,
     .documentation = "The bytes per second that a broker sends, and that it fetches, for replicas "
                      "that a drain, a rebalance or a reassignment adds. If Kafka's throttles are "
                      "set too, the lower rate applies to all throttled replicas together."},
    {.name = "moldau.recall.clients.enable",
     .type = Type::kBoolean,
     .default_value = "true",
     .store = to<&BrokerConfig::recall_clients>,
     .documentation = "When another broker stops responding, this broker closes each client "
                      "connection once, between requests, so that clients refresh their metadata "
                      "instead of waiting for a timeout."},
    {.name = "moldau.disk.timeout.ms",
     .type = Type::kInt,
     .default_value = "30000",
     .allowed = {.min = 0},
     .level = 2,
     .store = to<&BrokerConfig::disk_timeout_ms>,
     .documentation = "If log.dirs span several file systems, a directory that does not respond "
                      "for this long goes offline until a restart. 0 disables the timeout."},
    {.name = "moldau.journal.bytes",
     .type = Type::kInt,
     .default_value = "33554432",
     .allowed = {.min = 0, .max = 268'435'456},
     .level = 4,
     .store = to<&BrokerConfig::journal_bytes>,
     .documentation =
         "The size of each log directory's journal, which makes small appends to many partitions "
         "durable with one write. With 0, each partition's file is synced instead."},
    {.name = "moldau.journal.max.writes.per.second",
     .type = Type::kInt,
     .default_value = "0",
     .allowed = {.min = 0, .max = 1'000'000},
     .level = 11,
     .store = to<&BrokerConfig::journal_writes_per_second_max>,
     .documentation =
         "The most writes per second to each log directory's journal. Above this rate, appends "
         "wait and share a write, which saves IOPS and CPU time and adds latency. With 0, only "
         "the disk's latency limits the rate."},
    {.name = "moldau.handover.wait.ms",
     .type = Type::kInt,
     .default_value = "10000",
     .allowed = {.min = 0},
     .level = 10,
     .store = to<&BrokerConfig::handover_wait_ms>,
     .documentation =
         "How long a broker that leads after its crash serves no clients until another eligible "
         "replica has confirmed that its disk lost nothing. A clean restart ends the wait."},
    {.name = "moldau.stray.retention.ms",
     .type = Type::kLong,
     .default_value = "604800000",
     .allowed = {.min = -1, .max = 31'536'000'000},
     .level = 6,
     .store = to<&BrokerConfig::stray_retention_ms>,
     .documentation = "How long a broker keeps a replica that was moved or deleted while the "
                      "broker was down. With -1 it is kept until you remove it."},
    {.name = "moldau.scrub.interval.ms",
     .type = Type::kLong,
     .default_value = "2592000000",
     .allowed = {.min = 0, .max = 31'536'000'000},
     .level = 2,
     .store = to<&BrokerConfig::scrub_interval_ms>,
     .documentation =
         "The period in which a broker verifies the checksums of all its old records in the "
         "background. A damaged batch is repaired from another replica. 0 disables this."},
    {.name = "moldau.link.aws.identity.hosts",
     .type = Type::kList,
     .default_value = "",
     .level = 11,
     .store = to<&BrokerConfig::link_aws_identity_hosts>,
     .documentation =
         "The hosts at which cluster links may authenticate with this broker's own AWS identity. "
         "In each, * stands for any characters. Other hosts need keys in the link's credentials."},
    {.name = "moldau.link.credentials.dir",
     .type = Type::kString,
     .default_value = "/etc/moldau/links",
     .level = 7,
     .store = to<&BrokerConfig::link_credentials_dir>,
     .documentation = "The directory with the credentials of cluster links. The credentials NAME "
                      "are the Kafka client properties in the file NAME.properties."},
    {.name = "moldau.link.credentials.strict",
     .type = Type::kBoolean,
     .default_value = "false",
     .level = 11,
     .documentation = "Whether a link's SASL credentials need bootstrap.servers, and its secret "
                      "files must be inside "
                      "moldau.link.credentials.dir."},
    {.name = "moldau.link.fetchers",
     .type = Type::kInt,
     .default_value = "16",
     .allowed = {.min = 1, .max = 64},
     .level = 7,
     .store = to<&BrokerConfig::link_fetchers>,
     .documentation = "The most connections over which a cluster link fetches from one broker of "
                      "its source. Each partition uses one of them."},
    {.name = "moldau.link.fetch.max.bytes",
     .type = Type::kInt,
     .default_value = "4000000",
     .allowed = {.min = 1024, .max = 67'108'864},
     .level = 7,
     .store = to<&BrokerConfig::link_fetch_max_bytes>,
     .documentation = "The most bytes that a cluster link asks for in one request. A connection "
                      "copies at most this much in each round trip, or one larger batch. The "
                      "default shrinks with moldau.memory.bytes."},
    {.name = "num.replica.fetchers",
     .type = Type::kInt,
     .default_value = "0",
     .allowed = {.min = 0, .max = 64},
     .importance = Importance::kHigh,
     .store = to<&BrokerConfig::num_replica_fetchers>,
     .documentation = "The number of connections that a follower uses to fetch from each leader. 0 "
                      "divides all but one of moldau.reactors among the other brokers, with at "
                      "least one connection to each."},
    {.name = "replica.alter.log.dirs.io.max.bytes.per.second",
     .type = Type::kLong,
     .default_value = "9223372036854775807",
     .allowed = {.min = 0},
     .change = Change::kClusterWide,
     .documentation = "The bytes per second at which replicas are copied between log directories."},
    {.name = "replica.fetch.max.bytes",
     .type = Type::kInt,
     .default_value = "1048576",
     .allowed = {.min = 0},
     .store = to<&BrokerConfig::replica_fetch_max_bytes>,
     .documentation = "The maximum bytes that a follower fetches per partition. A larger batch is "
                      "still returned."},
    {.name = "replica.fetch.min.bytes",
     .type = Type::kInt,
     .default_value = "1",
     .allowed = {.min = 1},
     .importance = Importance::kHigh,
     .store = to<&BrokerConfig::replica_fetch_min_bytes>,
     .documentation = "The minimum bytes that a follower's fetch waits for."},
    {.name = "replica.fetch.response.max.bytes",
     .type = Type::kInt,
     .default_value = "10485760",
     .allowed = {.min = 0},
     .store = to<&BrokerConfig::replica_fetch_response_max_bytes>,
     .documentation = "The maximum bytes that a follower fetches per request. The default shrinks "
                      "with moldau.memory.bytes."},
    {.name = "replica.fetch.wait.max.ms",
     .type = Type::kInt,
     .default_value = "500",
     .allowed = {.min = 1},
     .importance = Importance::kHigh,
     .store = to<&BrokerConfig::replica_fetch_wait_max_ms>,
     .documentation = "The maximum time that a follower's fetch waits for data."},
    {.name = "replica.selector.class",
     .type = Type::kString,
     .default_value = std::nullopt,
     .allowed = {.one_of = kSelectors},
     .documentation =
         "Consumers read from the leader by default. With RackAwareReplicaSelector they read from "
         "an in-sync replica whose broker.rack equals their client.rack."},
    {.name = "unclean.leader.election.enable",
     .type = Type::kBoolean,
     .default_value = "false",
     .importance = Importance::kHigh,
     .change = Change::kClusterOnly,
     .documentation =
         "Default of the topic config of the same name. Only the controllers' value counts."},
};

}  // namespace

std::span<const Def> effective_broker_cluster_defs() { return kDefs; }

}  // namespace config
