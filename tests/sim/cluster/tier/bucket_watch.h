// Checks the bucket against the replicas after every event. These rules must always hold:
//
// - The segments of a partition's newest manifest exist, and have exactly the committed batches.
// - No replica counts a record as copied, or lacks it locally, unless that manifest has it or a
//   loss names it.
// - A segment on which a leader has relied stays in all later manifests until the log start passes
//   it. This is what fencing guarantees.
// - A manifest or segment is never overwritten with other bytes.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/tier/core/manifest.h"
#include "tests/sim/cluster/cluster.h"
#include "tests/sim/cluster/tier/batch_ledger.h"
#include "tests/sim/sim_object_store.h"

namespace sim {

class BucketWatch {
 public:
  BucketWatch(Cluster& cluster, SimBucket& bucket);
  ~BucketWatch();
  BucketWatch(const BucketWatch&) = delete;
  BucketWatch& operator=(const BucketWatch&) = delete;

  // Begins to check this partition, unless it is checked already.
  BatchLedger& watch(const std::string& topic, std::int32_t partition = 0);
  // The topic is about to be deleted or is gone, so all its objects will be garbage.
  void on_deleted(const std::string& topic);
  // An unclean election is about to give up the records from this offset on. Until
  // on_lineage_settled(), replicas and manifests may still refer to them.
  void on_lineage_lost(const std::string& topic, std::int64_t offset);
  void on_lineage_settled(const std::string& topic);

  // Segments may be replaced by merged ones from now on.
  void allow_merges() { allows_merges_ = true; }

  // Returns the metadata of the active controller, or else the last that was seen.
  const meta::Image& image();
  // Returns the first offset at or after `from` that no loss names.
  base::Offset behind_losses(const BatchLedger& partition, base::Offset from);
  // Returns the partition's newest manifest, or null.
  const broker::tier::Manifest* manifest(const BatchLedger& partition) const;
  // Returns the key of some object or unfinished upload that no newest manifest needs.
  std::optional<std::string> find_garbage() const;

 private:
  using Name = std::pair<std::string, std::int32_t>;
  struct Watched {
    std::unique_ptr<BatchLedger> ledger;
    bool is_deleted = false;
    bool is_diverged = false;
    std::optional<broker::tier::Manifest> newest;
    std::set<std::string> needed;   // These are the keys of the newest manifest and of its objects.
    std::set<base::Uuid> verified;  // The bytes of these segments have been checked.
    // This has the last segment of each manifest, by its leader epoch and its end.
    std::map<std::pair<base::LeaderEpoch, base::Offset>, broker::tier::RemoteSegment> written;
    std::map<base::Offset, base::Uuid> relied_on;  // by the segment's last offset
    base::Offset start{0};                         // is the highest log start of any replica so far
    base::Offset copied{0};  // Some replica has relied on the bucket for the records below it.
  };
  void on_change(const std::string& client, const std::string& key,
                 const SimBucket::Object* object);
  void on_manifest(Watched& watched, const broker::tier::ParsedKey& key, const std::string& bytes);
  bool load_pages(broker::tier::Manifest& manifest, const broker::tier::PartitionKeys& keys);
  void verify(Watched& watched, const broker::tier::RemoteSegment& segment, const std::string& key);
  void check_replicas();
  void check_replica(Watched& watched, broker::Partition& replica);
  void check_coverage(Watched& watched);

  Cluster& cluster_;
  SimBucket& bucket_;
  meta::ImagePtr image_ = std::make_shared<meta::Image>();
  bool allows_merges_ = false;
  std::map<Name, Watched> watched_;
  std::map<std::string, std::size_t> hashes_;  // of the objects that have ever existed, by key
  std::vector<std::pair<int, std::uint64_t>> progress_;  // of each broker at the last check
};

}  // namespace sim
