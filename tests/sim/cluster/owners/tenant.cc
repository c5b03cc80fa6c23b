#include "tests/sim/cluster/owners/tenant.h"

#include <algorithm>
#include <chrono>
#include <string_view>

#include "broker/partition/partition.h"
#include "broker/partition/tier_state.h"
#include "broker/tier/backup/backups.h"
#include "broker/tier/tiering.h"
#include "common/admin/requests.h"
#include "common/base/return_if_error.h"
#include "common/client/fetcher.h"

namespace sim {
namespace {

using std::chrono::milliseconds;

void copy_durable_files(const SimDisk& from, SimDisk& to) {
  const auto snapshot = from.clone(1);
  for (const std::string& path : snapshot->files()) {
    CHECK(to.make_directories(path.substr(0, path.rfind('/'))).has_value());
    CHECK(to.replace_file(path, snapshot->read_file(path).value()).has_value());
  }
  CHECK(to.sync_filesystem("/").has_value());
}

broker::Tiering* tiering_of(BrokerMachine& machine) {
  return machine.broker() == nullptr ? nullptr : machine.broker()->node().tiering;
}

}  // namespace

Tenant::Tenant(Facts& facts, SimBucket& bucket, const std::string& name, std::int32_t brokers,
               const config::GivenValues& settings)
    : site(facts, name, settings, {.controllers = 1, .brokers = brokers, .bucket = &bucket}),
      reader_(site.new_client("reader")) {}

void Tenant::copy_volumes_of(Tenant& original) {
  Cluster& from = original.site.cluster;
  copy_durable_files(from.controllers.front()->disk, site.cluster.controllers.front()->disk);
  for (std::size_t i = 0; i < from.brokers.size(); ++i) {
    copy_durable_files(from.brokers[i]->disk, site.cluster.brokers[i]->disk);
    // The copied metadata has the original's addresses until the brokers have registered.
    for (const std::string& host : site.cluster.broker_hosts())
      from.facts.network.cut(host, from.brokers[i]->host());
  }
}

void Tenant::kill() {
  for (const auto& each : site.cluster.brokers) each->crash(false);
  site.cluster.controllers.front()->crash(false);
}

void Tenant::start(bool is_moved) {
  if (!site.cluster.controllers.front()->up()) site.cluster.controllers.front()->start();
  for (const auto& each : site.cluster.brokers) {
    if (is_moved) each->place += "+";
    if (!each->up()) each->start();
  }
  await("the brokers do not start", [this] { return site.cluster.everybody_serves(); });
}

void Tenant::set(const std::string& key, const std::string& value) {
  for (const auto& each : site.cluster.brokers) each->given[key].value = value;
}

void Tenant::create_topic() {
  await("the topic is not created", [this] {
    return site.create_topic(kOrders, 1, static_cast<std::int16_t>(site.cluster.brokers.size()),
                             {{"remote.storage.enable", "true"},
                              {"local.retention.ms", "1000"},
                              {"moldau.remote.upload.max.ms", "600"}});
  });
}

void Tenant::begin_producing() {
  producer_ = std::make_unique<LinkProducer>(
      site, nullptr, LinkProducer::Options{.topics = {kOrders}, .pause_max = milliseconds(900)});
}

std::int64_t Tenant::copied_offset() {
  BrokerMachine* leader = site.leader_of(kOrders, 0);
  if (leader == nullptr || !leader->serving()) return 0;
  const auto replica = leader->broker()->node().partitions->find(kOrders, 0);
  return replica == nullptr ? 0 : replica->tiers.state().copied.value_or(base::Offset(0)).value();
}

void Tenant::await_uploads() {
  const std::size_t count = producer_->acknowledged().size();
  await("new records do not reach the bucket", [&] {
    const auto& all = producer_->acknowledged();
    return all.size() > count && copied_offset() > all[count].record.offset;
  });
}

io::Task<client::Try<void>> Tenant::read_until(std::int64_t end) {
  const auto info = co_await reader_.topic(kOrders);
  CO_RETURN_IF_ERROR(info);
  client::Fetcher fetcher(reader_, {.read_committed = false, .bytes_max = 32'768},
                          [this](const std::string& why) { site.cluster.facts.wrong(why); });
  fetcher.assign(*info, 0, {.end = end});
  while (!fetcher.finished()) {
    const auto waited = co_await fetcher.wait(milliseconds(500));
    CO_RETURN_IF_ERROR(waited);
    const auto good = fetcher.read([this](const client::FetchedRecord& each) {
      read_[each.offset] = std::hash<std::string_view>()(each.value.value_or(""));
      return true;
    });
    CO_RETURN_IF_ERROR(good);
  }
  co_return client::Try<void>();
}

void Tenant::check_has_records_of(const Tenant& source, std::int64_t end) {
  RecordAccount account{.topic = kOrders};
  for (const auto& each : source.producer_->acknowledged()) {
    if (each.record.offset < end)
      account.acknowledged[each.record.offset] =
          std::hash<std::string>()(each.record.value.value_or(""));
  }
  if (account.acknowledged.empty()) return site.cluster.facts.wrong("there is no record to check");
  read_result_ = std::unexpected(client::Error());
  await("the topic cannot be read", [&] {
    if (!read_result_ && !std::exchange(is_reading_, true)) {
      read_.clear();
      io::spawn(admin::store(read_until(account.acknowledged.rbegin()->first + 1), &read_result_),
                [this] { is_reading_ = false; });
    }
    return read_result_.has_value();
  });
  account.readable = read_;
  // Nothing that happens here may cost a record, so even a reported loss is no excuse.
  if (const auto why = find_silent_loss(account, meta::Image()))
    site.cluster.facts.wrong(site.name + ": " + *why);
}

meta::Bucket Tenant::record() {
  const meta::Bucket* bucket = site.image().bucket();
  return bucket == nullptr ? meta::Bucket() : *bucket;
}

bool Tenant::is_refused() {
  broker::Tiering* tiering = tiering_of(*site.cluster.brokers.front());
  return tiering != nullptr && tiering->backups().status().is_refused;
}

void Tenant::await(const std::string& otherwise, const std::function<bool()>& is_done) {
  World& world = site.world;
  const base::Instant until = world.now() + std::chrono::seconds(90);
  while (!world.failed() && !is_done()) {
    if (world.now() > until) {
      const broker::Tiering* tiering = tiering_of(*site.cluster.brokers.front());
      site.cluster.facts.no_progress(site.name + ": " + otherwise + ". " +
                                     (tiering != nullptr ? tiering->ownership().problem() : ""));
    }
    world.run_for(milliseconds(100));
  }
}

}  // namespace sim
