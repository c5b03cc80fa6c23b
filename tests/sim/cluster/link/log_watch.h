// Looks at the replicas of both clusters after every event. It learns each batch from the leader
// that appends it, and fails the run as soon as a copy breaks one of the link's rules:
//
// - A mirror has only batches that the source has shown to consumers, with the same bytes.
// - It has them in the source's order. It leaves out only what the source has removed.
// - Its leader gives up a batch only in a resync, and only if the source has given it up. A
//   compacted topic is copied again as a whole.
// - Its leader epoch is above those of its batches.
// - A promotion keeps all that the source showed when the promotion began.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "broker/partition/partition.h"
#include "tests/sim/cluster/link/batch_tree.h"
#include "tests/sim/cluster/link/site.h"

namespace sim {

// What is known of a partition and its mirrors together.
struct PartitionLineage {
  BatchTree tree;
  std::int64_t start_max = 0;  // No leader that took writes had a later log start offset.
  bool had_gap = false;        // That was beyond the end of a mirror's leader at some time.
  // The source had replaced these records before they were mirrored, and a failover followed.
  std::vector<KnownRecord> never_mirrored;
};

// A partition in one cluster, as its leader of the highest epoch has it.
struct LeadersView {
  PartitionLineage* lineage = nullptr;
  std::int32_t leader_epoch = -1;
  bool is_mirror = false;
  const KnownBatch* last = nullptr;
  const KnownBatch* last_visible = nullptr;  // An election that keeps it does not lower it.
  std::int64_t start = 0;
  std::int64_t end = 0;
  std::int64_t last_stable = 0;
  std::int64_t visible = 0;
  std::int64_t visible_max = 0;
  std::int64_t skipped_to = 0;  // A mirror's leader has gone on here, behind deleted records.
  std::set<std::int64_t> high_watermarks;  // Any of its leaders has had these.
  std::set<std::int64_t> starts;           // The same holds for these.
  // The source showed this batch when the last attempt to promote began.
  const KnownBatch* promised = nullptr;
  std::int32_t promised_attempt = 0;
  // The source's history ends here in the leader's log, once the partition is writable.
  std::int64_t promoted_at = -1;
  // The first leader that took writes had this epoch and this log start offset.
  std::int32_t promoted_epoch = -1;
  std::int64_t promoted_start = 0;
  std::set<std::int64_t> stored_offsets;  // Some replica has had a committed record there.
};

class LogWatch {
 public:
  LogWatch(Facts& facts, const std::vector<Site*>& sites);

  // Returns the view of the partition that has this name at the site now. It is empty if there is
  // no such partition, or if no broker has opened it yet.
  const LeadersView& view(Site& site, const std::string& topic, std::int32_t partition);
  // The administrator has seen a problem of the topic, or has created a reverse link.
  void expect_resync(const Site& site, const std::string& topic);
  // Reads all replicas of the topic again, which must have the history that their leader has.
  void check_stored(Site& site, const std::string& topic);

 private:
  using PartitionId = std::pair<base::Uuid, std::int32_t>;
  // It outlives the broker's process, as the log does.
  struct Replica {
    std::string name;
    LeadersView* view = nullptr;
    const LeadersView* source = nullptr;
    bool is_compacted = false;
    std::int64_t first_offset = 0;  // The link begins its copy here.
    bool is_promoted_cleanly = false;
    bool is_resyncing = false;
    bool may_give_up = false;  // It was resyncing since it last appended a batch.
    bool leads_mirror = false;
    const KnownBatch* last = nullptr;
    // The log has restarted, and `last` is what the leader or the source has before that offset.
    bool is_last_assumed = true;
    broker::Partition::Bounds bounds{};
    std::set<std::int64_t> uncommitted_offsets;
  };
  struct Watched {
    const Site* site = nullptr;
    BrokerMachine* machine = nullptr;
    std::pair<int, std::uint64_t> progress{-1, 0};
    // These are weak, because nothing of a process may outlive it.
    std::weak_ptr<const broker::PartitionTable::Snapshot> table;
    std::weak_ptr<const meta::Image> image;
    std::vector<std::pair<broker::Partition*, Replica*>> open;
    std::map<PartitionId, Replica> replicas;
  };

  void look();
  void list_replicas(Watched& broker, const broker::PartitionTable::Snapshot& table,
                     const meta::Image& image);
  void read_metadata(const Site& site, const meta::Topic& topic, std::int32_t partition,
                     Replica& replica);
  LeadersView& view_of(const PartitionId& id, const LeadersView* source = nullptr);
  void update(broker::Partition& partition, Replica& replica);
  void on_truncated(Replica& replica, std::int64_t end, bool is_leaders_choice);
  void on_started_over(Replica& replica, std::int64_t start, bool leads_mirror);
  void on_appended(Replica& replica, const record::BatchView& stored, bool is_mirror,
                   const broker::Partition::Bounds& now);
  void update_view(Replica& replica, bool is_mirror);
  void on_promoted(Replica& replica);
  static void note_never_mirrored(Replica& replica, std::int64_t from);
  void note_gaps(PartitionLineage& lineage);
  void wrong(const Replica& replica, const std::string& why);

  Facts& facts_;
  std::vector<Watched> brokers_;
  std::vector<std::unique_ptr<PartitionLineage>> lineages_;
  std::map<PartitionId, LeadersView> views_;
  std::set<std::pair<std::string, std::string>> expected_resyncs_;  // sites and topics
};

}  // namespace sim
