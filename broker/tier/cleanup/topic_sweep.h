// Deletes the objects of topics that the metadata does not have. Those of a deleted topic wait for
// moldau.s3.delete.delay.ms. An unknown topic may only mean that the metadata is older than the
// bucket, so it is reported and waits for moldau.s3.backup.retention.ms.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "broker/tier/cleanup/sweep_context.h"
#include "broker/tier/core/keys.h"

namespace broker::tier {

class TopicSweep {
 public:
  explicit TopicSweep(SweepContext& context) : context_(context) {}

  // Looks at every topic's folder once.
  io::Task<Swept<>> run();

 private:
  struct Pass {
    std::int64_t generation = 0;
    // These are the markers, with their times, for which no folder has been found yet.
    std::map<std::string, base::WallMs> markers;
    std::set<base::Uuid> deleted;  // A marker of any generation says that these were deleted.
    std::uint64_t deleted_count = 0;
    std::uint64_t unknown_count = 0;
  };
  io::Task<Swept<>> read_markers();
  io::Task<Swept<>> visit(std::string folder, TopicFolder topic);
  io::Task<Swept<bool>> has_our_objects(std::string folder);
  io::Task<Swept<>> purge(std::string folder, base::Uuid topic_id);
  io::Task<Swept<>> remove_objects(std::string folder, base::Uuid topic_id, bool only_manifests);

  SweepContext& context_;
  Pass pass_;
  std::set<std::string> foreign_folders_;  // Only other programs have written to these.
  std::set<std::string> spared_folders_;   // These have only what another restore may need.
};

}  // namespace broker::tier
