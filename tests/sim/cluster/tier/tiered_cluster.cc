#include "tests/sim/cluster/tier/tiered_cluster.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "broker/partition/partition.h"
#include "common/meta/link.h"
#include "common/wire/msg/incremental_alter_configs_request.h"
#include "common/wire/msg/incremental_alter_configs_response.h"
#include "common/wire/msg/moldau_admin_request.h"
#include "common/wire/msg/moldau_admin_response.h"
#include "proto/link_methods.h"

namespace sim {
namespace {

ClusterOptions with_bucket(ClusterOptions options, SimBucket& bucket) {
  options.bucket = &bucket;
  return options;
}

}  // namespace

TieredCluster::TieredCluster(World& at, ClusterOptions options)
    : OwnedBucket{SimBucket(at)},
      OperatedCluster(at, with_bucket(std::move(options), bucket)),
      watch(cluster, bucket) {
  cluster.facts.retries_keep_timestamps = true;
}

bool TieredCluster::create_tiered(const std::string& topic, Configs configs) {
  watch.watch(topic);
  if (configs.contains("retention.bytes") || configs.contains("retention.ms"))
    expiring_.insert(topic);
  configs.insert({{"remote.storage.enable", "true"},
                  {"retention.ms", "-1"},
                  {"local.retention.ms", "100"},
                  {"moldau.remote.upload.max.ms", "1000"},
                  {"internal.segment.bytes", std::to_string(random.between(2'000, 16'000))}});
  return admin.create({.name = topic, .configs = std::move(configs)});
}

bool TieredCluster::alter(const std::string& topic, const Configs& configs) {
  constexpr std::int8_t kTopicResource = 2;
  constexpr std::int8_t kBrokerResource = 4;
  wire::IncrementalAlterConfigsRequest request;
  request.resources.push_back(
      {.resource_type = topic.empty() ? kBrokerResource : kTopicResource, .resource_name = topic});
  for (const auto& [key, value] : configs) {
    request.resources.back().configs.push_back({.name = key, .value = value});
  }
  const bool is_altered =
      admin.insist<wire::IncrementalAlterConfigsResponse>(request, 1, [](const auto& response) {
        return response.responses.at(0).error_code == wire::ErrorCode::kNone;
      });
  if (!is_altered) cluster.facts.no_progress("the configs of " + topic + " cannot be altered");
  return is_altered;
}

bool TieredCluster::await(const std::string& what, const std::function<bool()>& is_done) {
  // Some of the conditions are expensive, so they are not tested after every event.
  const base::Instant limit = world.now() + std::chrono::minutes(1);
  while (!world.failed() && !is_done()) {
    if (world.now() > limit) cluster.facts.no_progress("a minute has passed without " + what);
    world.run_for(std::chrono::milliseconds(50));
  }
  return !world.failed();
}

bool TieredCluster::await_remote(const std::string& topic) {
  const bool is_remote = await("all of " + topic + " moving to the bucket", [&] {
    return leader_of(topic) != nullptr &&
           std::ranges::all_of(cluster.brokers, [&](const auto& broker) {
             const auto replica = replica_on(*broker, topic);
             if (replica == nullptr) return true;
             const auto bounds = replica->bounds();
             return std::max(bounds.start, bounds.local_start) >= bounds.end;
           });
  });
  if (!is_remote) cluster.describe(topic);
  return is_remote;
}

void TieredCluster::call_until(OperatedCluster& site, const std::string& method,
                               const std::string& request,
                               const std::function<bool(const meta::Image&)>& is_done) {
  const base::BytesView bytes = base::as_bytes(request);
  const wire::MoldauAdminRequest call{
      .method = method, .timeout_ms = 1'000, .payload = {bytes.begin(), bytes.end()}};
  const bool has_ended =
      site.admin.insist<wire::MoldauAdminResponse>(call, 0, [&site, is_done](const auto&) {
        const meta::ImagePtr image = site.cluster.image();
        return image != nullptr && is_done(*image);
      });
  if (!has_ended) site.cluster.facts.no_progress(method + " has no effect");
}

void TieredCluster::create_link(OperatedCluster& target, OperatedCluster& source, bool is_reverse) {
  meta::Link link{.name = "link", .topics = {"*"}, .reverse = is_reverse};
  for (const std::string& host : source.cluster.broker_hosts())
    link.source.push_back(host + ":" + std::to_string(kNodePort));
  proto::AlterLinkRequest request;
  request.set_action(proto::AlterLinkRequest::CREATE);
  *request.mutable_link() = meta::record_of(link);
  call_until(target, proto::methods::kAlterLink, request.SerializeAsString(),
             [](const meta::Image& image) { return image.link("link") != nullptr; });
}

void TieredCluster::await_no_garbage() {
  const base::Instant limit = world.now() + std::chrono::minutes(1);
  while (const auto garbage = watch.find_garbage()) {
    if (world.now() > limit) cluster.facts.no_progress("nobody deletes " + *garbage);
    if (world.failed()) return;
    world.run_for(std::chrono::milliseconds(500));
  }
}

RoamingReader& TieredCluster::add_reader(const std::string& topic, RoamingReader::Options options) {
  options.behind_losses = [this, topic](std::int64_t from) {
    return end_of_losses(watch.image(), topic, 0, from);
  };
  return *readers_.emplace_back(std::make_unique<RoamingReader>(
      cluster.facts, "reader" + std::to_string(readers_.size()), cluster.broker_hosts(),
      watch.watch(topic), std::move(options)));
}

std::int64_t TieredCluster::read_all(const std::string& topic, bool is_read_committed) {
  const PartitionHistory& history = cluster.facts.history(topic, 0);
  const std::int64_t end = std::max(history.bounds().high_watermark, watch.watch(topic).end());
  RoamingReader& reader = add_reader(topic, {.is_read_committed = is_read_committed});
  const bool has_read = await("a consumer reading " + topic + " up to " + std::to_string(end),
                              [&] { return reader.position() >= end; });
  reader.stop();
  const auto& known = history.by_offset();
  if (has_read) account_for(topic, {known.begin(), known.lower_bound(end)});
  return reader.log_start();
}

void TieredCluster::account_for(const std::string& topic, RecordAccount::Values acknowledged) {
  const RoamingReader& reader = *readers_.back();
  const std::int64_t deletable = cluster.facts.history(topic, 0).deletable();
  const auto why = find_silent_loss(
      {.topic = topic,
       .acknowledged = std::move(acknowledged),
       .readable = reader.values(),
       .expired_below = expiring_.contains(topic) ? reader.log_start()
                                                  : std::min(reader.log_start(), deletable)},
      watch.image());
  expect(!why, why.value_or(""));
}

RecordAccount::Values TieredCluster::forget_from(const std::string& topic, std::int64_t offset) {
  watch.on_lineage_lost(topic, offset);
  PartitionHistory& history = cluster.facts.history(topic, 0);
  RecordAccount::Values known = history.by_offset();
  history.power_lost();
  for (const auto& [at, value] : known) {
    if (at < offset) history.acknowledged(value, at);
  }
  return known;
}

void TieredCluster::vary_bucket_settings() {
  base::Random choices = world.random("bucket settings");
  const bool merges = choices.chance(1, 3);
  const bool keeps_deleted = choices.chance(1, 3);
  if (merges) watch.allow_merges();
  for (const auto& broker : cluster.brokers) {
    broker->given["moldau.s3.merge.segments"].value = merges ? "3" : "1";
    if (merges) broker->given.insert({"moldau.s3.backup.retention.ms", {"5000"}});
    if (keeps_deleted) broker->given["moldau.s3.deleted.retention.ms"].value = "6000";
  }
}

}  // namespace sim
