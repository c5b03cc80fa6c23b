// Makes a partition's manifest from its last readable one and from the descriptions of the later
// segments. It only adds objects, and lives on the home executor.
//
// It is fenced like a leader (docs/internals/bucket-audit.md): it claims the next leader epoch,
// lists, and then writes below that claim.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "broker/tier/audit/partition_view.h"
#include "broker/tier/audit/segment_chain.h"
#include "broker/tier/audit/segment_description.h"

namespace broker::tier::audit {

class ManifestRebuild {
 public:
  struct Plan {
    base::Offset start{0};
    std::vector<RemoteSegment> segments;
    std::vector<RemoteEpoch> epochs;
    std::vector<OffsetRange> holes;
    std::optional<base::Offset> discarded_from{};

    base::Offset end() const { return segments.empty() ? start : segments.back().end; }
  };

  // Both outlive it. `expected` is that of `latest`.
  ManifestRebuild(PartitionView& view, const Expectation& expected)
      : view_(view), expected_(expected) {}

  // Works from the view's present listing, and writes nothing.
  io::Task<CopyResult<Plan>> plan();
  // Returns what it has written. It writes no manifest with holes unless the options accept them.
  io::Task<CopyResult<Plan>> write();

 private:
  struct Stored {
    base::Offset start{0};
    base::Uuid id;
    friend auto operator<=>(const Stored&, const Stored&) = default;
  };
  // This has only the generations that count.
  struct Inventory {
    std::vector<ManifestName> manifests;  // The newest comes first.
    std::vector<Stored> segments;
    ManifestName newest_used;  // It is the greatest name of a manifest or stamp of an object.
    ManifestName newest_claim;
  };
  Inventory take_inventory() const;
  bool counts(std::int64_t generation, base::WallMs time) const;
  io::Task<Manifest> read_last_manifest(std::vector<ManifestName> names);
  io::Task<std::vector<Upload>> listed_uploads(const Manifest& manifest);
  io::Task<void> describe(Stored segment, std::vector<Upload>& uploads,
                          std::vector<Stored>& undescribed);
  io::Task<bool> read_indexes(SegmentDescription& description);
  io::Task<CopyResult<Plan>> plan_of(SegmentChain::Result chain, std::vector<RemoteEpoch> epochs);
  Manifest manifest_of(const Plan& plan, const ManifestName& name) const;

  PartitionView& view_;
  const Expectation& expected_;
  std::map<Stored, Upload> described_;  // Objects never change, so each is read once.
};

}  // namespace broker::tier::audit
