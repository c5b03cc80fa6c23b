#include "broker/coordination/relocating_partition.h"

#include <algorithm>
#include <utility>

#include "broker/coordination/relocator.h"
#include "broker/group/partition_of.h"
#include "broker/hosting/hosting.h"
#include "broker/membership/registrar.h"
#include "broker/replication/broker_peers.h"
#include "common/base/mutant.h"
#include "common/record/builder.h"

namespace broker {
namespace {

// This limits a page and a batch. A larger record is sent alone.
constexpr std::size_t kPageBytes = 16 << 10;
// A record takes at most this much beside its key and value. The header of a batch fits too.
constexpr std::size_t kFramingBytes = 64;
// Partners wait for each other at first, so the warning comes only after some seconds.
constexpr std::uint32_t kFailuresBeforeWarning = 15;

// Returns the first records that fit into `bytes`, and at least one unless there is none.
std::span<const MovedRecord> first_that_fit(std::span<const MovedRecord> records,
                                            std::size_t bytes) {
  std::size_t count = 0;
  for (std::size_t used = kFramingBytes; count < records.size(); ++count) {
    const MovedRecord& next = records[count];
    used += kFramingBytes + next.key.size() + (next.value ? next.value->size() : 0);
    if (used > bytes && count > 0) break;
  }
  return records.first(count);
}

}  // namespace

RelocatingPartition::RelocatingPartition(Node& node, std::shared_ptr<Partition> partition,
                                         base::LeaderEpoch leader_epoch,
                                         RelocationScan::Location location)
    : node_(node),
      partition_(std::move(partition)),
      leader_epoch_(leader_epoch),
      location_(location),
      retry_([this] { advance(); }) {}

// The call passes through the reactor of this partition's shard, so that the shard has stopped and
// appends no more.
void RelocatingPartition::begin(meta::Relocation stage) {
  stop();
  stage_ = stage;
  auto& shard_executor =
      node_.reactor_for(static_cast<std::uint32_t>(location_.partition)).executor;
  shard_executor.post([self = shared_from_this(), attempt = attempt_]() mutable {
    io::Executor& back = self->home().executor;
    back.post([self = std::move(self), attempt] {
      if (attempt == self->attempt_) self->advance();
    });
  });
}

void RelocatingPartition::stop() {
  ++attempt_;
  done_ = false;
  retry_.cancel();
}

void RelocatingPartition::retry_later(const std::string& reason) {
  ++attempt_;
  home().executor.timers().set(retry_, home().executor.now() + backoff_.next());
  if (backoff_.failures() != kFailuresBeforeWarning) return;
  node_.diag.warn("coordinators", "the move of groups and transactions is blocked",
                  {{"partition", partition_->name().to_string()}, {"why", reason}});
}

void RelocatingPartition::advance() {
  if (scan_ == nullptr) return await_log();
  if (stage_ == meta::Relocation::kClearing) {
    if (MUTANT("relocation-clears-nothing") || write(scan_->tombstones())) await_log();
    return;
  }
  const std::int32_t index = group::partner_of(location_.partition, location_.partitions);
  const auto image = node_.image();
  const meta::Partition* partner = image->partition(partition_->topic(), index);
  if (partner == nullptr) return retry_later("its topic was deleted");
  ask_partner(partner->leader, {.topic_id = partition_->topic_id(),
                                .partition = index,
                                .leader_epoch = partner->leader_epoch.value()});
}

// Waits until the whole log is committed, both before it is read and at the end of a stage.
void RelocatingPartition::await_log() {
  if (partition_->await_committed(partition_->bounds().end, home().executor, shared_from_this(),
                                  attempt_)) {
    on_partition_event(attempt_, wire::ErrorCode::kNone);
  }
}

void RelocatingPartition::on_partition_event(std::uint64_t attempt, wire::ErrorCode error) {
  if (attempt != attempt_) return;
  if (error != wire::ErrorCode::kNone) return retry_later(std::string(name(error)));
  if (scan_ == nullptr) return read_log();
  done_ = true;
  backoff_.reset();
  node_.registrar->tell_soon();
}

void RelocatingPartition::read_log() {
  struct Read {
    RelocationScan scan;
    LoadResult result;
    std::vector<MovedRecord> outgoing;
  };
  auto read = std::make_shared<Read>(RelocationScan(location_));
  home().executor.blocking(
      [read, partition = partition_] {
        read->result = load_batches(*partition, [&](const record::BatchView& batch) {
          return read->scan.add_batch(batch);
        });
        read->outgoing = read->scan.outgoing();
      },
      [self = shared_from_this(), read, attempt = attempt_] {
        if (attempt != self->attempt_) return;
        self->last_load_ = read->result;
        if (!read->result) {
          self->node_.hosting->check_for_damage(self->partition_->name());
          return self->retry_later(read->result.error());
        }
        self->scan_ = {read, &read->scan};
        self->outgoing_ = std::move(read->outgoing);
        self->advance();
      });
}

// A position is valid only within one leader's scan, so the leader epoch must match.
wire::MoldauRelocateResponse RelocatingPartition::page(
    const wire::MoldauRelocateRequest& request) const {
  using wire::ErrorCode;
  if (request.leader_epoch != leader_epoch_.value() || stage_ != meta::Relocation::kCopying)
    return {.error_code = ErrorCode::kFencedLeaderEpoch};
  if (scan_ == nullptr) return {.error_code = ErrorCode::kCoordinatorLoadInProgress};
  if (request.from < 0 || request.from > std::ssize(outgoing_))
    return {.error_code = ErrorCode::kOffsetOutOfRange};
  const auto rest = std::span(outgoing_).subspan(static_cast<std::size_t>(request.from));
  const auto part = first_that_fit(rest, kPageBytes);
  return {.more = part.size() < rest.size(), .entries = {part.begin(), part.end()}};
}

void RelocatingPartition::ask_partner(base::BrokerId leader,
                                      const wire::MoldauRelocateRequest& request) {
  auto answered = [self = shared_from_this(), attempt = attempt_, leader,
                   next = request](const wire::MoldauRelocateResponse& page) mutable {
    if (attempt != self->attempt_) return;
    if (page.error_code != wire::ErrorCode::kNone) {
      return self->retry_later("partition " + std::to_string(next.partition) + " answers " +
                               std::string(name(page.error_code)));
    }
    if (!self->write_page(page)) return;
    next.from += std::ssize(page.entries);
    if (page.more && !MUTANT("relocation-takes-one-page")) {
      return self->ask_partner(leader, next);
    }
    if (self->write(self->scan_->updated_transactions())) self->await_log();
  };
  if (leader == node_.broker_id)
    return node_.relocator->page(request, home().executor, std::move(answered));
  node_.peers->call<wire::MoldauRelocateResponse>(
      home(), leader, request,
      [answered = std::move(answered)](const wire::MoldauRelocateResponse* page,
                                       const io::IoError&) mutable {
        if (page != nullptr) return answered(*page);
        answered({.error_code = wire::ErrorCode::kNetworkException});
      });
}

bool RelocatingPartition::write_page(const wire::MoldauRelocateResponse& page) {
  std::vector<MovedRecord> records;
  for (const MovedRecord& each : page.entries) {
    if (auto record = scan_->incoming(each)) records.push_back(std::move(*record));
  }
  return write(records);
}

// Returns false if the append failed. The stage is then retried.
bool RelocatingPartition::write(std::span<const MovedRecord> records) {
  // The partition learns of a later leader epoch first, and a coordinator may have written in that
  // epoch.
  if (partition_->bounds().leader_epoch != leader_epoch_) {
    retry_later("its leader is changing");
    return false;
  }
  const auto config = partition_->config();
  const auto bytes_max = std::min(
      kPageBytes,
      static_cast<std::size_t>(std::min(config->max_message_bytes, config->segment_bytes)));
  const base::WallMs now = node_.clock.wall_ms();
  while (!records.empty()) {
    const MovedRecord& first = records.front();
    record::BatchBuilder builder({.transactional = first.producer_id >= 0,
                                  .producer_id = base::ProducerId(first.producer_id),
                                  .producer_epoch = base::ProducerEpoch(first.producer_epoch)});
    for (const MovedRecord& each : first_that_fit(records, bytes_max)) {
      if (each.producer_id != first.producer_id) break;
      builder.add(now, base::BytesView(each.key),
                  each.value ? std::optional<base::BytesView>(*each.value) : std::nullopt);
      records = records.subspan(1);
    }
    base::Bytes bytes = builder.build();
    BatchAppend append;
    append.batch = bytes;
    append.acks_all = true;
    partition_->append(append, now, AppendOrigin::kCoordinator);
    if (append.error == wire::ErrorCode::kNone) continue;
    retry_later(append.message.empty() ? std::string(name(append.error)) : append.message);
    return false;
  }
  return true;
}

}  // namespace broker
