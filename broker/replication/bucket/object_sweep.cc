#include "broker/replication/bucket/object_sweep.h"

#include <chrono>
#include <optional>
#include <utility>

#include "broker/replication/bucket/limits.h"
#include "broker/replication/bucket/object_keys.h"
#include "common/base/return_if_error.h"
#include "common/base/timed_uuid.h"
#include "common/io/task_scope.h"

namespace broker::transport {
namespace {

// Returns whether younger objects are left. Only keys of the exact form are deleted.
io::Task<io::ObjectResult<bool>> delete_old_objects(const SweepContext* context) {
  const base::WallMs limit =
      context->clock.wall_ms() - (kObjectLifetime / std::chrono::milliseconds(1));
  bool has_young = false;
  for (std::optional<std::string> after = ""; after && !has_young;) {
    auto listing = co_await io::list_objects(
        context->store, context->home,
        {.prefix = objects_folder(context->prefix), .delimiter = "/", .start_after = *after});
    CO_RETURN_IF_ERROR(listing);
    io::DeleteObjects old;
    for (io::ObjectInfo& object : listing->objects) {
      const auto id = parse_object_key(context->prefix, object.key);
      const auto time = id.and_then(base::time_of);
      if (!time) continue;
      has_young = *time > limit;
      if (has_young) break;
      old.keys.push_back(std::move(object.key));
    }
    if (!old.keys.empty())
      CO_RETURN_IF_ERROR(
          co_await io::delete_objects(context->store, context->home, std::move(old)));
    after = listing->next;
  }
  co_return has_young;
}

}  // namespace

io::Task<void> sweep_objects(SweepContext context) {
  co_await io::pause_for(context.home, kObjectLifetime);
  bool is_due = true;
  for (std::uint64_t seen_count = 0;; co_await io::pause_for(context.home, kSweepInterval)) {
    const std::uint64_t count = context.upload_count();
    const bool has_uploaded = std::exchange(seen_count, count) != count;
    is_due = is_due || has_uploaded;
    if (!is_due || !context.may_write()) continue;
    const auto has_left = co_await delete_old_objects(&context);
    // The latest upload may end after this listing.
    is_due = has_left.value_or(true) || has_uploaded;
    if (!has_left && count > 0) {
      context.diag.warn("replication", "old objects cannot be deleted from the bucket",
                        {{"error", has_left.error().message}});
    }
  }
}

}  // namespace broker::transport
