#include "tests/sim/cluster/link/link_outcome.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "common/client/fetcher.h"
#include "common/client/group_offsets.h"
#include "common/meta/tier/loss.h"

namespace sim {
namespace {

std::vector<client::TopicPartition> all_partitions_of(Site& site) {
  std::vector<client::TopicPartition> all;
  for (const std::string& topic : topics_of(site)) {
    for (std::int32_t index = 0; site.image().partition(topic, index) != nullptr; ++index) {
      all.emplace_back(topic, index);
    }
  }
  return all;
}

std::string name_at(const Site& site, const std::string& topic, std::int32_t index) {
  return topic + "-" + std::to_string(index) + " at " + site.name;
}

struct Consumed {
  std::vector<KnownRecord> records;
  bool is_done = false;
};

io::Task<void> consume_committed(client::Client* kafka, client::TopicPartition partition,
                                 client::Fetcher::Range range, std::shared_ptr<Consumed> consumed) {
  const auto topic = co_await kafka->topic(partition.first);
  if (!topic) co_return;
  client::Fetcher fetcher(*kafka, {.bytes_max = 50'000}, [](const std::string&) {});
  fetcher.assign(*topic, partition.second, range);
  const auto keep = [&](const client::FetchedRecord& record) {
    consumed->records.push_back({record.offset, std::string(record.key.value_or(""))});
    if (record.value) consumed->records.back().value = *record.value;
    return true;
  };
  while (!fetcher.finished()) {
    if (!co_await fetcher.wait(std::chrono::seconds(1)) || !fetcher.read(keep)) co_return;
  }
  consumed->is_done = true;
}

io::Task<void> commit_first_offset(client::Client* kafka, std::string group, std::int64_t offset,
                                   std::shared_ptr<bool> is_done) {
  const client::Positions first{{{kOrders, 0}, offset}};
  const client::Committer committer{.group = std::move(group)};
  *is_done = (co_await client::try_commit(*kafka, committer, first, kafka->deadline())).has_value();
}

// Returns the last record of each key, unless that is a tombstone, in the order of their offsets.
std::vector<KnownRecord> compacted(const std::vector<KnownRecord>& records) {
  std::map<std::string, std::int64_t> last;
  for (const KnownRecord& record : records) last[record.key] = record.offset;
  std::vector<KnownRecord> kept = records;
  std::erase_if(kept, [&](const KnownRecord& record) {
    return !record.value || last[record.key] != record.offset;
  });
  return kept;
}

void check_consumer(Site& site, client::Client& kafka, const client::TopicPartition& partition,
                    const LeadersView& view) {
  const std::string name = name_at(site, partition.first, partition.second);
  const auto consumed = std::make_shared<Consumed>();
  // The marker of the last transaction may still arrive while the consumer reads.
  const std::int64_t end = view.last_stable;
  io::spawn(consume_committed(&kafka, partition, {.next = view.start, .end = end}, consumed));
  if (!site.world.run_until([&] { return consumed->is_done; }, std::chrono::seconds(30))) {
    return site.cluster.facts.no_progress("a consumer does not reach the end of " + name);
  }
  std::vector<KnownRecord> expected = committed_records(view.last);
  std::erase_if(expected, [&](const KnownRecord& record) {
    return record.offset < view.start || record.offset >= end ||
           std::ranges::count(view.lineage->never_mirrored, record) > 0;
  });
  std::vector<KnownRecord> read = std::move(consumed->records);
  if (partition.first == kKeyed) {
    expected = compacted(expected);
    read = compacted(read);
  }
  const auto [got, wanted] = std::ranges::mismatch(read, expected);
  if (got != read.end() && (wanted == expected.end() || got->offset <= wanted->offset)) {
    site.world.trace("consumed " + got->value.value_or(""),
                     static_cast<std::uint64_t>(view.last_stable),
                     static_cast<std::uint64_t>(view.end));
    site.cluster.facts.wrong("a consumer of " + name + " gets the record at " +
                             std::to_string(got->offset) + ", which was aborted or deleted");
  } else if (wanted != expected.end()) {
    site.cluster.facts.wrong("a consumer of " + name + " misses the record at " +
                             std::to_string(wanted->offset));
  }
}

}  // namespace

std::vector<std::string> topics_of(Site& site) {
  std::vector<std::string> names;
  for (const auto& [name, topic] : site.image().topics()) {
    if (!topic->is_internal) names.push_back(name);
  }
  return names;
}

std::string mirror_difference(Site& source, Site& target, LogWatch& watch) {
  for (const auto& [topic, index] : all_partitions_of(source)) {
    const meta::TopicPtr original = source.image().topic_ptr(topic);
    const meta::TopicPtr mirror = target.image().topic_ptr(topic);
    const LeadersView& theirs = watch.view(source, topic, index);
    const LeadersView& ours = watch.view(target, topic, index);
    const std::string name = name_at(target, topic, index);
    if (!mirror || !mirror->is_mirror() || mirror->mirror->source_topic_id != original->id ||
        !ours.is_mirror) {
      return name + " is no mirror of the source's";
    }
    for (const char* key : {"cleanup.policy", "delete.retention.ms"}) {
      const auto set = original->configs.find(key);
      if (set == original->configs.end()) continue;
      if (!mirror->configs.contains(key) || mirror->configs.at(key) != set->second) {
        return name + " has another " + key;
      }
    }
    if (ours.end != theirs.end || (ours.last != theirs.last && theirs.start < theirs.end)) {
      return name + " ends with " + name_of(ours.last) + ", not with " + name_of(theirs.last);
    }
    if (ours.start < theirs.start) return name + " has records that the source has deleted";
    if (ours.last_stable < theirs.last_stable) return name + " has a transaction that has ended";
    if (target.image().link(mirror->mirror->link)->groups_ahead_since != 0)
      return "the link still says that groups may be ahead";
  }
  return "";
}

std::string unpromoted_partition(Site& source, Site& target) {
  for (const auto& [topic, index] : all_partitions_of(source)) {
    const meta::Image& image = target.image();
    if (image.partition(topic, index) == nullptr || image.topic(topic)->is_mirror()) {
      return name_at(target, topic, index) + " is not writable";
    }
  }
  return "";
}

std::string replication_backlog(Site& site, LogWatch& watch) {
  if (!site.cluster.everybody_serves()) return "a broker of " + site.name + " does not serve";
  for (const auto& [topic, index] : all_partitions_of(site)) {
    const std::string name = name_at(site, topic, index);
    if (!site.cluster.fully_replicated(topic)) return name + " has replicas that are not in sync";
    const LeadersView& view = watch.view(site, topic, index);
    if (view.leader_epoch != site.image().partition(topic, index)->leader_epoch.value()) {
      return name + " is not led in its latest epoch";
    }
    for (const auto& machine : site.cluster.brokers) {
      const auto replica = machine->broker()->node().partitions->find(topic, index);
      if (replica && (replica->bounds().end.value() != view.end ||
                      replica->bounds().visible.value() != view.end)) {
        return name + " is not complete on " + machine->host();
      }
    }
  }
  return "";
}

std::string open_transaction(Site& site, LogWatch& watch) {
  for (const auto& [topic, index] : all_partitions_of(site)) {
    const LeadersView& view = watch.view(site, topic, index);
    if (view.is_mirror || view.last_stable < view.promoted_at) {
      return name_at(site, topic, index) + " has an open transaction from before its promotion";
    }
  }
  return "";
}

void check_contents(Site& site, LogWatch& watch) {
  for (const std::string& topic : topics_of(site)) watch.check_stored(site, topic);
  client::Client& kafka = site.new_client("consumer");
  for (const auto& partition : all_partitions_of(site)) {
    check_consumer(site, kafka, partition, watch.view(site, partition.first, partition.second));
  }
}

void check_acknowledged(Site& site, LogWatch& watch, const LinkProducer& producer) {
  for (const auto& [partition, record] : producer.acknowledged()) {
    const KnownBatch* batch = watch.view(site, partition.first, partition.second).last;
    while (batch != nullptr && batch->offset > record.offset) batch = batch->previous;
    if (batch != nullptr && std::ranges::find(batch->records, record) != batch->records.end()) {
      continue;
    }
    return site.cluster.facts.wrong(name_at(site, partition.first, partition.second) +
                                    " lacks the record at " + std::to_string(record.offset) +
                                    " that was acknowledged to " + producer.name());
  }
}

void check_order(Site& site, LogWatch& watch, const std::string& topic) {
  for (std::int32_t index = 0; site.image().partition(topic, index) != nullptr; ++index) {
    std::map<std::string, std::uint64_t> last_numbers;  // by producer
    const LeadersView& view = watch.view(site, topic, index);
    for (const KnownRecord& record : committed_records(view.last)) {
      // A producer may repeat a batch that was deleted before it could be mirrored.
      if (!record.value || (view.lineage->had_gap && record.offset < view.start)) continue;
      const std::size_t slash = record.value->find('/');
      const std::uint64_t number = std::stoull(record.value->substr(slash + 1));
      if (std::exchange(last_numbers[record.value->substr(0, slash)], number) < number) continue;
      return site.cluster.facts.wrong(name_at(site, topic, index) + " has " + *record.value +
                                      " again or out of order, at " +
                                      std::to_string(record.offset));
    }
  }
}

bool add_idle_group(Site& source, LogWatch& watch) {
  const auto is_done = std::make_shared<bool>();
  io::spawn(commit_first_offset(&source.new_client("idle"), "idle-from-" + source.name,
                                watch.view(source, kOrders, 0).start, is_done));
  return source.world.run_until([&] { return *is_done; }, std::chrono::seconds(1));
}

void check_skips_are_losses(Site& target, LogWatch& watch) {
  const base::Offset end(watch.view(target, kOrders, 0).skipped_to);
  const meta::Image& image = target.image();
  const auto covers = [&](const meta::Loss* loss) { return loss->start < end && loss->end >= end; };
  if (end.value() == 0 ||
      std::ranges::any_of(meta::losses_of(image, image.topic(kOrders)->id, 0), covers))
    return;
  target.cluster.facts.wrong("no loss names the skip to offset " + std::to_string(end.value()));
}

}  // namespace sim
