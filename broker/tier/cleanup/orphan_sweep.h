// Deletes what leaders have left behind in the folders of existing topics: segments and pages that
// no manifest names, replaced manifests and claims, and unfinished uploads. An orphan is deleted
// only if it is found twice, with moldau.s3.delete.grace.ms in between, because a reader may still
// use the manifest that named it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "broker/tier/cleanup/sweep_context.h"
#include "broker/tier/core/keys.h"
#include "broker/tier/core/manifest.h"

namespace broker::tier {

class OrphanSweep {
 public:
  explicit OrphanSweep(SweepContext& context) : context_(context) {}

  // Looks at every partition once. After an interruption, the next call continues the pass.
  io::Task<Swept<>> run();

 private:
  struct Suspects {
    PartitionKeys partition;
    std::vector<std::string> keys;  // They are sorted.
    base::Instant due;
  };
  io::Task<Swept<>> visit(std::string folder);
  // Deletes the earlier generations of the partitions that a restore has not brought back.
  io::Task<Swept<>> delete_unrestored(std::string folder, meta::TopicPtr topic);
  io::Task<Swept<>> delete_earlier_generations(std::string folder, std::int64_t generation);
  // Deletes the orphans that are due, and waits for more of them until `count_max` are left.
  io::Task<Swept<>> delete_suspects(std::size_t count_max);
  // Returns sorted keys, and stops listing once it has kWaitingOrphansMax.
  io::Task<Swept<std::vector<std::string>>> find_orphans(PartitionKeys partition);
  // Returns the manifest that was current moldau.s3.deleted.retention.ms ago, or none if all are
  // younger. It adds the next one, which builds on another if a deposed leader wrote the first.
  io::Task<Swept<std::vector<ManifestName>>> oldest_kept(PartitionKeys partition,
                                                         std::int64_t generation);
  io::Task<Swept<Manifest>> read_manifest(PartitionKeys partition, ManifestName name);

  SweepContext& context_;
  std::string start_after_;  // The pass is done with the folders up to here.
  std::string folder_;       // In this folder, it is done with the partitions below the next one.
  std::int32_t next_partition_ = 0;
  std::deque<Suspects> suspects_;
  std::size_t suspect_count_ = 0;
};

}  // namespace broker::tier
