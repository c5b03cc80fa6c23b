#include "broker/coordination/relocating_partition.h"

#include <algorithm>
#include <utility>

#include "broker/coordination/relocator.h"
#include "broker/group/partition_of.h"
#include "broker/membership/registrar.h"
#include "broker/partition/log_reader.h"
#include "broker/replication/broker_peers.h"
#include "common/base/mutant.h"
#include "common/record/builder.h"

namespace broker {
namespace {

// Of a page and of a batch. A record that is larger goes alone.
constexpr std::size_t kPageBytes = 16 << 10;
// What a record takes beside its key and value, at most; also room for a batch's header.
constexpr std::size_t kFramingBytes = 64;
// Partners wait for each other at first. After some seconds it is worth a line.
constexpr std::uint32_t kFailuresUntilTold = 15;

// The first records that fit into `bytes`, and at least one if there is one.
std::span<const MovedRecord> fitting(std::span<const MovedRecord> records, std::size_t bytes) {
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
                                         base::LeaderEpoch leader_epoch, Leavers::Place place)
    : node_(node),
      partition_(std::move(partition)),
      leader_epoch_(leader_epoch),
      place_(place),
      retry_([this] { work(); }) {}

// By way of the reactor of this partition's shard: that has ended then, and appends no more.
void RelocatingPartition::begin(meta::Relocation stage) {
  stop();
  stage_ = stage;
  auto& of_shard = node_.reactor_for(static_cast<std::uint32_t>(place_.partition)).executor;
  of_shard.post([self = shared_from_this(), attempt = attempt_]() mutable {
    io::Executor& back = self->home().executor;
    back.post([self = std::move(self), attempt] {
      if (attempt == self->attempt_) self->work();
    });
  });
}

void RelocatingPartition::stop() {
  ++attempt_;
  through_ = false;
  retry_.cancel();
}

void RelocatingPartition::try_later(const std::string& why) {
  ++attempt_;
  home().executor.timers().set(retry_, home().executor.now() + backoff_.next());
  if (backoff_.failures() != kFailuresUntilTold) return;
  node_.diag.warn("coordinators", "the move of groups and transactions is held up",
                  {{"partition", partition_->name().to_string()}, {"why", why}});
}

void RelocatingPartition::work() {
  if (leavers_ == nullptr) return await_log();
  if (stage_ == meta::Relocation::kClearing) {
    if (MUTANT("relocation-clears-nothing") || write(leavers_->tombstones())) await_log();
    return;
  }
  const std::int32_t index = group::partner_of(place_.partition, place_.partitions);
  const auto image = node_.image();
  const meta::Partition* partner = image->partition(partition_->topic(), index);
  if (partner == nullptr) return try_later("its topic is gone");
  ask_partner(partner->leader, {.topic_id = partition_->topic_id(),
                                .partition = index,
                                .leader_epoch = partner->leader_epoch.value()});
}

// Before the log is read, and at the end of a stage.
void RelocatingPartition::await_log() {
  if (partition_->await_committed(partition_->bounds().end, home().executor, shared_from_this(),
                                  attempt_)) {
    on_partition_event(attempt_, wire::ErrorCode::kNone);
  }
}

void RelocatingPartition::on_partition_event(std::uint64_t attempt, wire::ErrorCode error) {
  if (attempt != attempt_) return;
  if (error != wire::ErrorCode::kNone) return try_later(std::string(name(error)));
  if (leavers_ == nullptr) return read_log();
  through_ = true;
  backoff_.reset();
  node_.registrar->tell_soon();
}

void RelocatingPartition::read_log() {
  struct Read {
    Leavers leavers;
    std::expected<LoadReport, std::string> result;
    std::vector<MovedRecord> leaving;
  };
  auto read = std::make_shared<Read>(Leavers(place_));
  home().executor.blocking(
      [read, partition = partition_] {
        read->result = read_batches(
            *partition, [&](const record::BatchView& batch) { return read->leavers.take(batch); });
        read->leaving = read->leavers.leaving();
      },
      [self = shared_from_this(), read, attempt = attempt_] {
        if (attempt != self->attempt_) return;
        if (!read->result) return self->try_later(read->result.error());
        self->leavers_ = {read, &read->leavers};
        self->leaving_ = std::move(read->leaving);
        self->work();
      });
}

// Positions count within one leader's reading, hence the epoch.
wire::MoldauRelocateResponse RelocatingPartition::page(
    const wire::MoldauRelocateRequest& request) const {
  using wire::ErrorCode;
  if (request.leader_epoch != leader_epoch_.value() || stage_ != meta::Relocation::kCopying)
    return {.error_code = ErrorCode::kFencedLeaderEpoch};
  if (leavers_ == nullptr) return {.error_code = ErrorCode::kCoordinatorLoadInProgress};
  if (request.from < 0 || request.from > std::ssize(leaving_))
    return {.error_code = ErrorCode::kOffsetOutOfRange};
  const auto rest = std::span(leaving_).subspan(static_cast<std::size_t>(request.from));
  const auto part = fitting(rest, kPageBytes);
  return {.more = part.size() < rest.size(), .entries = {part.begin(), part.end()}};
}

void RelocatingPartition::ask_partner(base::BrokerId leader,
                                      const wire::MoldauRelocateRequest& request) {
  auto answered = [self = shared_from_this(), attempt = attempt_, leader,
                   next = request](const wire::MoldauRelocateResponse& page) mutable {
    if (attempt != self->attempt_) return;
    if (page.error_code != wire::ErrorCode::kNone) {
      return self->try_later("partition " + std::to_string(next.partition) + " answers " +
                             std::string(name(page.error_code)));
    }
    if (!self->take_page(page)) return;
    next.from += std::ssize(page.entries);
    if (page.more && !MUTANT("relocation-takes-one-page")) {
      return self->ask_partner(leader, next);
    }
    if (self->write(self->leavers_->widened())) self->await_log();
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

bool RelocatingPartition::take_page(const wire::MoldauRelocateResponse& page) {
  std::vector<MovedRecord> records;
  for (const MovedRecord& each : page.entries) {
    if (auto record = leavers_->arriving(each)) records.push_back(std::move(*record));
  }
  return write(records);
}

// False: it failed, and the stage is tried again.
bool RelocatingPartition::write(std::span<const MovedRecord> records) {
  // The partition learns of a later epoch before we do, and coordinators may have written in it.
  if (partition_->bounds().leader_epoch != leader_epoch_)
    return try_later("its leader changes"), false;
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
    for (const MovedRecord& each : fitting(records, bytes_max)) {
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
    try_later(append.message.empty() ? std::string(name(append.error)) : append.message);
    return false;
  }
  return true;
}

}  // namespace broker
