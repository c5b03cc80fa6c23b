#include "tests/sim/cluster/restore/generation.h"

#include <algorithm>
#include <utility>

#include "broker/partition/partition.h"
#include "broker/partition/tier_state.h"
#include "broker/tier/tiering.h"
#include "common/admin/requests.h"
#include "common/base/crc32c.h"
#include "common/client/fetcher.h"
#include "common/client/group_offsets.h"
#include "common/client/offsets.h"
#include "common/client/producer/buffered_producer.h"
#include "tests/sim/cluster/tier/record_account.h"
#include "tests/sim/sim_clock.h"

namespace sim {
namespace {

using std::chrono::milliseconds;

constexpr const char* kRestoredGroup = "readers";
// The group writes its output here. It reaches the bucket later than its input.
constexpr const char* kResults = "results";

// The result of the input from `start` to `end` is one record with these two numbers.
io::Task<bool> write_result(client::Client* kafka, std::int64_t start, std::int64_t end,
                            base::WallMs now) {
  const auto topic = co_await kafka->topic(kResults);
  if (!topic) co_return false;
  client::BufferedProducer producer(*kafka, *topic, {}, [](const client::Delivery&) {});
  client::OutgoingRecord result{.key = std::to_string(start), .value = std::to_string(end)};
  co_return producer.add(std::move(result), now, 0) && co_await producer.flush();
}

}  // namespace

Generation::Generation(Facts& facts, SimBucket& bucket, const std::string& name,
                       std::int32_t brokers, const config::GivenValues& settings)
    : site(facts, name, settings, {.controllers = 1, .brokers = brokers, .bucket = &bucket}),
      reader_(site.new_client("reader")) {
  site.cluster.start();
  const auto add = [this](LinkProducer::Options options) {
    producers_.push_back(std::make_unique<LinkProducer>(site, nullptr, std::move(options)));
  };
  add({.topics = {kOrders}, .pause_max = milliseconds(200)});
  add({.topics = {kOrders}, .is_short_lived = true});
  io::spawn(read_first_offset(&site.new_client("consumer")));
}

bool Generation::create_topics() {
  const bool has_topics = await("the topics are not created", [this] {
    const bool is_done = site.create_topic(kOrders, kRestoredPartitions, 3,
                                           {{"remote.storage.enable", "true"},
                                            {"local.retention.ms", "1000"},
                                            {"moldau.remote.upload.max.ms", "600"}}) &&
                         site.create_topic(kResults, 1, 3,
                                           {{"remote.storage.enable", "true"},
                                            {"moldau.remote.upload.max.ms", "2000"}}) &&
                         site.create_topic(kKeyed, 1, 3, {{"cleanup.policy", "compact"}});
    return is_done ? "" : "every attempt has failed";
  });
  // Nobody would end its transactions in a later generation.
  producers_.push_back(std::make_unique<LinkProducer>(
      site, nullptr, LinkProducer::Options{.topics = {kOrders}, .transactional_id = "payments"}));
  keyed_producer_ = std::make_unique<LinkProducer>(
      site, nullptr, LinkProducer::Options{.topics = {kKeyed}, .pause_max = milliseconds(200)});
  io::spawn(run_pipeline(&site.new_client("committer")));
  return has_topics;
}

io::Task<void> Generation::read_first_offset(client::Client* kafka) {
  while (co_await kafka->pause(milliseconds(5))) {
    const auto committed = co_await client::fetch_committed(*kafka, kRestoredGroup, false);
    if (!committed) continue;
    first_offset_ = committed->empty() ? -1 : committed->begin()->second.offset;
    co_return;
  }
}

// The group has read all that is acknowledged in partition 0, which is more than the bucket has.
io::Task<void> Generation::run_pipeline(client::Client* kafka) {
  while (co_await kafka->pause(milliseconds(150))) {
    std::int64_t offset = progress_.back().committed;
    for (const auto& each : producers_.front()->acknowledged()) {
      if (each.partition.second == 0) offset = std::max(offset, each.record.offset + 1);
    }
    if (offset < 0) continue;
    const std::int64_t start = std::max<std::int64_t>(progress_.back().committed, 0);
    if (!co_await write_result(kafka, start, offset, SimClock(site.world).wall_ms())) continue;
    offered_offsets_.insert(offset);
    const client::Positions positions{{{kOrders, 0}, offset}};
    const auto good = co_await client::try_commit(*kafka, {.group = kRestoredGroup}, positions,
                                                  kafka->deadline());
    if (!good) continue;
    const std::size_t keyed_count =
        keyed_producer_ ? keyed_producer_->acknowledged().size() : progress_.back().keyed_count;
    progress_.push_back({SimClock(site.world).wall_ms(), offset, keyed_count});
  }
}

std::optional<broker::tier::BackupStatus> Generation::status_of(BrokerMachine& broker) {
  if (broker.broker() == nullptr || broker.broker()->node().tiering == nullptr) return std::nullopt;
  return broker.broker()->node().tiering->backups().status();
}

Generation::Moment Generation::moment() {
  Moment now{.time_ms = SimClock(site.world).wall_ms()};
  base::WallMs backup_ms = 0;
  for (const auto& machine : site.cluster.brokers) {
    const auto status = status_of(*machine);
    if (!status) continue;
    if (status->has_succeeded) backup_ms = std::max(backup_ms, status->current_at_ms.value_or(0));
    for (std::size_t index = 0; index < kRestoredPartitions; ++index) {
      const auto replica =
          machine->broker()->node().partitions->find(kOrders, static_cast<std::int32_t>(index));
      if (replica == nullptr) continue;
      const broker::TierState state = replica->tiers.state();
      if (state.copied) now.copied[index] = std::max(now.copied[index], state.copied->value());
      now.end[index] = std::max(now.end[index], state.end.value());
    }
  }
  for (const Progress& each : progress_) {
    if (each.time_ms != 0 && each.time_ms >= backup_ms) break;
    now.committed = each.committed;
    now.keyed_count = each.keyed_count;
  }
  return now;
}

bool Generation::is_restored() {
  const meta::Bucket* bucket = site.image().bucket();
  return bucket != nullptr && bucket->restore_stage == meta::RestoreStage::kDone;
}

void Generation::lose() {
  site.world.trace("the cluster is lost", site.name);
  site.shut_down_clients();
  for (const auto& each : site.cluster.brokers) each->crash(true);
  for (const auto& each : site.cluster.controllers) each->crash(true);
}

bool Generation::await(const std::string& otherwise,
                       const std::function<std::string()>& objection) {
  World& world = site.world;
  const base::Instant until = world.now() + std::chrono::seconds(120);
  while (!world.failed()) {
    const std::string last = objection();
    if (last.empty()) break;
    if (world.now() > until)
      site.cluster.facts.no_progress(site.name + ": " + otherwise + ": " + last);
    world.run_for(milliseconds(100));
    if (expected_.copy != nullptr) expected_.copy->attend(site);
  }
  return !world.failed();
}

// It reads aborted records too, and fails while a transaction is open.
io::Task<client::Try<void>> Generation::read_topic(std::string topic,
                                                   std::vector<KnownRecord>* records,
                                                   std::int32_t partition) {
  const auto info = co_await reader_.topic(topic);
  if (!info) co_return std::unexpected(info.error());
  const std::vector<client::OffsetQuery> query{{partition, client::kLatest}};
  const auto end = co_await client::list_offsets(reader_, *info, query, false);
  if (!end) co_return std::unexpected(end.error());
  const auto stable = co_await client::list_offsets(reader_, *info, query, true);
  if (!stable) co_return std::unexpected(stable.error());
  if (stable->front() < end->front())
    co_return std::unexpected(client::Error{.what = "a transaction is still open"});
  client::Fetcher fetcher(reader_, {.read_committed = false, .bytes_max = 32'768},
                          [this](const std::string& why) {
                            if (!expected_.gives_up()) wrong(why);
                          });
  if (end->front() > 0) fetcher.assign(*info, partition, {.end = end->front()});
  while (!fetcher.finished()) {
    if (const auto waited = co_await fetcher.wait(milliseconds(500)); !waited) co_return waited;
    const auto good = fetcher.read([&](const client::FetchedRecord& record) {
      records->push_back({record.offset, std::string(record.key.value_or(""))});
      if (record.value) records->back().value = *record.value;
      return true;
    });
    if (!good) co_return std::unexpected(good.error());
  }
  co_return client::Try<void>();
}

std::vector<KnownRecord> Generation::read(const std::string& topic, std::int32_t partition) {
  std::vector<KnownRecord> records;
  client::Try<void> result = std::unexpected(client::Error{.what = "the read has not ended"});
  bool is_reading = false;
  await(topic + "-" + std::to_string(partition) + " cannot be read", [&]() -> std::string {
    if (result) return "";
    if (!std::exchange(is_reading, true)) {
      records.clear();
      io::spawn(admin::store(read_topic(topic, &records, partition), &result),
                [&is_reading] { is_reading = false; });
    }
    return result ? "" : result.error().what;
  });
  // The task refers to these variables.
  if (is_reading) reader_.shut_down();
  return records;
}

Generation::Records Generation::known_records() const {
  Records known = restored_records_;
  for (const auto& producer : producers_) {
    for (const auto& each : producer->acknowledged())
      known[{each.partition.second, each.record.offset}] = each.record.value.value_or("");
  }
  return known;
}

void Generation::check_restored(const Generation& source, const Expected& expected,
                                const Generation& first) {
  expected_ = expected;
  const Moment& moment = expected.moment;
  const bool is_served = await("clients are not served", [this] {
    const bool has_written = std::ranges::all_of(
        producers_, [](const auto& producer) { return producer->batch_count() > 3; });
    return !first_offset_ ? "the group is not answered" : has_written ? "" : "producers are stuck";
  });
  if (!is_served) return;
  for (std::int32_t index = 0; index < kRestoredPartitions; ++index) check_partition(index, source);
  if (expected.rewinds) check_results();
  check_keyed(*first.keyed_producer_, moment.keyed_count);
  progress_.front() = {.committed = first_offset_.value_or(-1), .keyed_count = moment.keyed_count};
  offered_offsets_.insert(progress_.front().committed);
  io::spawn(run_pipeline(&site.new_client("committer")));
}

// The partition has a prefix of the source's records, and then this generation's.
void Generation::check_partition(std::int32_t partition, const Generation& source) {
  const Moment& moment = expected_.moment;
  const Records own = known_records();
  const std::vector<KnownRecord> records = read(kOrders, partition);
  if (site.world.failed()) return;
  const std::string name = "partition " + std::to_string(partition);
  std::int64_t restored_end = 0;
  std::optional<std::int64_t> first_new;
  for (const KnownRecord& record : records) {
    const std::string value = record.value.value_or("");
    restored_records_[{partition, record.offset}] = value;
    if (value.starts_with(site.name + "-")) {
      first_new = first_new.value_or(record.offset);
    } else if (first_new) {
      return wrong(name + " has the old record " + value + " after new ones");
    } else {
      restored_end = record.offset + 1;
    }
  }
  const auto index = static_cast<std::size_t>(partition);
  if (expected_.is_cut && restored_end > moment.end[index])
    return wrong(name + " has records from after the time of the restore");
  const auto check_has = [&](const Records& wanted, std::int64_t end) {
    for (const auto& [place, value] : wanted) {
      if (place.first != partition || place.second >= end) continue;
      const auto found = restored_records_.find(place);
      if (found != restored_records_.end() && found->second == value) continue;
      return wrong(name + " lacks " + value + " at offset " + std::to_string(place.second));
    }
  };
  check_account(partition, source);
  if (partition != 0 || !expected_.gives_up())
    check_has(source.known_records(), std::max(restored_end, moment.copied[index]));
  check_has(own, INT64_MAX);
  if (partition == 0) check_offset(source, restored_end, first_new.value_or(INT64_MAX));
}

// No retention of the user has expired anything, so a loss must name whatever is not readable.
void Generation::check_account(std::int32_t partition, const Generation& source) {
  const auto values_of = [partition](const Records& records) {
    RecordAccount::Values values;
    for (const auto& [place, value] : records) {
      if (place.first == partition) values[place.second] = base::crc32c(base::as_bytes(value));
    }
    return values;
  };
  const RecordAccount account{.topic = kOrders,
                              .partition = partition,
                              .acknowledged = values_of(source.known_records()),
                              .readable = values_of(restored_records_)};
  if (const auto why = find_silent_loss(account, site.image())) wrong(*why);
}

// The pipeline has not continued yet, and all input below its offset must have a restored result.
void Generation::check_results() {
  std::int64_t done = 0;
  for (const KnownRecord& result : read(kResults, 0)) {
    if (std::stoll(result.key) <= done)
      done = std::max<std::int64_t>(done, std::stoll(result.value.value_or("0")));
  }
  if (first_offset_ > done && !site.world.failed()) {
    wrong("the pipeline skips the input from " + std::to_string(done) + " to " +
          std::to_string(first_offset_.value_or(0)));
  }
}

// Transaction markers may lie between `restored_end` and `first_new_offset`.
void Generation::check_offset(const Generation& source, std::int64_t restored_end,
                              std::int64_t first_new_offset) {
  const std::int64_t offset = first_offset_.value_or(-1);
  const std::string what = "the group's offset " + std::to_string(offset);
  const std::int64_t committed = expected_.moment.committed;
  // Of a partition with missing objects, the backup knows only that some records were copied.
  const bool is_whole = expected_.copy == nullptr;
  const std::int64_t offset_min = std::min(committed, expected_.rewinds ? 0
                                                      : is_whole        ? restored_end
                                                                        : 1);
  if (offset > first_new_offset) {
    wrong(what + " skips the new record at " + std::to_string(first_new_offset));
  } else if (offset < offset_min) {
    wrong(what + " is older than the backup's " + std::to_string(committed));
  } else if (is_whole && offset > 0 && offset < restored_end &&
             !source.offered_offsets_.contains(offset)) {
    wrong(what + " was never committed");
  }
}

// The producer's keys move on, so those below an eighth of its count get no further record.
void Generation::check_keyed(const LinkProducer& producer, std::size_t count) {
  std::map<std::string, std::optional<std::string>> restored;
  for (KnownRecord& record : read(kKeyed, 0)) restored[record.key] = std::move(record.value);
  std::map<std::string, std::optional<std::string>> wanted;
  for (std::size_t i = 0; i < count; ++i)
    wanted[producer.acknowledged()[i].record.key] = producer.acknowledged()[i].record.value;
  for (std::size_t number = 0; number < count / 8 && !site.world.failed(); ++number) {
    const std::string key = "key " + std::to_string(number);
    if (restored[key] != wanted[key])
      wrong(key + " of the compacted topic is " + restored[key].value_or("missing"));
  }
}

}  // namespace sim
