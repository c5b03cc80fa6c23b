#include "broker/tier/backup/prefix_claim.h"

#include <utility>

#include "common/base/return_if_error.h"
#include "common/meta/apply.h"

namespace broker::tier {
namespace {

std::unexpected<client::Error> prefix_is_taken(const std::string& location,
                                               const std::string& owner) {
  return give_up(location + " belongs to " + owner +
                 ", so this cluster writes nothing there. Choose another moldau.s3.prefix, or "
                 "restore that cluster into a new one with moldau.s3.restore.");
}

}  // namespace

std::string describe_owner(const OwnerName& name) {
  return "another cluster (ID " + name.cluster_id.to_string() + ", generation " +
         std::to_string(name.generation) + ")";
}

io::Task<Try<std::int64_t>> PrefixClaim::take(base::Uuid self, Mode mode) {
  auto owners = co_await calls_.list_owners(self);
  if (!owners) watch_.interrupt();
  if (owners && !owners->is_owner()) owners = co_await claim(std::move(*owners), mode);
  if (!owners) co_return std::unexpected(owners.error());
  // The former owner may write for as long as a heartbeat from before our owner object lasts.
  if (const OwnerObject* former = owners->other_owner()) {
    const auto waited = co_await watch_.outwait(*former);
    CO_RETURN_IF_ERROR(waited);
  }
  co_return owners->own()->name.generation;
}

io::Task<Try<bool>> PrefixClaim::take_again(base::Uuid self, std::int64_t generation) {
  const std::string& prefix = calls_.config().prefix;
  const auto backups = co_await calls_.list_backups(io::ListObjects::kLimitMax);
  if (!backups) co_return std::unexpected(backups.error());
  if (backups->empty() || backups->front().generation != generation) co_return false;
  const auto backup = co_await calls_.read_backup(backup_key(prefix, backups->front()));
  if (!backup) co_return std::unexpected(backup.error());
  OwnerName name{generation, calls_.node().image()->cluster_id(), self, true};
  if (!*backup || meta::from_proto((*backup)->cluster_id()) != name.cluster_id) co_return false;
  const std::string body = encode_heartbeat({.timeout = calls_.owner_timeout()});
  auto written = co_await calls_.put(owner_key(prefix, name), body);
  if (!written) co_return std::unexpected(written.error());
  const auto owners = co_await calls_.list_owners(self);
  if (!owners) co_return std::unexpected(owners.error());
  if (!owners->has_won(generation)) co_return false;
  name.is_claim = false;
  written = co_await calls_.put(owner_key(prefix, name), body);
  if (!written) co_return std::unexpected(written.error());
  co_return true;
}

// Returns a listing in which this cluster is the owner.
io::Task<Try<Owners>> PrefixClaim::claim(Owners owners, Mode mode) {
  const OwnerObject* former = owners.owner();
  if (former != nullptr && mode == Mode::kIfUnused)
    co_return prefix_is_taken(calls_.location(), describe_owner(former->name));
  if (former != nullptr && owners.own() != nullptr) {
    co_return give_up("The restore has lost " + calls_.location() + " to " +
                      describe_owner(former->name) + ".");
  }
  Try<void> good;
  if (former != nullptr && mode == Mode::kIfStopped) good = co_await check_has_stopped(*former);
  CO_RETURN_IF_ERROR(good);
  // Backups outlive owner objects that somebody has deleted or has not copied.
  const auto backups = co_await calls_.list_backups(io::ListObjects::kLimitMax);
  CO_RETURN_IF_ERROR(backups);
  const std::int64_t floor = backups->empty() ? 0 : backups->front().generation;
  if (mode == Mode::kIfUnused && floor > 0)
    co_return prefix_is_taken(calls_.location(), "another cluster, whose backup is there");
  good = give_way_to(owners.rival());
  if (!good) co_return std::unexpected(good.error());

  const std::string& prefix = calls_.config().prefix;
  OwnerName name{.generation = owners.next_generation(floor),
                 .cluster_id = calls_.node().image()->cluster_id(),
                 .owner_id = owners.self,
                 .is_claim = true};
  const std::string body = encode_heartbeat({.timeout = calls_.owner_timeout()});
  good = co_await calls_.put(owner_key(prefix, name), body);
  if (!good) co_return std::unexpected(good.error());
  auto now = co_await calls_.list_owners(owners.self);
  if (!now || now->is_owner()) co_return now;
  const bool has_new_owner =
      now->owner() != nullptr && (former == nullptr || now->owner()->name != former->name);
  if (has_new_owner || !now->has_won(name.generation))
    co_return try_later("Another cluster claims " + calls_.location() + " at the same time.");

  name.is_claim = false;
  good = co_await calls_.put(owner_key(prefix, name), body);
  if (!good) co_return std::unexpected(good.error());
  now = co_await calls_.list_owners(owners.self);
  if (now && !now->is_owner())
    co_return try_later("Another cluster has claimed " + calls_.location() + " meanwhile.");
  co_return now;
}

io::Task<Try<void>> PrefixClaim::check_has_stopped(OwnerObject owner) {
  // One renewal may be a late request of a cluster that was lost a moment ago.
  Try<bool> has_stopped = false;
  if (watch_.renewal_count() < 2) has_stopped = co_await watch_.has_stopped(owner);
  CO_RETURN_IF_ERROR(has_stopped);
  if (watch_.renewal_count() >= 2) {
    co_return std::unexpected(client::Error{.what = calls_.location() + " belongs to " +
                                                    describe_owner(owner.name) +
                                                    ", which is still running.",
                                            .retriable = false,
                                            .code = kOwnerIsRunning});
  }
  if (*has_stopped) co_return Try<void>();
  co_return try_later(
      "The restore waits until the old cluster's last heartbeat has expired, and is not renewed "
      "although the bucket works.");
}

// A rival that has won needs time to write its owner object. Rivals that have both lost wait for
// different times, so that one of them wins the next generation.
Try<void> PrefixClaim::give_way_to(const OwnerObject* rival) {
  if (rival == nullptr) return {};
  client::Client& client = calls_.client();
  if (rival_ != rival->name) {
    rival_ = rival->name;
    const base::Duration timeout = calls_.owner_timeout();
    rival_expires_ =
        client.now() + timeout + base::Duration(client.random().between(0, timeout.count()));
  }
  if (client.now() >= rival_expires_) return {};
  return try_later("Another cluster claims " + calls_.location() + " at the same time.");
}

}  // namespace broker::tier
