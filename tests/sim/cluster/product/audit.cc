#include "tests/sim/cluster/product/audit.h"

#include <chrono>
#include <map>
#include <utility>

#include "common/admin/health.h"
#include "common/admin/redrive.h"
#include "common/base/return_if_error.h"
#include "proto/loss_methods.h"
#include "proto/methods.h"
#include "tests/sim/cluster/operated_cluster.h"
#include "tests/sim/cluster/stored_batches.h"

namespace sim::product {
namespace {

Step send_dead_letters(World& world, client::Client& kafka) {
  auto plan = co_await admin::plan_redrive(kafka, kWorkerGroup, kDeadJobs);
  CO_RETURN_IF_ERROR(plan);
  admin::Redrive command(kafka, std::move(*plan), {});
  while (!command.is_finished())
    CO_RETURN_IF_ERROR(co_await command.run_round(SimClock(world).wall_ms()));
  for (const std::string& reason : command.outcome().reasons) world.trace("redrive skips", reason);
  co_return client::Try<void>();
}

void acknowledge_losses(Deployment& run, Region& region) {
  proto::AcknowledgeLossesRequest request;
  for (const auto& [id, loss] : region.image().losses()) {
    if (loss->is_acknowledged) continue;
    const std::string text = loss->subject() + ": " + loss->message;
    run.world.trace("operator reads of a loss", text);
    if (!run.expected_losses.contains(loss->kind)) run.facts.wrong("a loss has no cause: " + text);
    request.add_ids(id);
    // Neither kind says anything about the records that have these offsets now.
    if (loss->kind == meta::LossKind::kApplication || loss->kind == meta::LossKind::kCut) continue;
    // The offsets of a restored compacted topic are not those of its writes.
    if (run.features.is_compacted(loss->topic)) continue;
    const client::TopicPartition partition(loss->topic, loss->partition);
    for (Write* write : run.ledger.name_lost(partition, loss->start.value(), loss->end.value())) {
      if (loss->kind == meta::LossKind::kDropped) write->is_named_skipped = true;
    }
  }
  if (request.ids().empty()) return;
  region.call<proto::AlterLossesReply>(std::string(proto::methods::kAcknowledgeLosses.name),
                                       request);
}

// Any replica of a healthy cluster may lead next, so each must give the table that was read.
void check_replicas_of_table(Deployment& run, const Contents& keyed) {
  const base::Offset end(keyed.ends.front());
  for (const auto& broker : run.primary->cluster.brokers) {
    const auto replica = OperatedCluster::replica_on(*broker, kKeyed);
    if (replica == nullptr || replica->bounds().visible != end) continue;
    std::map<std::string, std::size_t> table;
    for (const auto& [key, value] : committed_values(*replica, end))
      table[key] = std::stoull(value);
    if (table != keyed.table)
      run.facts.wrong("the cluster is healthy, but " + broker->host() + " has another table");
  }
}

// Reads a topic that the shop has written, which a healthy cluster must have whole.
Contents check_input(Deployment& run, const std::string& topic) {
  const std::optional<Contents> contents = read_at_rest(run, *run.primary, topic);
  if (!contents) return {};
  const std::string why =
      topic == kKeyed ? run.ledger.wrong_key(*contents) : run.ledger.wrong_record(topic, *contents);
  if (!why.empty()) run.facts.wrong("the cluster is healthy, but " + why);
  if (run.features.is_compacted(topic)) check_replicas_of_table(run, *contents);
  run.ledger.confirm(*contents);
  return *contents;
}

void check_invoices(Deployment& run, const Contents& orders) {
  run.await("the copier's output is wrong", [&]() -> std::string {
    run.await_steps(*run.copier, 1);
    const auto invoices = read_at_rest(run, *run.primary, kInvoices);
    if (!invoices) return "";
    run.ledger.confirm(*invoices);
    const std::string why = run.ledger.wrong_record(kInvoices, *invoices);
    return why.empty() ? run.ledger.wrong_invoice(orders, *invoices, run.features.transactions)
                       : why;
  });
}

void check_jobs(Deployment& run) {
  const Contents jobs = check_input(run, kJobs);
  run.await("the queue is not worked off", [&] {
    const std::string error = objection_of(redrive(run));
    run.await_steps(*run.worker, 1);
    return error.empty() ? run.ledger.undone_job(jobs) : "the redrive has an " + error;
  });
  check_input(run, kJobs);  // The redrives have added records.
}

}  // namespace

void audit(Deployment& run) {
  run.world.trace("operator audits", run.primary->name);
  run.heal();
  if (run.features.queues) run.worker->is_reliable = true;
  run.await_steps(*run.shop, 1);
  run.stop({run.shop});
  run.await("the cluster does not become healthy",
            [&] { return attend_to_health(run, *run.primary); });
  const Contents orders = check_input(run, kOrders);
  check_input(run, kKeyed);
  if (run.features.queues) check_jobs(run);
  check_invoices(run, orders);
  for (const Application* each : run.applications()) {
    if (each->step_count() == 0) run.await_steps(*each, 1);
  }
  if (run.features.queues) run.worker->is_reliable = false;
  run.shop->set_paused(false);
}

std::string attend_to_health(Deployment& run, Region& region) {
  const auto reply = region.call<proto::ClusterHealthReply>(
      std::string(proto::methods::kClusterHealth.name), proto::ClusterHealthRequest());
  if (!reply || reply->error().code() != 0) return "the controllers do not answer";
  const admin::Health health = admin::health_of(*reply);
  if (health.healthy) return "";
  acknowledge_losses(run, region);
  return health.findings.at(0).message;
}

std::optional<Contents> read_at_rest(Deployment& run, Region& region, const std::string& topic) {
  auto contents = run.insist(region, "read " + topic, [&](client::Client& kafka) {
    return read_topic(kafka, run.ledger, topic, true);
  });
  return contents ? std::optional(std::move(*contents)) : std::nullopt;
}

client::Try<void> redrive(Deployment& run) {
  return run.attempt(run.primary->kafka, send_dead_letters(run.world, run.primary->kafka));
}

}  // namespace sim::product
