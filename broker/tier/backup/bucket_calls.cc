#include "broker/tier/backup/bucket_calls.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "broker/link/link_clients.h"
#include "broker/membership/controller_client.h"
#include "broker/membership/metadata_follower.h"
#include "broker/membership/registrar.h"
#include "common/io/task_scope.h"
#include "proto/tier_methods.h"

namespace broker::tier {
namespace {

constexpr std::chrono::seconds kBucketCallTimeout{10};
// Each generation adds two, and each session one.
constexpr std::size_t kOwnerObjectsMax = 200'000;

std::unexpected<client::Error> failed_request(const io::ObjectError& error) {
  return std::unexpected(client::Error{.what = error.message, .code = kBucketRequestFailed});
}

// Only a client that names its software is told the features, which Moldau's own requests need.
client::Client::Options backup_client_options(const Node& node) {
  auto options = local_client_options(node, "backup", kBucketCallTimeout);
  options.connection.software_name = "moldau";
  options.connection.software_version = "backup";
  return options;
}

}  // namespace

BucketCalls::BucketCalls(Node& node, io::ObjectStore& store, base::Random random)
    : node_(node),
      store_(store),
      client_(home(), local_client_net(node), random, backup_client_options(node)) {}

io::Task<Try<void>> BucketCalls::put(std::string key, std::string bytes) {
  io::PutObject request{.key = std::move(key), .is_urgent = true};
  request.body.emplace_back(std::move(bytes));
  const auto written = co_await io::put_object(store_, home(), std::move(request));
  co_return written ? Try<void>() : failed_request(written.error());
}

io::Task<Try<std::string>> BucketCalls::get(std::string key) {
  // Bytes that do not compress grow a little.
  auto object = co_await io::get_object(
      store_, home(), {.key = std::move(key), .bytes_max = 2 * kBackupBytesMax, .is_urgent = true});
  if (!object) co_return failed_request(object.error());
  co_return std::move(object->bytes);
}

io::Task<Try<void>> BucketCalls::remove(std::vector<std::string> keys) {
  const auto removed = co_await io::delete_objects(store_, home(), {std::move(keys)});
  co_return removed ? Try<void>() : failed_request(removed.error());
}

io::Task<Try<io::ObjectListing>> BucketCalls::list(std::string folder, std::size_t count_max) {
  io::ObjectListing all{.next = ""};
  while (all.next && all.objects.size() < count_max) {
    auto page = co_await io::list_objects(store_, home(),
                                          {.prefix = folder,
                                           .start_after = *all.next,
                                           .limit = std::min(count_max, io::ListObjects::kLimitMax),
                                           .is_urgent = true});
    if (!page) co_return failed_request(page.error());
    std::ranges::move(page->objects, std::back_inserter(all.objects));
    all.next = std::move(page->next);
    all.store_time_ms = page->store_time_ms;
  }
  co_return all;
}

io::Task<Try<Owners>> BucketCalls::list_owners(base::Uuid self) {
  const auto listing = co_await list(owners_folder(config().prefix), kOwnerObjectsMax);
  if (!listing) co_return std::unexpected(listing.error());
  const base::WallMs now = listing->store_time_ms.value_or(node_.clock.wall_ms());
  Owners owners{.self = self};
  for (const io::ObjectInfo& object : listing->objects) {
    const auto session = parse_session_key(config().prefix, object.key);
    if (session && session->owner_id == self)
      owners.sessions[session->session] = object.modified_ms;
    const auto name = parse_owner_key(config().prefix, object.key);
    if (!name) continue;
    owners.objects.push_back(
        {*name, object.modified_ms, std::chrono::milliseconds(now - object.modified_ms)});
  }
  owners.drop_unclaimed();
  co_return owners;
}

io::Task<Try<std::vector<BackupName>>> BucketCalls::list_backups(std::size_t count_max) {
  const auto listing = co_await list(backups_folder(config().prefix), count_max);
  if (!listing) co_return std::unexpected(listing.error());
  std::vector<BackupName> names;
  for (const io::ObjectInfo& object : listing->objects) {
    if (const auto name = parse_backup_key(config().prefix, object.key)) names.push_back(*name);
  }
  co_return names;
}

io::Task<Try<std::expected<proto::Backup, BackupError>>> BucketCalls::read_backup(std::string key) {
  // The bytes may have been damaged on their way, so one wrong checksum proves nothing.
  constexpr int kAttempts = 3;
  for (int attempt = 1;; ++attempt) {
    auto bytes = co_await get(key);
    if (!bytes) co_return std::unexpected(bytes.error());
    auto decode = [all = std::move(*bytes)] { return decode_backup(all); };
    auto backup = co_await io::run_blocking(home(), std::move(decode));
    if (backup || attempt == kAttempts) co_return backup;
  }
}

io::Task<Try<void>> BucketCalls::alter(std::optional<meta::Bucket> expected,
                                       proto::AlterBucketRequest request) {
  request.set_broker_id(node_.broker_id.value());
  request.set_broker_epoch(node_.registrar->epoch().value());
  if (expected) *request.mutable_expected() = meta::record_of(*expected);
  using Reply = std::expected<proto::AlterBucketReply, CallError>;
  const Reply reply = co_await io::wait_for<Reply>([&](auto done) {
    node_.controller->call(proto::methods::kAlterBucket, request, kBucketCallTimeout, home(),
                           std::move(done));
  });
  if (!reply) {
    const CallError& error = reply.error();
    co_return std::unexpected(
        client::Error{.what = error.message,
                      .retriable = error.code != wire::ErrorCode::kInvalidRequest,
                      .code = error.code});
  }
  const base::Offset offset(std::max(reply->offset(), reply->decided_offset()));
  co_await io::wait_for<void>(
      [&](auto done) { node_.metadata->when_reached(offset, home(), std::move(done)); });
  co_return Try<void>();
}

io::Task<Try<void>> BucketCalls::replace(std::optional<meta::Bucket> expected, meta::Bucket next) {
  proto::AlterBucketRequest request;
  *request.mutable_next() = meta::record_of(next);
  return alter(std::move(expected), std::move(request));
}

io::Task<Try<void>> BucketCalls::confirm_backup_broker(meta::Bucket expected) {
  proto::AlterBucketRequest request;
  request.set_as_backup_broker(true);
  return alter(std::move(expected), std::move(request));
}

}  // namespace broker::tier
