// Assembles the parts of a broker that use the bucket (docs/internals/tiered-storage.md). Broker
// owns it if there is a bucket, and it lives on the home executor.
#pragma once

#include <memory>
#include <optional>

#include "broker/node/node.h"
#include "broker/tier/copy/manifest_table.h"
#include "common/base/random.h"
#include "common/io/task_scope.h"
#include "common/meta/delta.h"

namespace io {
class ObjectStore;
}

namespace broker {

namespace tier {
class Backups;
class Cleanup;
class Copier;
class Ownership;
class RemoteReader;
class TopicRestorer;
}  // namespace tier
namespace transport {
struct Downloads;
class Uploader;
}  // namespace transport

class Tiering {
 public:
  // Both outlive it, and `node` has its hosting and its metadata follower.
  Tiering(Node& node, io::ObjectStore& store, base::Random random);
  ~Tiering();
  Tiering(const Tiering&) = delete;
  Tiering& operator=(const Tiering&) = delete;

  // The partitions have taken the roles that `image` gives them.
  void on_change(const meta::Image& image, const meta::Delta& delta);
  // Ends all work at once. It may be called twice, and after the executors were killed.
  void stop();
  // Returns where the bucket's records of a partition that this broker leads end, once it is known.
  std::optional<base::Offset> remote_end(const Partition& partition);

  // Any thread may use these.
  tier::ManifestTable& manifests() { return manifests_; }
  const tier::CopyStats& copy_stats() const { return copy_stats_; }
  tier::Backups& backups() { return *backups_; }
  const tier::Cleanup& cleanup() const { return *cleanup_; }
  const tier::Ownership& ownership() const;
  transport::Uploader& uploader() { return *uploader_; }
  const std::shared_ptr<transport::Downloads>& downloads() const { return downloads_; }

 private:
  void make_copier(io::ObjectStore& store, base::Random random);
  void make_cleanup(io::ObjectStore& store);
  void make_reader(io::ObjectStore& store);
  void make_transport(io::ObjectStore& store, base::Random random);
  void configure_reader(const meta::Image& image, const meta::Delta& delta);

  Node& node_;
  tier::ManifestTable manifests_;
  tier::CopyStats copy_stats_;
  std::unique_ptr<tier::Backups> backups_;
  std::unique_ptr<tier::Copier> copier_;  // is null after stop()
  std::unique_ptr<tier::RemoteReader> reader_;
  std::unique_ptr<tier::Cleanup> cleanup_;
  std::unique_ptr<tier::TopicRestorer> topic_restorer_;  // is null after stop()
  std::unique_ptr<transport::Uploader> uploader_;
  std::shared_ptr<transport::Downloads> downloads_;
  io::TaskScope scope_;
};

}  // namespace broker
