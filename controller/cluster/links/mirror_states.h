// Moves mirror topics from one state to the next, and collects the records of one entry. It is
// pure, and only this folder uses it.
//
//   kMirroring -> kPromoting -> kPromoted     kMirroring -> kResyncing -> kMirroring
//
// A promotion that fails returns to kMirroring. Each state of a mirror can become kFailedOver.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/base/time.h"
#include "common/meta/image.h"
#include "controller/cluster/links/link_reports.h"
#include "proto/records.pb.h"

namespace controller::cluster {

class MirrorStates {
 public:
  MirrorStates(const meta::Image& image, LinkReports& reports, base::Instant now)
      : image_(image), reports_(reports), now_(now) {}

  // Names an `unverified` loss of the topic that nobody has acknowledged.
  std::optional<std::string> why_unverified(const meta::Topic& topic) const;
  // Returns whether the leader epochs leave room for a promotion. The next three need that.
  bool has_epochs_left(const meta::Topic& topic) const;
  void begin_promotion(const meta::Topic& topic);
  void begin_resync(const meta::Topic& topic);
  // `state` is kPromoted or kFailedOver.
  void make_writable(const meta::Topic& topic, meta::MirrorState state);

  // Does what the reports and the time call for: it ends the topic's promotion or resync, and
  // raises leader epochs that the source has reached.
  void advance(const meta::Topic& topic);

  std::size_t record_count() const { return records_.size(); }
  // Call it once, after at most one change of each topic.
  std::vector<proto::Record> take_records();

 private:
  void begin(const meta::Topic& topic, meta::MirrorState state);
  // Returns whether the topic is promoted now.
  bool advance_promotion(const meta::Topic& topic);
  void advance_resync(const meta::Topic& topic);
  // Returns whether it has raised any.
  bool raise_epochs(const meta::Topic& topic);
  void resolve_truncations(const meta::Topic& topic);
  void return_to_mirroring(const meta::Topic& topic, std::optional<std::string> failure);
  MirrorReports::Attempt attempt_of(const meta::Topic& topic);
  std::int32_t largest_known_epoch(const meta::Topic& topic) const;

  const meta::Image& image_;
  LinkReports& reports_;
  const base::Instant now_;
  std::vector<proto::Record> records_;
  std::int64_t largest_producer_id_ = -1;
};

// Returns a sentence if the report shows what only a person can resolve: a problem that does not
// pass by itself, or a producer that still writes to the source.
std::optional<std::string> why_not_promotable(const proto::MirrorPartitionStatus& status);

// Returns whether the partition has a problem that no resync resolves, however long it lasts.
bool is_beyond_resync(const proto::MirrorPartitionStatus& status);

// Returns a sentence such as "Partition 3 has the problem GAP.", followed by the leader's message.
std::string describe_problem(const proto::MirrorPartitionStatus& status);

inline constexpr const char* kNoEpochsLeft = "The topic's leader epochs cannot be raised further.";

}  // namespace controller::cluster
