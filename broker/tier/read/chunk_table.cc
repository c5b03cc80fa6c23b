#include "broker/tier/read/chunk_table.h"

#include <algorithm>

#include "broker/tier/read/limits.h"

namespace broker::tier {

ChunkTable::ChunkTable(std::uint64_t bytes_max, ReadStats& stats)
    : configured_bytes_(bytes_max), stats_(stats), bytes_max_(bytes_max) {}

ChunkTable::ChunkPtr ChunkTable::first_from(const std::string& key, std::uint64_t position) const {
  const auto found = by_end_.upper_bound({key, position});
  return found != by_end_.end() && found->first.first == key ? found->second : nullptr;
}

// A batch must be readable even if it is larger than the cache, so two chunks always fit.
std::uint64_t ChunkTable::charge_for(std::uint64_t size) const {
  return std::min(std::max(size, configured_bytes_ / read_limits::kChunksMax),
                  std::max<std::uint64_t>(1, bytes_max_ / 2));
}

bool ChunkTable::make_room(std::uint64_t size, bool is_ahead, base::Instant now) {
  const std::uint64_t charge = charge_for(size);
  if (is_ahead && active_charge_ + std::max(size, charge) > bytes_max_ / 4 * 3) return false;
  const auto fits = [&] { return active_charge_ + spent_charge_ + charge <= bytes_max_; };
  while (!fits() && !spent_.empty()) evict(spent_.front());
  for (auto next = active_.begin(); !fits() && next != active_.end();) {
    const ChunkPtr& chunk = *next++;
    if (chunk->was_read || now - chunk->used_at >= read_limits::kJustUsed) evict(chunk);
  }
  // An empty cache tries whatever its file system had last, and so finds out when there is room.
  return fits() || active_charge_ + spent_charge_ == 0;
}

void ChunkTable::add(const ChunkPtr& chunk) {
  chunk->charge = charge_for(chunk->run.size());
  chunk->place = loading_.insert(loading_.end(), chunk);
  active_charge_ += chunk->charge;
  loading_bytes_ += chunk->run.size();
  by_end_.emplace(std::pair<std::string_view, std::uint64_t>(chunk->key, chunk->run.end), chunk);
}

void ChunkTable::narrow(const ChunkPtr& chunk, BatchRun run) {
  auto node = by_end_.extract({chunk->key, chunk->run.end});
  node.key().second = run.end;
  by_end_.insert(std::move(node));
  chunk->run = std::move(run);
}

void ChunkTable::set_ready(const ChunkPtr& chunk, BatchRun run, base::Instant now) {
  loading_bytes_ -= chunk->run.size();
  narrow(chunk, std::move(run));
  chunk->used_at = now;
  ready_bytes_ += chunk->run.size();
  stats_.cache_bytes = ready_bytes_;
  move_to(chunk, Chunk::State::kActive);
}

void ChunkTable::set_failed(const ChunkPtr& chunk, Missing missing,
                            const std::optional<BatchRun>& part, base::Instant now) {
  loading_bytes_ -= chunk->run.size();
  if (part) narrow(chunk, *part);
  chunk->missing = std::move(missing);
  chunk->used_at = now;
  move_to(chunk, Chunk::State::kFailed);
}

void ChunkTable::touch(const ChunkPtr& chunk, base::Instant now) {
  if (!chunk->is_ready()) return;
  chunk->used_at = now;
  move_to(chunk, Chunk::State::kActive);
}

void ChunkTable::set_spent(const ChunkPtr& chunk) {
  if (chunk->is_ready()) move_to(chunk, Chunk::State::kSpent);
}

void ChunkTable::evict(ChunkPtr chunk) {
  const bool has_file = chunk->is_ready();
  if (!has_file && chunk->state != Chunk::State::kFailed) return;
  move_to(chunk, Chunk::State::kFailed);
  failed_.erase(chunk->place);
  by_end_.erase({chunk->key, chunk->run.end});
  chunk->state = Chunk::State::kEvicted;
  if (!has_file) return;
  ready_bytes_ -= chunk->run.size();
  stats_.cache_bytes = ready_bytes_;
  if (!chunk->was_read) ++stats_.unread_evictions;
  evicted_.push_back(std::move(chunk));
}

void ChunkTable::set_room(const CacheRoom& room) {
  knows_room_ = true;
  const auto ready = static_cast<std::int64_t>(ready_bytes_);
  const std::int64_t possible = std::max(
      {std::int64_t{0}, ready + room.spare, std::min(room.cache_bytes_min, ready + room.usable)});
  bytes_max_ = std::min(configured_bytes_, static_cast<std::uint64_t>(possible));
  while (ready_bytes_ > static_cast<std::uint64_t>(possible)) {
    evict(spent_.empty() ? active_.front() : spent_.front());
  }
}

void ChunkTable::sweep(base::Instant now) {
  const auto is_first_older = [&](const Chunks& chunks, base::Duration age) {
    return !chunks.empty() && now - chunks.front()->used_at >= age;
  };
  while (is_first_older(active_, read_limits::kAbandonedAfter)) set_spent(active_.front());
  while (is_first_older(spent_, read_limits::kExpiresAfter)) evict(spent_.front());
  while (is_first_older(failed_, read_limits::kFailurePause)) evict(failed_.front());
}

ChunkTable::Chunks& ChunkTable::list_of(Chunk::State state) {
  if (state == Chunk::State::kLoading) return loading_;
  if (state == Chunk::State::kActive) return active_;
  return state == Chunk::State::kSpent ? spent_ : failed_;
}

void ChunkTable::move_to(const ChunkPtr& chunk, Chunk::State state) {
  using enum Chunk::State;
  if (chunk->state == kLoading || chunk->state == kActive) active_charge_ -= chunk->charge;
  if (chunk->state == kSpent) spent_charge_ -= chunk->charge;
  if (state == kActive) active_charge_ += chunk->charge;
  if (state == kSpent) spent_charge_ += chunk->charge;
  list_of(state).splice(list_of(state).end(), list_of(chunk->state), chunk->place);
  chunk->state = state;
}

}  // namespace broker::tier
