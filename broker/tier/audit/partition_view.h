// The objects of one partition as an audit sees them. It lives on the home executor.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/tier/audit/listed_folder.h"
#include "broker/tier/audit/report.h"
#include "broker/tier/backup/ownership.h"
#include "broker/tier/copy/partition_objects.h"
#include "common/base/random.h"
#include "common/io/clock.h"

namespace broker::tier::audit {

struct Services {
  io::ObjectStore& store;
  io::Executor& home;
  const io::Clock& clock;
  base::Random& random;
};

// What a restore to one point knows about a partition from its backup.
struct Expectation {
  std::optional<base::WallMs> time_ms;  // It is empty for `latest`.
  base::WallMs backup_ms = 0;
  std::vector<meta::BucketAncestor> generations;  // The backup's own comes first.
  // It reaches from the log start offset to the copied offset, if the backup has them.
  std::optional<OffsetRange> copied;
};

struct PartitionView {
  // `given` outlives the view.
  PartitionView(const Services& all, const Options& given, const SegmentOrigin& which)
      : services(all),
        options(given),
        origin(which),
        folder(all.store, all.home),
        no_ownership(all.clock),
        objects({folder, all.home, no_ownership}, given.prefix, which) {}

  const PartitionKeys& keys() const { return objects.keys(); }
  io::Task<io::ObjectResult<io::ObjectData>> get(io::GetObject request) {
    return io::get_object(folder, services.home, std::move(request));
  }

  const Services services;
  const Options& options;
  const SegmentOrigin origin;
  ListedFolder folder;
  const Ownership no_ownership;
  PartitionObjects objects;  // It reads through `folder`.
};

}  // namespace broker::tier::audit
