#include "broker/tier/read/offset_search.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "broker/tier/read/remote_reader.h"
#include "broker/tier/read/tiered_reader.h"

namespace broker::tier {

using wire::ErrorCode;

void OffsetSearch::start(RemoteReader* reader, io::Executor& home,
                         std::shared_ptr<Partition> partition, Query query, Done done) {
  std::make_shared<OffsetSearch>(reader, home, std::move(partition), query, std::move(done))
      ->advance();
}

OffsetSearch::OffsetSearch(RemoteReader* reader, io::Executor& home,
                           std::shared_ptr<Partition> partition, Query query, Done done)
    : reader_(reader),
      home_(home),
      partition_(std::move(partition)),
      query_(query),
      done_(std::move(done)) {}

void OffsetSearch::advance() {
  if (is_blocking_ || done_ == nullptr) return;
  const auto self = shared_from_this();
  const Partition::Bounds bounds = partition_->bounds();
  if (!bounds.is_leader) {
    return finish(std::unexpected(wire::Error{ErrorCode::kNotLeaderOrFollower, {}}));
  }
  next_ = std::max(next_, bounds.start);
  if (next_ >= std::min(bounds.local_start, query_.end) || search_remote(bounds)) search_local();
}

// Returns true if nothing is left to search below the local start.
bool OffsetSearch::search_remote(const Partition::Bounds& bounds) {
  if (reader_ == nullptr) {
    on_missing({"The broker has no bucket."});
    return false;
  }
  if (home_.now() >= query_.deadline) {
    on_missing({});
    return false;
  }
  if (wait_ == nullptr) wait_ = std::make_shared<RemoteWait>(home_, [this] { advance(); });
  if (!query_.timestamp && !largest_) {
    const auto largest = reader_->largest_timestamp(*partition_, next_, *wait_);
    if (!largest) {
      on_missing(largest.error());
      return false;
    }
    largest_ = std::max(*largest, best_remote_ ? best_remote_->timestamp + 1 : 0);
  }
  const base::WallMs timestamp = query_.timestamp ? *query_.timestamp : *largest_;
  const base::Offset end = std::min(bounds.local_start, query_.end);
  auto slice = reader_->read_for_search(*partition_, timestamp, next_, end,
                                        warm_ups_ >= kWarmUpsMax, *wait_);
  if (!slice) {
    on_missing(slice.error());
    return false;
  }
  if (slice->bytes.length == 0) {
    next_ = end;
    return true;
  }
  const base::Offset start = next_;
  warm_ups_ = slice->cold ? warm_ups_ + 1 : 0;
  if (!slice->cold) next_ = slice->end_bound;
  run_blocking(
      [slice = std::move(*slice), timestamp, start, end = query_.end]() -> Found {
        if (!slice.cold) return OffsetLookup::search_slice(slice.bytes, timestamp, start, end);
        slice.bytes.file->prefetch(slice.bytes.position, slice.bytes.length);
        return std::nullopt;
      },
      &OffsetSearch::on_remote_result);
  return false;
}

void OffsetSearch::on_remote_result(std::optional<TimestampedOffset> found) {
  if (found && query_.timestamp) return finish(found);
  if (found) {
    best_remote_ = found;
    if (found->timestamp == INT64_MAX) return finish(found);
    largest_.reset();
    next_ = found->offset + 1;
  }
  advance();
}

void OffsetSearch::search_local() {
  auto lookup = partition_->try_log([&](Log& log) {
    return query_.timestamp ? log.prepare_lookup(*query_.timestamp, query_.end)
                            : log.prepare_max_timestamp(query_.end);
  });
  if (!lookup) return finish(std::unexpected(wire::Error{ErrorCode::kNotLeaderOrFollower, {}}));
  run_blocking([lookup = std::move(*lookup)] { return lookup.run(); },
               &OffsetSearch::on_local_result);
}

void OffsetSearch::on_local_result(std::optional<TimestampedOffset> found) {
  // The lookup passes over segments that local retention has removed meanwhile.
  const Partition::Bounds bounds = partition_->bounds();
  if (bounds.is_leader &&
      std::max(next_, bounds.start) < std::min(bounds.local_start, query_.end)) {
    largest_.reset();
    return advance();
  }
  const bool remote_wins = best_remote_ && (!found || best_remote_->timestamp >= found->timestamp);
  finish(remote_wins ? best_remote_ : found);
}

void OffsetSearch::run_blocking(std::move_only_function<Found()> search,
                                void (OffsetSearch::*then)(std::optional<TimestampedOffset>)) {
  is_blocking_ = true;
  const auto found = std::make_shared<Found>();
  home_.blocking([search = std::move(search), found]() mutable { *found = search(); },
                 [self = shared_from_this(), found, then] {
                   self->is_blocking_ = false;
                   if (*found) return (self.get()->*then)(**found);
                   const auto code = found->error().code == EBADMSG ? ErrorCode::kCorruptMessage
                                                                    : ErrorCode::kKafkaStorageError;
                   self->finish(std::unexpected(wire::Error{code, found->error().what}));
                 });
}

void OffsetSearch::on_missing(const Missing& missing) {
  if (!missing.failure.empty()) {
    return finish(std::unexpected(wire::Error{ErrorCode::kKafkaStorageError, missing.failure}));
  }
  if (home_.now() >= query_.deadline) {
    return finish(std::unexpected(
        wire::Error{ErrorCode::kRequestTimedOut, "The bucket has not answered in time."}));
  }
  wait_->retry_at(query_.deadline);
  if (!std::exchange(is_listening_, true) &&
      partition_->await_visible({.from = base::Offset(INT64_MAX)}, home_, shared_from_this(), 0)) {
    on_partition_event(0, ErrorCode::kNotLeaderOrFollower);
  }
}

void OffsetSearch::on_partition_event(std::uint64_t /*tag*/, ErrorCode /*error*/) {
  finish(std::unexpected(wire::Error{ErrorCode::kNotLeaderOrFollower, {}}));
}

void OffsetSearch::finish(Result result) {
  if (done_ == nullptr) return;
  home_.post([done = std::exchange(done_, nullptr), result = std::move(result)]() mutable {
    done(std::move(result));
  });
  if (is_listening_) partition_->stop_waiting(this);
}

}  // namespace broker::tier
