#include "broker/tier/backup/prefix_watch.h"

#include <algorithm>
#include <chrono>
#include <string>

#include "common/base/mutant.h"
#include "common/base/return_if_error.h"
#include "common/io/task_scope.h"

namespace broker::tier {
namespace {

constexpr int kWatchWritesPerTimeout = 6;
// A shorter pause between two writes never counts as an outage.
constexpr std::chrono::seconds kWatchPauseAllowed{3};

}  // namespace

io::Task<Try<bool>> PrefixWatch::has_stopped(OwnerObject owner) {
  client::Client& client = calls_.client();
  const bool is_known = watched_ && watched_->name == owner.name;
  if (!is_known || watched_->written_ms != owner.written_ms) {
    const auto heartbeat = co_await read(owner);
    CO_RETURN_IF_ERROR(heartbeat);
    renewal_count_ = is_known ? renewal_count_ + 1 : 0;
    watched_ = owner;
    timeout_ = heartbeat->timeout;
    expires_at_ = client.now() + owner.lease_left_at_most(timeout_);
    interrupt();
  }
  if (client.now() < expires_at_) co_return false;
  if (MUTANT("tier-silence-means-stopped")) co_return true;
  if (works_since_ && client.now() - written_at_ < timeout_ / kWatchWritesPerTimeout)
    co_return written_at_ - *works_since_ >= timeout_;

  // The verdict may rest only on writes from before the caller's listing.
  const bool has_lasted = works_since_ && written_at_ - *works_since_ >= timeout_;
  const std::string key = owners_folder(calls_.config().prefix) + "watch." +
                          std::to_string(calls_.node().broker_id.value());
  Try<void> written;
  if (!MUTANT("tier-watch-only-reads")) written = co_await calls_.put(key, "");
  // The store repeats a request by itself, so an outage may show only as a delay.
  const auto pause_max =
      std::max<base::Duration>({timeout_ / 2, calls_.owner_timeout() / 2, kWatchPauseAllowed});
  if (!written || client.now() - written_at_ > pause_max) interrupt();
  CO_RETURN_IF_ERROR(written);
  written_at_ = client.now();
  if (works_since_) co_return has_lasted;
  works_since_ = written_at_;
  co_return false;
}

io::Task<Try<Heartbeat>> PrefixWatch::read(OwnerObject owner) {
  const auto bytes = co_await calls_.get(owner_key(calls_.config().prefix, owner.name));
  CO_RETURN_IF_ERROR(bytes);
  co_return decode_heartbeat(*bytes).value_or(Heartbeat{.timeout = calls_.owner_timeout()});
}

io::Task<Try<void>> PrefixWatch::outwait(OwnerObject owner) {
  const auto heartbeat = co_await read(owner);
  CO_RETURN_IF_ERROR(heartbeat);
  co_await io::pause_for(calls_.home(), owner.lease_left_at_most(heartbeat->timeout));
  co_return Try<void>();
}

}  // namespace broker::tier
