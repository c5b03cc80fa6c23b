// Makes the calls that ownership, backup and restore need: to the bucket, to the controller, and to
// the cluster's brokers as a Kafka client. It lives on the home executor.
//
// An error that is not retriable says that repeating the call cannot help.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "broker/node/node.h"
#include "broker/tier/core/backup.h"
#include "broker/tier/core/owners.h"
#include "common/client/client.h"
#include "common/config/tier_config.h"
#include "common/io/object_store.h"
#include "common/meta/tier/bucket.h"

namespace broker::tier {

using client::Try;

// An error has this code if a request to the bucket has failed.
inline constexpr wire::ErrorCode kBucketRequestFailed = wire::ErrorCode::kKafkaStorageError;

// Returns an error after which the step is tried again.
inline std::unexpected<client::Error> try_later(std::string why) {
  return std::unexpected(client::Error{.what = std::move(why)});
}
// Returns an error that lasts until somebody acts.
inline std::unexpected<client::Error> give_up(std::string why) {
  return std::unexpected(client::Error{.what = std::move(why), .retriable = false});
}

class BucketCalls {
 public:
  // The metadata must have this broker's registration. `node` and `store` outlive it.
  BucketCalls(Node& node, io::ObjectStore& store, base::Random random);

  Node& node() const { return node_; }
  io::Executor& home() const { return node_.reactors[0]->executor; }
  const config::TierConfig& config() const { return *node_.config.tier; }
  base::Duration owner_timeout() const {
    return std::chrono::milliseconds(config().owner_timeout_ms);
  }
  // Returns the bucket and the prefix as a URL, for messages.
  std::string location() const { return config().location(); }
  io::ObjectStore& store() const { return store_; }
  client::Client& client() { return client_; }

  io::Task<Try<void>> put(std::string key, std::string bytes);
  io::Task<Try<std::string>> get(std::string key);
  io::Task<Try<void>> remove(std::vector<std::string> keys);
  io::Task<Try<io::ObjectListing>> list(std::string folder, std::size_t count_max);

  io::Task<Try<Owners>> list_owners(base::Uuid self);
  // Returns the newest backups, newest first.
  io::Task<Try<std::vector<BackupName>>> list_backups(std::size_t count_max);
  io::Task<Try<std::expected<proto::Backup, BackupError>>> read_backup(std::string key);

  // Sends the request on the condition that the metadata still has `expected`, and waits until
  // this broker's image has what the controller had, and the change.
  io::Task<Try<void>> alter(std::optional<meta::Bucket> expected,
                            proto::AlterBucketRequest request);
  io::Task<Try<void>> replace(std::optional<meta::Bucket> expected, meta::Bucket next);
  // Succeeds if the controller agrees that this broker makes the backup and the restore.
  io::Task<Try<void>> confirm_backup_broker(meta::Bucket expected);

 private:
  Node& node_;
  io::ObjectStore& store_;
  client::Client client_;
};

}  // namespace broker::tier
