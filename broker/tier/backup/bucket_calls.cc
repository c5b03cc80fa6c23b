#include "broker/tier/backup/bucket_calls.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

#include "broker/link/link_clients.h"
#include "broker/membership/controller_client.h"
#include "broker/membership/metadata_follower.h"
#include "broker/membership/registrar.h"
#include "proto/tier_methods.h"

namespace broker::tier {
namespace {

constexpr std::chrono::seconds kBucketCallTimeout{10};
// Each restore adds two, and the oldest do not matter.
constexpr std::size_t kOwnerObjectsMax = 1000;

// Stores the result of a callback where a task finds it, or nobody if the task was cancelled.
template <class Result>
auto store_result(std::shared_ptr<Result> place, io::Executor::Work finish) {
  return [place = std::move(place), finish = std::move(finish)](Result result) mutable {
    *place = std::move(result);
    finish();
  };
}

}  // namespace

BucketCalls::BucketCalls(Node& node, io::ObjectStore& store, base::Random random)
    : node_(node),
      store_(store),
      client_(home(), local_client_net(node), random,
              local_client_options(node, "backup", kBucketCallTimeout)) {}

io::Task<Try<void>> BucketCalls::wait_for(Start start) {
  if (!client_.retries()) co_return std::unexpected(client::cancelled());
  const auto signal = std::make_shared<client::Signal>();
  const auto is_finished = std::make_shared<bool>(false);
  start([signal, is_finished] {
    *is_finished = true;
    signal->notify();
  });
  if (*is_finished) co_return Try<void>();
  co_return co_await client_.wait(signal, std::nullopt);
}

io::Task<Try<void>> BucketCalls::compute(io::Executor::Work work) {
  co_return co_await wait_for(
      [&](io::Executor::Work finish) { home().blocking(std::move(work), std::move(finish)); });
}

io::Task<Try<void>> BucketCalls::put(std::string key, std::string bytes) {
  const auto result = std::make_shared<io::ObjectResult<void>>();
  auto waited = co_await wait_for([&](io::Executor::Work finish) {
    io::PutObject request{.key = std::move(key), .is_urgent = true};
    request.body.emplace_back(std::move(bytes));
    store_.put(std::move(request), home(), store_result(result, std::move(finish)));
  });
  if (waited && !*result) co_return try_later(result->error().message);
  co_return waited;
}

io::Task<Try<std::string>> BucketCalls::get(std::string key) {
  const auto result = std::make_shared<io::ObjectResult<io::ObjectData>>();
  const auto waited = co_await wait_for([&](io::Executor::Work finish) {
    // Bytes that do not compress grow a little.
    store_.get({.key = std::move(key), .bytes_max = 2 * kBackupBytesMax, .is_urgent = true}, home(),
               store_result(result, std::move(finish)));
  });
  if (!waited) co_return std::unexpected(waited.error());
  if (!*result) co_return try_later(result->error().message);
  co_return std::move((*result)->bytes);
}

io::Task<Try<void>> BucketCalls::remove(std::vector<std::string> keys) {
  const auto result = std::make_shared<io::ObjectResult<void>>();
  auto waited = co_await wait_for([&](io::Executor::Work finish) {
    store_.remove({std::move(keys)}, home(), store_result(result, std::move(finish)));
  });
  if (waited && !*result) co_return try_later(result->error().message);
  co_return waited;
}

io::Task<Try<io::ObjectListing>> BucketCalls::list(std::string folder, std::size_t count_max) {
  io::ObjectListing all{.next = ""};
  while (all.next && all.objects.size() < count_max) {
    const auto page = std::make_shared<io::ObjectResult<io::ObjectListing>>();
    const auto waited = co_await wait_for([&](io::Executor::Work finish) {
      store_.list({.prefix = folder,
                   .start_after = *all.next,
                   .limit = std::min(count_max, io::ListObjects::kLimitMax),
                   .is_urgent = true},
                  home(), store_result(page, std::move(finish)));
    });
    if (!waited) co_return std::unexpected(waited.error());
    if (!*page) co_return try_later(page->error().message);
    std::ranges::move((*page)->objects, std::back_inserter(all.objects));
    all.next = std::move((*page)->next);
    all.store_time_ms = (*page)->store_time_ms;
  }
  co_return all;
}

io::Task<Try<Owners>> BucketCalls::list_owners(base::Uuid self) {
  const auto listing = co_await list(owners_folder(config().prefix), kOwnerObjectsMax);
  if (!listing) co_return std::unexpected(listing.error());
  const base::WallMs now = listing->store_time_ms.value_or(node_.clock.wall_ms());
  Owners owners{.self = self};
  for (const io::ObjectInfo& object : listing->objects) {
    const auto name = parse_owner_key(config().prefix, object.key);
    if (!name) continue;
    owners.objects.push_back(
        {*name, object.modified_ms, std::chrono::milliseconds(now - object.modified_ms)});
  }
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
  const auto backup = std::make_shared<std::expected<proto::Backup, BackupError>>();
  // The bytes may have been damaged on their way, so one wrong checksum proves nothing.
  constexpr int kAttempts = 3;
  for (int attempt = 0; attempt == 0 || (attempt < kAttempts && !*backup); ++attempt) {
    auto bytes = co_await get(key);
    if (!bytes) co_return std::unexpected(bytes.error());
    io::Executor::Work decode = [backup, all = std::move(*bytes)] { *backup = decode_backup(all); };
    const auto decoded = co_await compute(std::move(decode));
    if (!decoded) co_return std::unexpected(decoded.error());
  }
  co_return std::move(*backup);
}

io::Task<Try<void>> BucketCalls::alter(std::optional<meta::Bucket> expected,
                                       proto::AlterBucketRequest request) {
  request.set_broker_id(node_.broker_id.value());
  request.set_broker_epoch(node_.registrar->epoch().value());
  if (expected) *request.mutable_expected() = meta::record_of(*expected);
  const auto reply = std::make_shared<std::expected<proto::AlterBucketReply, CallError>>();
  const auto waited = co_await wait_for([&](io::Executor::Work finish) {
    node_.controller->call(proto::methods::kAlterBucket, request, kBucketCallTimeout, home(),
                           store_result(reply, std::move(finish)));
  });
  if (!waited) co_return waited;
  if (!*reply) {
    const CallError& error = reply->error();
    co_return std::unexpected(
        client::Error{.what = error.message,
                      .retriable = error.code != wire::ErrorCode::kInvalidRequest,
                      .code = error.code});
  }
  const base::Offset offset(std::max((*reply)->offset(), (*reply)->decided_offset()));
  co_return co_await wait_for([&](io::Executor::Work finish) {
    node_.metadata->when_reached(offset, home(), std::move(finish));
  });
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
