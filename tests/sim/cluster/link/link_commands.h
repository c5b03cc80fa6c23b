// The commands for one cluster link. Each call makes one attempt, and runs the world meanwhile.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "common/meta/link.h"
#include "proto/link.pb.h"
#include "tests/sim/cluster/link/site.h"

namespace sim {

class LinkCommands {
 public:
  LinkCommands(const Site& source, Site& target, meta::Link link);

  const meta::Link& settings() const { return link_; }
  // These return whether the metadata is as wanted.
  bool create();
  bool set_paused(bool is_paused);
  bool select(std::vector<std::string> topics);
  bool remove();

  std::optional<proto::DescribeLinksReply::Link> describe(bool all_partitions = false);

  // These return why not all topics are done, or "".
  std::string promote(base::Instant first_asked_at, const std::vector<std::string>& topics = {});
  std::string try_out_promotion(base::Instant first_asked_at);
  std::string fail_over();
  std::string resync(const std::string& topic);

  bool aborts_transactions = false;  // A promotion does not wait for open transactions.

 protected:
  Site& target_;
  meta::Link link_;

 private:
  std::string alter_mirrors(int action, base::Duration waited,
                            const std::vector<std::string>& topics, bool validate_only = false);
  void alter_link(int action);
};

}  // namespace sim
