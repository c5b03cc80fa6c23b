#include "broker/replication/damage_repair.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>
#include <vector>

#include "broker/log/recovery/known_damage.h"
#include "broker/log/segments/batch_scanner.h"
#include "broker/replica/divergence.h"
#include "common/record/batch_view.h"

namespace broker {
namespace {

// A longer damaged range is not repaired in place, unless it is a single batch.
constexpr std::size_t kOfferedBytesMax = 16 << 20;
// restore() reads between these sizes to find the end of a damaged batch.
constexpr std::uint64_t kRestoreBytesMin = 1 << 20;
constexpr std::uint64_t kRestoreBytesMax = 128 << 20;

}  // namespace

DamageRepair::DamageRepair(std::shared_ptr<CleanableLog> log, base::Offset from, base::Offset until)
    : log_(std::move(log)), next_(from), until_(until) {}

io::IoResult<DamageRepair::Scan> DamageRepair::scan(std::uint64_t bytes) {
  if (next_ >= until_) return Scan::kDone;
  std::optional<SegmentView> view;
  io::IoResult<std::shared_ptr<io::File>> file;
  base::Offset log_start{0};
  log_->with_log([&](Log& log) {
    view = log.segment_view(next_);
    if (view && view->facts.size > 0) file = view->segment->file();
    epochs_ = log.epochs();
    log_start = log.local_start_offset();
    is_compacted_ = log.config().compacted;
  });
  if (!view) return Scan::kDone;
  if (!file) return std::unexpected(file.error());
  if (view->segment != view_.segment || view->truncations != view_.truncations) {
    cursor_ = {.next = {.position = 0, .min_offset = view->facts.base}};
  }
  view_ = std::move(*view);
  file_ = std::move(*file);
  if (cursor_.next.position >= view_.facts.size) {
    next_ = view_.facts.end;
    return Scan::kMore;
  }
  auto fault = check_batches(*file_, view_.facts, epochs_, cursor_, bytes);
  if (fault) return *fault ? found(std::move(**fault), log_start) : Scan::kMore;
  if (fault.error().code != EIO && fault.error().code != EBADMSG) {
    return std::unexpected(fault.error());
  }
  return found({.why = fault.error().what}, log_start);
}

DamageRepair::Scan DamageRepair::found(BatchFault fault, base::Offset log_start) {
  fault_end_ = fault.end;
  is_out_of_order_ = fault.is_out_of_order;
  if (fault.end && !fault.is_out_of_order && fault.end->min_offset > cursor_.next.min_offset &&
      fault.end->min_offset <= log_start) {
    skip();  // its records are deleted, here and elsewhere
    return Scan::kMore;
  }
  why_ = view_.segment->path(".log") + ": " + fault.why;
  const bool from_last =
      fault.is_out_of_order && cursor_.last && cursor_.next.min_offset > log_start;
  damage_start_ = from_last ? *cursor_.last : cursor_.next;
  damage_start_.min_offset = std::max(damage_start_.min_offset, log_start);
  begin_offer();
  prefix_.clear();
  return Scan::kDamaged;
}

void DamageRepair::begin_offer() {
  if (offered_.size() > prefix_.size()) {
    prefix_.swap(offered_);
    prefix_end_ = wanted_;
  }
  offered_.clear();
  wanted_ = damage_start_.min_offset;
}

io::IoResult<void> DamageRepair::note_as_lost() {
  BatchScanner scanner(*file_, cursor_.next.position, view_.facts.size);
  const auto item = scanner.next();
  if (!item) return std::unexpected(item.error());
  if (!*item) return {};
  const std::string path = known_damage_path(view_.segment->directory(), (*item)->view);
  const auto is_intact = scanner.checksum_ok(**item);
  if (!is_intact) return std::unexpected(is_intact.error());
  io::Disk* disk = nullptr;
  LogHealth* health = nullptr;
  log_->with_log([&](Log& log) {
    disk = &log.services().disk;
    health = &log.services().health;
  });
  if (*is_intact || disk == nullptr || disk->exists(path)) return {};
  // The uploads that this batch holds up may have filled the disk.
  return health->with_reserve([&] { return disk->replace_file(path, ""); });
}

// After a header that cannot be parsed, the position of the next batch is unknown.
void DamageRepair::skip() {
  BatchBoundary next = fault_end_.value_or(BatchBoundary{.position = view_.facts.size});
  if (next.min_offset <= view_.facts.base || next.min_offset > view_.facts.end)
    next.min_offset = cursor_.next.min_offset;
  cursor_ = {.next = next};
}

// Returns whether `offset` follows the offered batches in this log, as it does in the other
// replica.
bool DamageRepair::continues_at(base::Offset offset) const {
  const std::uint64_t position = damage_start_.position + offered_.size();
  if (offered_.empty()) return false;
  if (position == view_.facts.size) return offset >= view_.facts.end;
  std::array<std::byte, sizeof(std::int64_t)> header;
  const auto got = file_->read_at(header, position);
  return got && *got == header.size() &&
         base::load_be<std::int64_t>(header.data()) == offset.value();
}

// Replicas of a compacted topic may hold different records between the same two offsets, and a mix
// could lack a tombstone or a transaction marker. So the batches count only if they are all that
// the other replica has between the intact ones here, and fill the place to the byte.
io::IoResult<DamageRepair::Outcome> DamageRepair::offer(base::BytesView records) {
  record::BatchReader reader(records);
  const std::size_t before = offered_.size();
  while (const auto batch = reader.next()) {
    if (batch->base_offset() > wanted_ && continues_at(batch->base_offset())) return overwrite();
    if (!batch->crc_ok()) return Outcome::kDamagedToo;
    const auto epoch = epochs_.epoch_at(std::max(batch->base_offset(), wanted_));
    if (epoch && *epoch != batch->leader_epoch() && batch->leader_epoch() != kWithoutEpoch)
      return Outcome::kDamagedToo;
    const base::Offset least = offered_.empty() ? view_.facts.base : wanted_;
    const std::size_t size = offered_.size() + batch->total_size();
    if (batch->base_offset() < least || batch->next_offset() <= wanted_ ||
        batch->next_offset() > view_.facts.end ||
        damage_start_.position + size > view_.facts.size ||
        (size > kOfferedBytesMax && !offered_.empty())) {
      return Outcome::kDiffers;
    }
    offered_.insert(offered_.end(), batch->bytes().begin(), batch->bytes().end());
    wanted_ = batch->next_offset();
    if (continues_at(wanted_)) return overwrite();
  }
  return offered_.size() > before ? Outcome::kNeedsMore : Outcome::kDamagedToo;
}

io::IoResult<DamageRepair::Outcome> DamageRepair::restore(bool may_reframe) {
  if (is_out_of_order_) return Outcome::kDamagedToo;
  begin_offer();
  const std::uint64_t rest = view_.facts.size - damage_start_.position;
  for (std::uint64_t size = kRestoreBytesMin; size <= kRestoreBytesMax; size *= 2) {
    base::Bytes bytes(std::min(size, rest));
    if (file_->read_at(bytes, damage_start_.position) != bytes.size()) break;
    if (auto restored = restore_batch(bytes)) {
      offered_ = std::move(*restored);
      wanted_ = record::BatchView::parse(offered_)->next_offset();
      return overwrite();
    }
    const DamagedRange range{.bytes = bytes,
                             .min_offset = cursor_.next.min_offset,
                             .segment_end = view_.facts.end,
                             .ends_segment = size >= rest};
    const bool is_framed = leads_to_next_batch(range);
    if (!may_reframe || (is_framed && prefix_.empty())) {
      if (is_framed || range.ends_segment) break;
      continue;
    }
    const auto extent = find_damage_extent(range);
    if (extent && prefix_fits(*extent)) {
      offered_ = std::exchange(prefix_, {});
      wanted_ = prefix_end_;
      return overwrite();
    }
    if (extent && !is_framed) return reframe(range, *extent);
    if (extent || range.ends_segment) break;
  }
  return Outcome::kDamagedToo;
}

// Without compaction, all replicas have the same batches.
bool DamageRepair::prefix_fits(const DamageExtent& extent) const {
  const auto first = record::BatchView::parse(prefix_);
  return !is_compacted_ && first && first->base_offset() == cursor_.next.min_offset &&
         prefix_end_ < extent.end && prefix_.size() + record::kHeaderSize <= extent.size;
}

// Followers compare leader epochs offset by offset, so each epoch gets a batch of its own.
io::IoResult<DamageRepair::Outcome> DamageRepair::reframe(const DamagedRange& range,
                                                          const DamageExtent& extent) {
  std::vector<base::Offset> ends;
  for (const auto& epoch : epochs_.entries()) {
    if (epoch.start > range.min_offset && epoch.start < extent.end) ends.push_back(epoch.start);
  }
  ends.push_back(extent.end);
  if (ends.size() * record::kHeaderSize > extent.size) return Outcome::kDamagedToo;
  offered_.clear();
  DamagedRange part = range;
  for (const base::Offset end : ends) {
    const auto epoch = epochs_.epoch_at(end - 1);
    if (!epoch) return Outcome::kDamagedToo;
    const std::size_t size =
        end == extent.end ? extent.size - offered_.size() : record::kHeaderSize;
    const base::Bytes header = header_for_damage(part, {.size = size, .end = end}, *epoch);
    offered_.insert(offered_.end(), header.begin(), header.end());
    part.min_offset = end;
  }
  fault_end_ =
      BatchBoundary{.position = damage_start_.position + extent.size, .min_offset = extent.end};
  const auto outcome = overwrite();
  return outcome == Outcome::kRepaired ? Outcome::kReframed : outcome;
}

io::IoResult<DamageRepair::Outcome> DamageRepair::overwrite() {
  base::Bytes present(offered_.size());
  if (file_->read_at(present, damage_start_.position) && present == offered_)
    return Outcome::kDamagedToo;
  Outcome outcome = Outcome::kChanged;
  // Under the lock no truncation can give these positions to other records.
  log_->with_log([&](Log& log) {
    const auto now = log.segment_view(view_.facts.base);
    if (!now || now->segment != view_.segment || now->truncations != view_.truncations) return;
    const auto wrote = file_->write_at(base::BytesView(offered_), damage_start_.position);
    outcome = wrote ? Outcome::kRepaired : Outcome::kDiffers;
  });
  if (outcome != Outcome::kRepaired) return outcome;
  if (auto synced = file_->sync_data(); !synced) return std::unexpected(synced.error());
  cursor_ = {.next = {.position = damage_start_.position + offered_.size(), .min_offset = wanted_}};
  return outcome;
}

}  // namespace broker
