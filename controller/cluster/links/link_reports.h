// Holds what the active controller knows about cluster links beyond the metadata: the latest
// reports of brokers, and the times and failures of promotions and resyncs. It is pure. A new
// active controller begins with nothing, and brokers fill it again within a second.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/time.h"
#include "common/meta/image.h"
#include "proto/link.pb.h"

namespace controller::cluster {

struct PartitionReport {
  proto::MirrorPartitionStatus status;
  base::Instant at;
  // This is the first end of the source that was reported in this leader epoch, or -1.
  std::int64_t first_source_end = -1;
};

struct MirrorReports {
  // This is a promotion or a resync that is under way.
  struct Attempt {
    std::int32_t number = 0;
    base::Instant since;
    bool is_requested = false;  // This controller began it for a caller of AlterMirrors.
  };
  struct Failure {
    meta::MirrorState state{};
    base::Instant at;
    std::string reason;
  };

  // A promoted topic keeps the last reports from before its promotion.
  std::map<std::int32_t, PartitionReport> partitions;
  std::optional<Attempt> attempt;
  std::optional<Failure> failure;
  std::optional<base::Instant> promotion_asked_at;

  // Returns null unless the partition's leader has reported in its present leader epoch.
  const PartitionReport* current(const meta::Topic& topic, std::size_t index) const;
};

struct SourceReports {
  struct Error {
    std::string text;
    base::Instant at;
  };
  std::optional<proto::LinkSyncStatus> sync;
  base::Instant sync_at;
  std::map<base::BrokerId, Error> errors;
};

class LinkReports {
 public:
  // Keeps the parts of the report that are about existing links, and about partitions that the
  // broker leads in the reported epoch. Returns the topics of those partitions, each once.
  std::vector<const meta::Topic*> take(const proto::ReportLinksRequest& request,
                                       const meta::Image& image, base::Instant now);

  // These return an empty value if nothing is known.
  const MirrorReports& of_topic(base::Uuid id) const;
  const SourceReports& of_link(std::string_view name) const;
  MirrorReports& change_topic(base::Uuid id) { return topics_[id]; }

  void forget_topic(base::Uuid id) { topics_.erase(id); }
  void forget_link(const std::string& name) { links_.erase(name); }
  // Forgets deleted topics, and the errors of brokers that have stopped reporting.
  void expire(const meta::Image& image, base::Instant now);

 private:
  void take_source(base::BrokerId broker, const proto::ReportLinksRequest::Link& link,
                   base::Instant now);

  std::map<base::Uuid, MirrorReports> topics_;
  std::map<std::string, SourceReports, std::less<>> links_;
};

std::int64_t ms_between(base::Instant earlier, base::Instant later);

}  // namespace controller::cluster
