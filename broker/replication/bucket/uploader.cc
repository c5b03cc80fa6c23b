#include "broker/replication/bucket/uploader.h"

#include <algorithm>
#include <cstddef>

#include "broker/replication/bucket/limits.h"
#include "broker/replication/bucket/object_keys.h"
#include "common/base/crc32c.h"
#include "common/base/timed_uuid.h"

namespace broker::transport {
namespace {

// Returns a function that computes a checksum for each of the consecutive ranges of a body.
auto range_checksummer(std::vector<std::uint64_t> lengths,
                       std::shared_ptr<std::vector<std::uint32_t>> checksums) {
  return [left = std::move(lengths), checksums = std::move(checksums),
          index = std::size_t{0}](base::BytesView bytes) mutable {
    while (!bytes.empty()) {
      const std::size_t size = std::min<std::uint64_t>(bytes.size(), left[index]);
      (*checksums)[index] = base::crc32c(bytes.first(size), (*checksums)[index]);
      bytes = bytes.subspan(size);
      left[index] -= size;
      if (left[index] == 0) ++index;
    }
    return true;
  };
}

}  // namespace

Uploader::Uploader(io::ObjectStore& store, io::Executor& home, const io::Clock& clock,
                   base::Diag& diag, base::Random random, Options options)
    : store_(store),
      home_(home),
      clock_(clock),
      diag_(diag),
      random_(random),
      options_(std::move(options)),
      table_(std::chrono::seconds(2) + options_.interval + 2 * options_.timeout),
      rate_(options_.bytes_per_second_min),
      timeout_timer_(
          [this] { fail("An upload took longer than moldau.replication.bucket.timeout.ms."); }) {}

// ---- what Fetch asks

Delivery Uploader::deliver(const Demand& demand) {
  const base::Instant now = clock_.now();
  const base::Lock lock(mutex_);
  if (const Route route = open_route(now); route != Route::kBucket) {
    forget_all();
    return {.route = route};
  }
  Delivery delivery = table_.deliver(demand, now);
  if (!table_.empty() && !std::exchange(has_rounds_, true)) {
    home_.post(scope_.guard(
        [this] { home_.timers().set(round_timer_, home_.now() + options_.interval); }));
  }
  return delivery;
}

Route Uploader::open_route(base::Instant now) {
  if (is_shutting_down_) return Route::kShutdown;
  if (!rate_.is_reached(now)) return Route::kLowRate;
  if (bypass_.begin_probe(now)) home_.post(scope_.guard([this] { scope_.spawn(probe()); }));
  return bypass_.is_on() ? Route::kUploadFailed : Route::kBucket;
}

std::uint64_t Uploader::version() const {
  const base::Lock lock(mutex_);
  return table_.version();
}

void Uploader::await_version(std::uint64_t seen, io::Executor& executor, io::Executor::Work wake) {
  const base::Lock lock(mutex_);
  if (seen != table_.version()) return executor.post(std::move(wake));
  waiting_.emplace_back(&executor, std::move(wake));
}

void Uploader::wake_fetches() {
  table_.next_version();
  for (auto& [executor, wake] : std::exchange(waiting_, {})) executor->post(std::move(wake));
}

void Uploader::forget_all() {
  if (table_.empty()) return;
  table_.clear();
  wake_fetches();
}

void Uploader::note_sent(Route route, std::uint64_t size) {
  const base::Instant now = clock_.now();
  const base::Lock lock(mutex_);
  sent_bytes_[std::to_underlying(route)] += size;
  if (route != Route::kSameZone && route != Route::kCatchUp) rate_.add(size, now);
}

std::uint64_t Uploader::sent_bytes(Route route) const {
  const base::Lock lock(mutex_);
  return sent_bytes_[std::to_underlying(route)];
}

// ---- uploading

void Uploader::run_round() {
  std::vector<UploadTable::Cursor> cursors;
  {
    const base::Lock lock(mutex_);
    const base::Instant now = clock_.now();
    cursors = table_.begin_round(now, now - options_.interval - kUploadAhead);
    has_rounds_ = !table_.empty();
    if (has_rounds_) home_.timers().set(round_timer_, home_.now() + options_.interval);
  }
  std::vector<Piece> pieces;
  for (const UploadTable::Cursor& cursor : cursors) collect(cursor, pieces);
  std::uint64_t total = 0;
  for (const Piece& piece : pieces) total += piece.slice.bytes.length;
  if (total > kRoundBytesMax)
    return fail("More than 128 MiB were appended in one moldau.replication.bucket.interval.ms.");
  Object object;
  for (Piece& piece : pieces) {
    const std::uint64_t length = piece.slice.bytes.length;
    if (object.size > 0 && object.size + length > kObjectBytesMax)
      upload(std::exchange(object, {}));
    object.size += length;
    object.pieces.push_back(std::move(piece));
  }
  if (object.size > 0) upload(std::move(object));
}

ReadAnswer Uploader::read(const UploadTable::Cursor& cursor, base::Offset from,
                          std::uint64_t bytes_max) {
  return options_.read(cursor.partition, {.from = from,
                                          .bytes_max = static_cast<std::uint32_t>(bytes_max),
                                          .at_least_one_batch = true,
                                          .leader_epoch = cursor.history.leader_epoch});
}

// Each read ends with a segment. What is appended meanwhile waits for the next round.
void Uploader::collect(const UploadTable::Cursor& cursor, std::vector<Piece>& pieces) {
  ReadAnswer answer = read(cursor, cursor.from, kRoundBytesMax);
  const base::Offset log_end = answer.log_end;
  base::Offset end = cursor.from;
  while (answer.slice && answer.slice->ends_at_bound &&
         answer.truncation_count == cursor.history.truncation_count) {
    end = answer.slice->end_bound;
    add_split(cursor, *std::move(answer.slice), pieces);
    if (end >= log_end) break;
    answer = read(cursor, end, kRoundBytesMax);
  }
  const base::Lock lock(mutex_);
  if (end == log_end || (end > log_end && end > cursor.from)) return table_.advance(cursor, end);
  table_.give_up(cursor);
  wake_fetches();
}

// A slice that is too large for one object is halved at a batch, so its parts upload in parallel.
void Uploader::add_split(const UploadTable::Cursor& cursor, LogSlice slice,
                         std::vector<Piece>& pieces) {
  std::vector<LogSlice> later{std::move(slice)};
  while (!later.empty()) {
    LogSlice first = std::move(later.back());
    later.pop_back();
    while (first.bytes.length > kObjectBytesMax) {
      const base::Offset middle((first.base_offset.value() + first.end_bound.value()) / 2);
      auto second = read(cursor, middle, 1).slice;
      const std::uint64_t end = first.bytes.position + first.bytes.length;
      if (!second || second->bytes.file != first.bytes.file ||
          second->bytes.position <= first.bytes.position || second->bytes.position >= end) {
        break;
      }
      second->bytes.length = end - second->bytes.position;
      second->end_bound = std::exchange(first.end_bound, second->base_offset);
      first.bytes.length -= second->bytes.length;
      later.push_back(*std::move(second));
    }
    pieces.push_back({cursor, std::move(first)});
  }
}

void Uploader::upload(Object object) {
  object.id = base::timed_uuid(clock_.wall_ms(), random_);
  object.begun_at = home_.now();
  object.checksums = std::make_shared<std::vector<std::uint32_t>>(object.pieces.size());
  io::PutObject request{.key = object_key(options_.prefix, object.id), .is_replication = true};
  std::vector<std::uint64_t> lengths;
  for (const Piece& piece : object.pieces) {
    request.body.emplace_back(piece.slice.bytes);
    lengths.push_back(piece.slice.bytes.length);
  }
  request.inspect = range_checksummer(std::move(lengths), object.checksums);
  if (uploading_.empty()) home_.timers().set(timeout_timer_, object.begun_at + options_.timeout);
  probe_size_ = std::min(object.size, kObjectBytesMax);
  upload_count_.add();
  store_.put(std::move(request), home_,
             scope_.guard([this, id = object.id](const io::ObjectResult<void>& result) {
               on_uploaded(id, result);
             }));
  uploading_.push_back(std::move(object));
}

void Uploader::on_uploaded(const base::Uuid& id, const io::ObjectResult<void>& result) {
  const auto object = std::ranges::find(uploading_, id, &Object::id);
  if (object == uploading_.end()) return;
  // A former leader truncates its log, which says nothing about the bucket.
  if (!result && result.error().kind != io::ObjectError::Kind::kLocalFile)
    return fail(result.error().message);
  const base::Lock lock(mutex_);
  if (!result) {
    for (const Piece& piece : std::exchange(object->pieces, {})) table_.give_up(piece.cursor);
  }
  object->is_uploaded = true;
  for (; !uploading_.empty() && uploading_.front().is_uploaded; uploading_.pop_front())
    publish(uploading_.front());
  wake_fetches();
  if (uploading_.empty()) return timeout_timer_.cancel();
  home_.timers().set(timeout_timer_, uploading_.front().begun_at + options_.timeout);
}

void Uploader::publish(const Object& object) {
  const base::Instant now = clock_.now();
  std::int32_t position = 0;
  for (std::size_t i = 0; i < object.pieces.size(); ++i) {
    const Piece& piece = object.pieces[i];
    const auto length = static_cast<std::int32_t>(piece.slice.bytes.length);
    table_.publish(piece.cursor, piece.slice,
                   {.object_id = object.id,
                    .position = position,
                    .length = length,
                    .checksum = (*object.checksums)[i]},
                   now);
    position += length;
  }
}

// ---- going directly

void Uploader::fail(const std::string& why) {
  diag_.warn("replication", "uploads to the bucket fail, so followers get their records directly",
             {{"error", why}});
  uploading_.clear();
  timeout_timer_.cancel();
  const base::Lock lock(mutex_);
  bypass_.on_failure(clock_.now());
  forget_all();
}

io::Task<void> Uploader::probe() {
  const base::Instant deadline = home_.now() + options_.timeout;
  io::PutObject request{
      .key = object_key(options_.prefix, base::timed_uuid(clock_.wall_ms(), random_)),
      .is_replication = true};
  request.body.emplace_back(std::string(probe_size_, '\0'));
  upload_count_.add();
  const auto result = co_await io::put_object(store_, home_, std::move(request));
  const bool has_succeeded = result && home_.now() <= deadline;
  if (has_succeeded) diag_.info("replication", "uploads to the bucket work again");
  const base::Lock lock(mutex_);
  bypass_.end_probe(has_succeeded, clock_.now());
}

void Uploader::shut_down(io::Executor::Work done) {
  base::Lock lock(mutex_);
  is_shutting_down_ = true;
  const bool was_used = !table_.empty();
  forget_all();
  lock.unlock();
  if (!was_used) return done();
  on_shut_down_ = std::move(done);
  home_.timers().set(shutdown_timer_, home_.now() + options_.timeout + options_.interval);
}

void Uploader::stop() {
  scope_.cancel();
  round_timer_.cancel();
  shutdown_timer_.cancel();
  timeout_timer_.cancel();
  uploading_.clear();
}

}  // namespace broker::transport
