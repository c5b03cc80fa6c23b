#include "tests/sim/cluster/tier/bucket_watch.h"

#include <algorithm>
#include <functional>

#include "broker/partition/partition.h"
#include "tests/sim/cluster/tier/record_account.h"

namespace sim {

namespace tier = broker::tier;

namespace {

std::string offset_text(base::Offset offset) { return std::to_string(offset.value()); }

}  // namespace

BucketWatch::BucketWatch(Cluster& cluster, SimBucket& bucket)
    : cluster_(cluster), bucket_(bucket), progress_(cluster.brokers.size()) {
  bucket_.on_change = [this](const auto& client, const auto& key, const auto* object) {
    on_change(client, key, object);
  };
  cluster_.world.after_each([this] { check_replicas(); });
}

BucketWatch::~BucketWatch() { bucket_.on_change = nullptr; }

BatchLedger& BucketWatch::watch(const std::string& topic, std::int32_t partition) {
  auto& ledger = watched_[{topic, partition}].ledger;
  if (!ledger) ledger = std::make_unique<BatchLedger>(cluster_.facts, topic, partition);
  return *ledger;
}

void BucketWatch::on_deleted(const std::string& topic) {
  for (auto& [name, watched] : watched_) watched.is_deleted |= name.first == topic;
}

void BucketWatch::on_lineage_lost(const std::string& topic, std::int64_t offset) {
  Watched& watched = watched_.at({topic, 0});
  watched.is_diverged = true;
  watched.ledger->forget_from(offset);
  watched.copied = std::min(watched.copied, base::Offset(offset));
  watched.relied_on.erase(watched.relied_on.lower_bound(base::Offset(offset)),
                          watched.relied_on.end());
}

void BucketWatch::on_lineage_settled(const std::string& topic) {
  watched_.at({topic, 0}).is_diverged = false;
}

const meta::Image& BucketWatch::image() {
  if (meta::ImagePtr current = cluster_.image()) image_ = std::move(current);
  return *image_;
}

base::Offset BucketWatch::behind_losses(const BatchLedger& partition, base::Offset from) {
  return base::Offset(
      end_of_losses(image(), partition.topic(), partition.partition(), from.value()));
}

const tier::Manifest* BucketWatch::manifest(const BatchLedger& partition) const {
  const auto& newest = watched_.at({partition.topic(), partition.partition()}).newest;
  return newest ? &*newest : nullptr;
}

std::optional<std::string> BucketWatch::find_garbage() const {
  for (const auto& upload : bucket_.unfinished_uploads) {
    if (tier::parse_key(kBucketPrefix, upload.key)) return "the unfinished upload " + upload.key;
  }
  for (const auto& [key, object] : bucket_.objects) {
    if (key.contains("moldau/")) continue;
    const auto parsed = tier::parse_key(kBucketPrefix, key);
    const auto found = parsed ? watched_.find({parsed->topic, parsed->partition}) : watched_.end();
    if (found == watched_.end() || found->second.is_deleted) return key;
    if (!found->second.needed.contains(key)) return key;
  }
  return std::nullopt;
}

void BucketWatch::on_change(const std::string& client, const std::string& key,
                            const SimBucket::Object* object) {
  cluster_.world.trace(object != nullptr ? "bucket has" : "bucket loses", key + " by " + client);
  const auto parsed = tier::parse_key(kBucketPrefix, key);
  const auto found = parsed ? watched_.find({parsed->topic, parsed->partition}) : watched_.end();
  if (!parsed || found == watched_.end() || found->second.is_deleted) return;
  Watched& watched = found->second;
  if (object == nullptr) {
    if (watched.needed.contains(key)) cluster_.facts.wrong(client + " deletes the needed " + key);
    return;
  }
  const std::size_t hash = std::hash<std::string>()(object->bytes);
  if (hashes_.try_emplace(key, hash).first->second != hash) {
    return cluster_.facts.wrong(client + " overwrites " + key);
  }
  if (parsed->kind != tier::KeyKind::kManifest) return;
  if (!watched.newest || watched.newest->name < parsed->name) {
    on_manifest(watched, *parsed, object->bytes);
  } else if (const auto late = tier::decode_manifest(object->bytes); late && !late->tail.empty()) {
    watched.written[{late->name.leader_epoch, late->end}] = late->tail.back();
  }
}

bool BucketWatch::load_pages(tier::Manifest& manifest, const tier::PartitionKeys& keys) {
  for (tier::Page& page : manifest.pages) {
    const auto object =
        bucket_.objects.find(keys.object(tier::KeyKind::kPage, page.start, page.id));
    if (object == bucket_.objects.end()) return false;
    auto segments = tier::decode_page(object->second.bytes, page);
    if (!segments) return false;
    page.segments = std::make_shared<const std::vector<tier::RemoteSegment>>(std::move(*segments));
  }
  return true;
}

void BucketWatch::on_manifest(Watched& watched, const tier::ParsedKey& key,
                              const std::string& bytes) {
  const tier::PartitionKeys keys(kBucketPrefix, key.topic, key.topic_id, key.partition);
  const std::string name = keys.manifest(key.name);
  auto manifest = tier::decode_manifest(bytes);
  if (!manifest || !load_pages(*manifest, keys)) return cluster_.facts.wrong(name + " is damaged");
  watched.needed = {name};
  for (const tier::Page& page : manifest->pages) {
    watched.needed.insert(keys.object(tier::KeyKind::kPage, page.start, page.id));
  }
  base::Offset next = manifest->start;
  manifest->for_each(next, [&](const tier::RemoteSegment& segment) {
    if (segment.start > next) cluster_.facts.wrong(name + " has a gap at " + offset_text(next));
    next = segment.end;
    for (const tier::KeyKind kind :
         {tier::KeyKind::kLog, tier::KeyKind::kIndexes, tier::KeyKind::kSegmentManifest}) {
      const std::string& needed =
          *watched.needed.insert(keys.object(kind, segment.start, segment.id)).first;
      if (!bucket_.objects.contains(needed)) cluster_.facts.wrong(name + " lacks " + needed);
    }
    if (cluster_.world.failed()) return false;
    if (watched.verified.insert(segment.id).second) verify(watched, segment, keys.log(segment));
    if (next == manifest->end) watched.written[{key.name.leader_epoch, next}] = segment;
    return true;
  });
  if (next != manifest->end) cluster_.facts.wrong(name + " has nothing at " + offset_text(next));
  watched.newest = std::move(*manifest);
  check_coverage(watched);
}

void BucketWatch::verify(Watched& watched, const tier::RemoteSegment& segment,
                         const std::string& key) {
  const std::string_view bytes = bucket_.objects.at(key).bytes;
  record::BatchReader batches(base::as_bytes(bytes.substr(0, segment.size)));
  base::Offset next = segment.start;
  while (const auto batch = batches.next()) {
    if (batch->base_offset() > behind_losses(*watched.ledger, next)) break;
    watched.ledger->record(*batch, key);
    next = batch->next_offset();
  }
  if (next > segment.end || behind_losses(*watched.ledger, next) < segment.end ||
      batches.position() != segment.size) {
    cluster_.facts.wrong(key + " has no batch at " + offset_text(next));
  }
}

void BucketWatch::check_replicas() {
  for (std::size_t i = 0; i < progress_.size(); ++i) {
    BrokerMachine& machine = *cluster_.brokers[i];
    if (std::exchange(progress_[i], machine.progress()) == machine.progress()) continue;
    if (!machine.up() || machine.broker() == nullptr) continue;
    const auto table = machine.broker()->node().partitions->snapshot();
    for (auto& [name, watched] : watched_) {
      const auto replica = table->find(name.first, name.second);
      if (replica && !watched.is_deleted) check_replica(watched, *replica);
    }
  }
}

void BucketWatch::check_replica(Watched& watched, broker::Partition& replica) {
  const auto bounds = replica.bounds();
  watched.start = std::max(watched.start, bounds.start);
  if (watched.is_diverged) return;
  const base::Offset copied = std::max(bounds.local_start, bounds.copied.value_or(base::Offset(0)));
  if (copied <= watched.copied) return;
  watched.copied = copied;
  if (bounds.is_leader) {
    if (copied > bounds.last_stable) {
      cluster_.facts.wrong(watched.ledger->name() + " is copied beyond its last stable offset");
    }
    const auto own = watched.written.find({bounds.leader_epoch, copied});
    if (own != watched.written.end()) watched.relied_on[copied + (-1)] = own->second.id;
  }
  check_coverage(watched);
}

void BucketWatch::check_coverage(Watched& watched) {
  const auto wrong = [&](const std::string& what) {
    cluster_.facts.wrong("the newest manifest of " + watched.ledger->name() + " " + what);
  };
  const tier::Manifest none;
  const tier::Manifest& newest = watched.newest ? *watched.newest : none;
  if (newest.start > watched.start) {
    return wrong("starts at " + offset_text(newest.start) + ", above the log start");
  }
  if (watched.copied > behind_losses(*watched.ledger, std::max(newest.end, watched.start))) {
    return wrong("ends at " + offset_text(newest.end) + ", but a replica relies on it up to " +
                 offset_text(watched.copied));
  }
  watched.relied_on.erase(watched.relied_on.begin(), watched.relied_on.lower_bound(watched.start));
  for (const auto& [offset, id] : watched.relied_on) {
    const tier::RemoteSegment* segment = newest.find(offset);
    if (segment == nullptr || (segment->id != id && !allows_merges_)) {
      return wrong("has lost the confirmed segment with offset " + offset_text(offset));
    }
  }
}

}  // namespace sim
