#include "broker/tier/cleanup/sweep_context.h"

#include <type_traits>
#include <utility>

#include "broker/tier/core/backup_comparison.h"
#include "broker/tier/core/orphans.h"
#include "common/meta/tier/bucket.h"

namespace broker::tier {

SweepContext::SweepContext(CleanupSetup setup, CleanupStats& counters)
    : CleanupSetup(std::move(setup)), stats(counters) {}

// Two brokers may both believe it for a moment, which does no harm.
bool SweepContext::is_in_charge() const {
  const meta::ImagePtr now = image();
  const meta::Bucket* bucket = now->bucket();
  if (bucket == nullptr || bucket->generation == 0 || bucket->is_restoring()) return false;
  for (const auto& [id, broker] : now->brokers()) {
    if (broker->live()) return id == broker_id && may_write();
  }
  return false;
}

std::int64_t SweepContext::generation_min() const {
  const meta::ImagePtr now = image();
  const meta::Bucket& bucket = *now->bucket();
  const bool has_expired =
      has_passed(config.backup_retention_ms, bucket.restored_ms, bucket_time_ms_);
  return has_expired ? 0 : bucket.generation;
}

bool SweepContext::may_delete_unknown(const std::string& topic, const base::Uuid& topic_id) const {
  return is_acknowledged(
      {.kind = meta::LossKind::kNotRestored,
       .topic = topic,
       .topic_id = topic_id,
       .message = "The bucket has records that are not part of this cluster, because its metadata "
                  "was restored to an earlier time. `moldau topic restore` may bring them back. "
                  "They are deleted once this is acknowledged and "
                  "moldau.s3.backup.retention.ms has passed."});
}

template <class T>
io::Task<Swept<T>> SweepContext::send(io::Task<io::ObjectResult<T>> request) {
  if (!is_in_charge()) co_return std::unexpected(SweepFailure::kInterrupted);
  auto result = co_await std::move(request);
  if (!result) co_return std::unexpected(on_error(result.error()));
  is_unavailable_ = false;
  if constexpr (std::is_void_v<T>) {
    co_return Swept<>();
  } else {
    co_return std::move(*result);
  }
}

SweepFailure SweepContext::on_error(const io::ObjectError& error) {
  // A leader may have replaced the manifest since it was listed.
  if (error.kind == io::ObjectError::Kind::kNoSuchKey) return SweepFailure::kSkipped;
  if (error.kind != io::ObjectError::Kind::kUnavailable) return skip(error.message).error();
  ++stats.errors;
  if (!std::exchange(is_unavailable_, true)) {
    diag.warn("tier", "The cleanup waits for the bucket.", {{"error", error.message}});
  }
  return SweepFailure::kInterrupted;
}

std::unexpected<SweepFailure> SweepContext::skip(const std::string& why) {
  ++stats.errors;
  diag.warn("tier", "The cleanup skips some objects until its next pass.", {{"error", why}});
  return std::unexpected(SweepFailure::kSkipped);
}

io::Task<Swept<io::ObjectListing>> SweepContext::list(io::ListObjects request) {
  auto listing = co_await send(io::list_objects(store, executor, std::move(request)));
  if (listing) bucket_time_ms_ = listing->store_time_ms.value_or(clock.wall_ms());
  co_return listing;
}

io::Task<Swept<std::string>> SweepContext::get(std::string key, std::uint64_t bytes_max) {
  auto object = co_await send(
      io::get_object(store, executor, {.key = std::move(key), .bytes_max = bytes_max}));
  if (!object) co_return std::unexpected(object.error());
  co_return std::move(object->bytes);
}

io::Task<Swept<>> SweepContext::put_empty(std::string key) {
  return send(io::put_object(store, executor, {.key = std::move(key)}));
}

io::Task<Swept<>> SweepContext::remove(std::vector<std::string> keys) {
  const std::size_t count = keys.size();
  if (count == 0) co_return Swept<>();
  if (holds_deletions(*image())) co_return std::unexpected(SweepFailure::kSkipped);
  if (const auto key = parse_key(config.prefix, keys.front());
      key && image()->bucket()->is_restoring_topic(key->topic)) {
    co_return std::unexpected(SweepFailure::kSkipped);
  }
  const auto removed = co_await send(io::delete_objects(store, executor, {std::move(keys)}));
  if (removed) stats.deleted_objects += count;
  co_return removed;
}

io::Task<Swept<>> SweepContext::abort_uploads(std::string folder, std::int64_t age_min_ms) {
  const auto aborted =
      co_await send(io::abort_uploads(store, executor, {std::move(folder), span_of(age_min_ms)}));
  if (!aborted) co_return std::unexpected(aborted.error());
  stats.aborted_uploads += *aborted;
  co_return Swept<>();
}

}  // namespace broker::tier
