#include "tests/sim/cluster/product/procedures.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "common/admin/share_groups.h"
#include "common/admin/users.h"
#include "common/auth/acl.h"
#include "common/wire/msg/alter_client_quotas_request.h"
#include "common/wire/msg/alter_client_quotas_response.h"
#include "common/wire/msg/alter_partition_reassignments_request.h"
#include "common/wire/msg/alter_partition_reassignments_response.h"
#include "common/wire/msg/create_acls_request.h"
#include "common/wire/msg/create_acls_response.h"
#include "tests/sim/cluster/product/audit.h"
#include "tests/sim/cluster/restore/generation.h"

namespace sim::product {
namespace {

using client::Client;
using client::Target;
using Resource = admin::ConfigResource::Kind;

template <class Items>
auto& any_of(Deployment& run, Items& items) {
  return items[run.random.below(std::size(items))];
}

Region& any_region(Deployment& run) {
  return run.standby != nullptr && run.random.chance(1, 3) ? *run.standby : *run.primary;
}

void allow_all(Deployment& run, auth::Resource resource, const std::string& name) {
  const wire::CreateAclsRequest request{
      .creations = {{.resource_type = std::to_underlying(resource),
                     .resource_name = name,
                     .principal = std::string("User:") + kUser,
                     .host = "*",
                     .operation = std::to_underlying(auth::Operation::kAll),
                     .permission_type = std::to_underlying(auth::Permission::kAllow)}}};
  run.insist(*run.primary, "create an ACL", [&](Client& kafka) {
    return kafka.call<wire::CreateAclsResponse>(Target::any(), request, [](const auto& response) {
      return admin::accepted("the ACL", response.results.at(0).error_code);
    });
  });
}

// The default quotas also apply to a link that reads this cluster.
void set_quotas(Deployment& run, Region& region) {
  const auto rate = static_cast<double>(run.random.between(1200, 3000));
  const wire::AlterClientQuotasRequest request{
      .entries = {{.entity = {{.entity_type = "client-id"}},
                   .ops = {{"producer_byte_rate", rate}, {"consumer_byte_rate", 8 * rate}}},
                  {.entity = {{"client-id", region.kafka.options().connection.client_id}},
                   .ops = {{"consumer_byte_rate", 1e9}}}}};
  run.insist(region, "set quotas", [&](Client& kafka) {
    return kafka.call<wire::AlterClientQuotasResponse>(
        Target::any(), request, [](const auto& response) {
          return admin::accepted("the quota", response.entries.at(0).error_code);
        });
  });
}

// The workers may be scaled to zero meanwhile.
void add_partition(Deployment& run) {
  std::vector<std::string> topics = run.features.topics();
  std::ranges::replace(topics, std::string(kKeyed), run.features.queues ? kJobs : kOrders);
  const std::string topic = any_of(run, topics);
  const bool stops_workers = topic == kJobs && run.random.chance(1, 2);
  if (stops_workers) run.stop({run.worker, run.member});
  const auto count =
      static_cast<std::int32_t>(run.primary->image().topic(topic)->partitions.size());
  run.await("no partition is added",
            [&] { return run.primary->add_partitions(topic, count + 1) ? "" : topic; });
  if (!stops_workers) return;
  run.await_steps(*run.shop, 4);
  run.worker->set_paused(false);
  run.member->set_paused(false);
}

// It moves any partition, also an internal one, and may cancel the move.
void move_replicas(Deployment& run) {
  Region& region = any_region(run);
  std::vector<client::TopicPartition> partitions;
  for (const auto& [name, topic] : region.image().topics())
    partitions.emplace_back(name, run.random.below(topic->partitions.size()));
  if (partitions.empty()) return;
  const auto& [topic, index] = any_of(run, partitions);
  const auto ask_for = [&](std::optional<std::vector<std::int32_t>> replicas) {
    const wire::AlterPartitionReassignmentsRequest request{
        .timeout_ms = region.kafka.timeout_ms(),
        .topics = {{topic, {{index, std::move(replicas)}}}}};
    run.insist(region, "move a partition of " + topic, [&](Client& kafka) {
      return kafka.call<wire::AlterPartitionReassignmentsResponse>(
          Target::controller(), request,
          [](const auto& response) { return admin::accepted("the move", response.error_code); });
    });
  };
  // Going through two replicas makes a new copy even if there are only three brokers.
  for (const std::size_t count : {2UZ, 3UZ}) {
    std::vector<std::int32_t> brokers;
    brokers.reserve(region.cluster.brokers.size());
    for (const auto& each : region.cluster.brokers) brokers.push_back(each->id());
    for (std::int32_t& each : brokers) std::swap(each, any_of(run, brokers));
    brokers.resize(count);
    ask_for(brokers);
    run.run_for_up_to(1000);
    if (count == 2 && run.random.chance(1, 3)) ask_for(std::nullopt);
  }
}

void change_configs(Deployment& run) {
  static constexpr std::pair<const char*, const char*> kChanges[] = {
      {"compression.type", "lz4"},  {"message.timestamp.type", "LogAppendTime"},
      {"min.insync.replicas", "1"}, {"min.insync.replicas", "2"},
      {"segment.ms", "2000"},       {"retention.ms", "-1"}};
  std::vector<std::string> topics = run.features.topics();
  std::erase(topics, kKeyed);
  const std::string topic = any_of(run, topics);
  Configs configs = run.features.tiering_configs(topic, run.random);
  configs.insert(any_of(run, kChanges));
  run.configure(*run.primary, {.name = topic}, configs);
  if (run.features.quotas) set_quotas(run, any_region(run));
  if (!run.features.queues) return;
  run.configure(*run.primary, {Resource::kGroup, kWorkerGroup},
                {{"moldau.share.redelivery.delay.ms", std::to_string(run.random.below(1000))}});
}

// A broker is away for longer than tombstones and markers are kept.
void keep_broker_away(Deployment& run) {
  Region& region = any_region(run);
  BrokerMachine& broker = *any_of(run, region.cluster.brokers);
  run.heal();
  run.world.trace("operator misses", broker.host());
  run.faults.keep_down(broker);
  run.world.run_for(std::chrono::seconds(9));
  if (attend_to_health(run, region).empty())
    run.facts.wrong("the cluster is healthy without " + broker.host());
  run.heal();
}

void replace_disk(Deployment& run) {
  Region& region = *run.primary;
  const auto await_health = [&] {
    run.heal();
    run.world.run_for(std::chrono::seconds(1));
    run.await("the cluster does not become healthy", [&] { return attend_to_health(run, region); });
  };
  await_health();
  any_of(run, region.cluster.brokers)->wipe();
  await_health();
}

void restart_application(Deployment& run) {
  const std::vector<Application*> all = run.applications();
  any_of(run, all)->interrupt();
}

// All other jobs must be done while a worker holds one.
void hold_slow_job(Deployment& run) {
  run.worker->is_slow = true;
  run.await("the worker gets no job", [&] { return run.worker->has_slow_job() ? "" : "it waits"; });
  run.shop->bursts[kJobs] = 2;
  run.await_steps(*run.shop, 2);
  audit(run);
  run.worker->is_slow = false;
}

// The disks fill while uploads fail or are throttled. Only a failure allows dropping orders.
void fill_disks(Deployment& run) {
  const std::string quota = "remote.log.manager.copy.max.bytes.per.second";
  Region& region = *run.primary;
  run.configure(region, {.name = kOrders}, {{"moldau.remote.when.full", "drop-oldest"}});
  run.heal();
  if (run.random.chance(1, 2)) {
    region.bucket->faults.error = io::ObjectError::Kind::kUnavailable;
    run.expected_losses.insert({meta::LossKind::kDropped, meta::LossKind::kNotMirrored});
  } else {
    run.configure(region, {.kind = Resource::kBroker}, {{quota, "1"}});
  }
  run.stop({run.copier});
  run.shop->bursts[kOrders] = 6;
  run.await_steps(*run.shop, 4);
  for (const auto& broker : region.cluster.brokers) {
    const auto space = broker->disk.space("/").value();
    broker->disk.faults.capacity_bytes = space.total_bytes - space.free_bytes + 20'000;
    broker->may_fail_to_start = true;
  }
  run.world.run_for(std::chrono::seconds(10));
  run.copier->set_paused(false);
  run.heal();
  run.configure(region, {.kind = Resource::kBroker}, {{quota, "1000000000"}});
  audit(run);
}

void await_backup(Deployment& run) {
  const base::WallMs now = SimClock(run.world).wall_ms();
  run.await("no backup is made", [&] {
    const bool is_made = std::ranges::any_of(run.primary->cluster.brokers, [&](const auto& broker) {
      const auto status = Generation::status_of(*broker);
      return status && status->has_succeeded && status->current_at_ms > now;
    });
    return is_made ? "" : "the last one is older";
  });
}

}  // namespace

void set_up_primary(Deployment& run) {
  Region& region = *run.primary;
  for (const std::string& topic : run.features.topics()) {
    const std::int32_t partitions = topic == kOrders && run.random.chance(1, 3) ? 2 : 1;
    run.await("a topic is not created", [&] {
      return region.create_topic(topic, partitions, 3, run.features.topic_configs(topic)) ? ""
                                                                                          : topic;
    });
  }
  set_up_tiering(run, region);
  set_up_clients(run, region);
  if (run.features.security) {
    using enum auth::Resource;
    for (const auto resource : {kTopic, kGroup, kTransactionalId}) allow_all(run, resource, "*");
    // A link may narrow the wildcard to the groups that it has seen before a failover.
    allow_all(run, kGroup, kCopierGroup);
  }
  if (!run.features.queues) return;
  run.configure(region, {Resource::kGroup, kWorkerGroup}, run.features.queue_configs());
  // The group keeps the default share.auto.offset.reset, under which a lost position skips jobs.
  run.insist(region, "start the queue", [](Client& kafka) {
    return admin::alter_start_offsets(kafka, kWorkerGroup, {{{kJobs, 0}, 0}});
  });
}

void set_up_clients(Deployment& run, Region& region) {
  if (run.features.quotas) set_quotas(run, region);
  if (!run.features.security) return;
  const auth::Credential credential{.mechanism = auth::Mechanism::kScramSha256, .salt = "salt"};
  const std::vector<admin::SaltedPassword> salted{{credential, credential.salted(kPassword)}};
  run.insist(region, "create the user",
             [&](Client& kafka) { return admin::set_password(kafka, kUser, salted); });
}

void set_up_tiering(Deployment& run, Region& region) {
  for (const std::string& topic : run.features.topics())
    run.configure(region, {.name = topic}, run.features.tiering_configs(topic, run.random));
  run.switch_transport(region);
}

void run_routine(Deployment& run) {
  std::vector<void (*)(Deployment&)> choices{add_partition,  add_partition, move_replicas,
                                             change_configs, purge_orders,  restart_application,
                                             replace_disk};
  if (run.features.compaction) choices.push_back(keep_broker_away);
  if (run.features.tiering && run.random.chance(1, 2)) choices.push_back(fill_disks);
  if (run.features.queues && run.random.chance(1, 2)) choices.push_back(hold_slow_job);
  if (run.features.queues) choices.push_back([](Deployment& it) { std::ignore = redrive(it); });
  run.run_for_up_to(2000);
  if (run.world.failed()) return;
  if (run.random.chance(2, 3)) run.start_faults();
  run.switch_transport(*run.primary);
  any_of(run, choices)(run);
}

void purge_orders(Deployment& run) {
  run.expected_losses.insert(meta::LossKind::kNotMirrored);
  const auto committed = run.insist(*run.primary, "read the copier's offsets", [](Client& kafka) {
    return client::fetch_committed(kafka, kCopierGroup, false);
  });
  for (const auto& [partition, at] : committed.value_or(client::CommittedOffsets())) {
    const bool is_done = run.primary->delete_records(kOrders, partition.second, at.offset);
    for (Write* order : run.ledger.writes_to(kOrders)) {
      if (order->partition != partition || !order->offset || order->offset >= at.offset) continue;
      order->may_be_deleted = true;
      order->is_deleted = order->is_deleted || is_done;
    }
  }
}

void restore_primary(Deployment& run) {
  const auto backed_up = read_at_rest(run, *run.primary, kKeyed);
  if (!backed_up) return;
  await_backup(run);
  if (run.random.chance(1, 2)) run.start_faults();
  run.run_for_up_to(4000);
  run.lose_primary();
  if (run.features.compaction) {
    run.ledger.name_lost({kKeyed, 0}, backed_up->ends.front(), INT64_MAX);
    for (Write* write : run.ledger.writes_to(kKeyed)) {
      if (write->offset) write->offset = kRestoredOffset;
    }
  }
  using enum meta::LossKind;
  run.expected_losses.insert({kNotRestored, kAborted, kApplication});
  // A heartbeat of the lost cluster may arrive late, which only force overrules.
  config::GivenValues settings{{"moldau.s3.restore", {"latest"}},
                               {"moldau.s3.restore.force", {"true"}},
                               {"moldau.s3.restore.brokers", {"3"}}};
  // This default would expire all that is restored.
  if (run.random.chance(1, 2)) settings["log.retention.ms"].value = "10000";
  Region& restored = run.add_region(settings, run.primary->bucket);
  run.set_regions(restored, nullptr);
  run.run_for_up_to(8000);
  if (run.random.chance(1, 2)) run.start_faults();
  run.await("the restore does not end", [&]() -> std::string {
    const meta::Bucket* bucket = restored.image().bucket();
    if (bucket == nullptr || bucket->restore_stage != meta::RestoreStage::kDone)
      return "it goes on";
    return attend_to_health(run, restored);
  });
  if (const auto keyed = read_at_rest(run, restored, kKeyed))
    run.restored_key_count = keyed->ends.front();
  run.start_applications();
}

}  // namespace sim::product
