// sim_cluster_mutants: proves that the cluster workload finds defects. Each seeded defect
// (common/base/mutant.h) must fail at the seed that is known for it; when the workload has changed
// since, at one of the first seeds, which is then printed for the table below.
//
//   sim_cluster_mutants [--find] [DEFECT]      --find: looks for the first seed of each anew
//   sim_cluster_mutants --verbose DEFECT       prints the trace of the known seed
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <string>
#include <string_view>

#include "common/base/mutant.h"
#include "tests/sim/cluster/link/link_workload.h"
#include "tests/sim/cluster/owners/owners_workload.h"
#include "tests/sim/cluster/product/lost_source.h"
#include "tests/sim/cluster/product/moved_groups.h"
#include "tests/sim/cluster/product/product_workload.h"
#include "tests/sim/cluster/restore/restore_workload.h"
#include "tests/sim/cluster/share/share_workload.h"
#include "tests/sim/cluster/tier/tiered_workloads.h"
#include "tests/sim/cluster/undo/undo_workload.h"
#include "tests/sim/cluster/workloads.h"
#include "tests/sim/cluster/workloads/registry_workload.h"
#include "tests/sim/mutant_child.h"

namespace {

struct Defect {
  const char* name;
  std::uint64_t seed;  // that finds it
  void (*workload)(sim::World&) = sim::run_cluster;
};
constexpr Defect kDefects[] = {
    // the quorum
    {"store-skips-sync", 6},
    {"raft-keeps-conflicting-entries", 56},
    // who leads, who is in sync
    {"keep-leader-epoch", 1},
    {"broker-keeps-its-epoch", 2},
    {"elr-outlives-its-reason", 15},
    {"elects-unclean", 4},
    {"connections-keep-their-rights", 1, sim::run_access},
    {"keep-elr-over-config", 10, sim::run_changing_minimum},
    {"synced-tail-counts-as-lost", 1},
    // leaders
    {"node-acks-before-sync", 1},
    {"node-acks-failed-sync", 183},
    {"node-acks-duplicates-at-once", 1},
    {"node-checks-no-sequence", 1},
    {"node-shows-unsynced", 3},
    {"node-finds-no-divergence", 13},
    {"node-leads-on-when-replaced", 1},
    {"replica-acks-alone", 1},
    {"replica-counts-minimal-isr", 5},
    {"replica-counts-unsynced-leader", 200},
    {"replica-joins-behind", 27},
    // log directories
    {"recovery-believes-all", 3, sim::run_rot},
    {"hosting-believes-old-records", 1, sim::run_rot},
    {"repairer-replaces-what-nobody-has", 2, sim::run_rot},
    // what operators do
    {"hosting-ignores-producer-ids", 2, sim::run_restores},
    {"duplicates-go-by-sequence-alone", 7, sim::run_restores},
    {"hosting-marks-unrecovered-logs-clean", 9, sim::run_restores},
    {"hosting-creates-missing-replicas", 1, sim::run_restores},
    {"recovery-believes-clean-ends", 2, sim::run_restores},
    {"follower-hides-earlier-epochs", 845505642, sim::run_restores},
    {"hosting-serves-gaps", 6, sim::run_restores},
    {"old-copy-counts", 1, sim::run_restores},
    {"follower-truncates-committed-records", 4, sim::run_restores},
    {"leader-hands-nothing-over", 1, sim::run_restores},
    {"leader-waits-for-no-comparison", 3, sim::run_restores},
    {"leader-hands-over-to-the-first", 3, sim::run_restores},
    {"hosting-keeps-strays", 2, sim::run_deletions},
    {"recopy-ignores-removals", 1, sim::run_absences},
    {"recopy-ignores-generations", 6, sim::run_absences},
    {"recopy-takes-any-stamp", 4, sim::run_absences},
    {"copy-forgets-removals", 1, sim::run_absences},
    {"compaction-marks-stay-in-memory", 1, sim::run_absences},
    {"cleaner-waits-for-no-follower", 3, sim::run_absences},
    {"compaction-hides-epoch-starts", 7, sim::run_absences},
    {"move-misses-tombstones", 5, sim::run_absences},
    {"repairer-forgets-lost-segments", 1, sim::run_lost_segments},
    {"log-reads-across-gaps", 1, sim::run_lost_segments},
    {"log-misses-markers-in-gaps", 17, sim::run_lost_segments},
    {"replica-joins-with-a-gap", 80, sim::run_lost_segments},
    {"recovery-believes-txn-indexes", 6, sim::run_lost_segments},
    {"gap-mixes-any-logs", 130, sim::run_lost_segments},
    {"gap-leaves-transactions-open", 27, sim::run_lost_segments},
    {"gap-aborts-without-a-report", 27, sim::run_lost_segments},
    {"gap-trusts-compacted-indexes", 16, sim::run_lost_segments},
    {"gap-forgets-the-bucket", 8, sim::run_lost_segments},
    {"gap-forgets-absent-replicas", 3, sim::run_lost_segments},
    {"deletion-forgets-the-elr", 1, sim::run_deletions},
    {"follower-reports-a-start-in-memory", 1, sim::run_deletions},
    {"takeover-forgets-the-start", 1, sim::run_deletions},
    // followers
    {"follower-stalls-at-damage", 2, sim::run_rot},
    {"repl-keeps-what-it-gave-up", 3, sim::run_balance},
    {"repl-fetches-before-flush", 4},
    {"quiet-partitions-wake-no-fetch", 2, sim::run_quiet},
    {"quiet-partitions-are-never-read", 2, sim::run_quiet},
    {"deletion-wakes-no-follower", 1, sim::run_quiet},
    // clients
    {"metadata-names-lost-leaders", 1, sim::run_lost_leader},
    {"peer-never-waits-longer", 1, sim::run_slow_follower},
    {"clients-wait-for-the-silent", 1, sim::run_silent_leader},
    {"recall-forgets-what-it-began", 1, sim::run_silent_leader},
    {"node-calls-early-batches-wrong", 1, sim::run_silent_leader},
    {"batches-overtake-refused-ones", 1, sim::run_refused_batch},
    // coordinators
    {"coordinator-trusts-its-epoch", 1, sim::run_replaced_coordinator},
    {"coordinator-loads-too-early", 1, sim::run_coordinators},
    {"hosting-reopens-in-silence", 5, sim::run_coordinators},
    // the relocation
    {"finalizing-ignores-unloaded", 1, sim::run_upgrade},
    {"relocation-keeps-epochs", 11, sim::run_upgrade},
    {"relocation-waits-for-nobody", 1, sim::run_upgrade},
    {"relocation-marks-no-partners", 2, sim::run_upgrade},
    {"relocation-leaves-open-offsets", 3, sim::run_upgrade},
    {"relocation-takes-one-page", 41, sim::run_upgrade},
    {"relocation-clears-nothing", 1, sim::run_upgrade},
    // between brokers and controllers
    {"registrar-beats-until-a-failure", 2, sim::run_frozen_controller},
    {"registrar-asks-once", 1, sim::run_frozen_controller},
    {"registrar-tells-nothing-of-its-disks", 1, sim::run_restores},
    {"isr-rests-for-ever", 197},
    {"isr-names-its-own-epoch-for-all", 1},
    {"isr-takes-refusals-for-outdated", 114},
    {"isr-forgets-what-was-not-answered", 15},
    {"isr-takes-silence-for-consent", 15},
    {"follower-asks-too-far", 2},
    {"follower-follows-once", 2},
    {"follower-passes-over-entries", 1},
    {"follower-tells-nobody-of-leaders", 1},
    {"client-believes-for-ever", 2},
    {"client-waits-for-ever", 1},
    {"client-takes-anybodys-answer", 1},
    // balancing
    {"balance-never-waits", 4, sim::run_balance},
    {"balance-counts-no-moves", 32, sim::run_balance},
    {"balance-mixes-racks", 1, sim::run_balance},
    // the schema registry
    {"registry-keeps-old-decision", 1, sim::run_registry},
    {"registry-trusts-acknowledgement", 1, sim::run_registry},
    {"registry-denies-unread-ids", 1, sim::run_registry},
    {"registry-shares-running-round", 5, sim::run_registry},
    {"registry-forgets-deleted-ids", 1, sim::run_registry},
    {"registry-misses-tombstones", 2, sim::run_registry},
    // cluster links
    {"link-keeps-producer-ids", 2, sim::run_link},
    {"link-keeps-epoch", 1, sim::run_link},
    {"link-leaves-transactions-open", 1, sim::run_link},
    {"link-keeps-source-epochs-too-high", 1, sim::run_link},
    {"link-skips-gaps", 31, sim::run_link},
    {"link-believes-any-start", 1, sim::run_link},
    {"link-skips-to-any-start", 266, sim::run_link},
    {"link-misses-tombstones", 13, sim::run_link},
    {"link-ignores-divergence", 2, sim::run_link},
    {"link-promotes-before-the-end", 1, sim::run_link},
    {"link-ignores-direct-writes", 2, sim::run_link},
    {"link-acknowledges-before-mirrored", 1, sim::run_link},
    {"link-ignores-offset-epochs", 39, sim::run_link},
    {"link-rewinds-groups", 1, sim::run_link},
    {"session-tells-watermark-once", 1, sim::run_link},
    // the ownership of the prefix
    {"tier-writes-without-lease", 7, sim::run_tiered_owners},
    {"tier-silence-means-stopped", 9, sim::run_tiered_owners},
    {"tier-watch-only-reads", 9, sim::run_tiered_owners},
    {"tier-refusal-is-forgotten", 1, sim::run_tiered_owners},
    {"tier-clone-is-a-member", 2, sim::run_tiered_owners},
    {"tier-old-session-goes-on", 2, sim::run_tiered_owners},
    {"tier-way-back-forgets-generation", 1, sim::run_tiered_owners},
    // restores from a bucket
    {"tier-undo-ignores-late-uploads", 1, sim::run_tiered_undo},
    {"tier-undo-trusts-half-a-copy", 1, sim::run_tiered_undo},
    {"tier-claim-ignores-rival", 10, sim::run_tiered_restore},
    {"tier-old-owner-goes-on", 1, sim::run_tiered_restore},
    {"tier-restore-ignores-lease", 9, sim::run_tiered_restore},
    {"tier-backup-forgets-unread-groups", 12, sim::run_tiered_restore},
    {"tier-restore-serves-early", 1, sim::run_tiered_restore},
    {"tier-restore-keeps-offsets-beyond-end", 25, sim::run_tiered_restore},
    {"tier-restored-topic-is-not-marked", 1, sim::run_tiered_restore},
    {"tier-restore-takes-new-defaults", 3, sim::run_tiered_restore},
    {"tier-restore-keeps-newest-offsets", 1, sim::run_tiered_restore},
    {"tier-restore-ignores-missing-folder", 21, sim::run_tiered_restore},
    {"tier-restore-reports-only-counted-records", 9, sim::run_tiered_restore},
    // share groups
    {"share-acknowledges-before-write", 1, sim::run_share},
    {"share-delivers-before-write", 1, sim::run_share},
    {"share-new-leader-ignores-limit", 5, sim::run_share},
    {"share-acquisition-not-written", 1, sim::run_share},
    {"share-lock-ends-at-once", 1, sim::run_share},
    {"share-archives-without-copy", 1, sim::run_share},
    {"share-group-leaves-its-state", 1, sim::run_share},
    {"share-group-keeps-the-dead", 1, sim::run_share},
    {"share-lock-not-stored", 2, sim::run_share},
    {"share-window-counts-finished", 2, sim::run_share},
    // tiered storage
    {"tier-copied-before-manifest", 1, sim::run_tiered_each_operation},
    {"tier-lists-before-claim", 1, sim::run_tiered_each_operation},
    {"tier-acts-without-listing", 24, sim::run_tiered_each_operation},
    {"tier-no-epoch-in-name", 1, sim::run_tiered_each_operation},
    {"tier-keeps-dead-branch", 1, sim::run_tiered_operations},
    {"tier-epoch-not-raised", 1, sim::run_tiered_operations},
    {"tier-cleanup-trusts-old-metadata", 4, sim::run_tiered_operations},
    {"tier-drops-without-a-loss", 7, sim::run_tiered_operations},
    {"tier-drops-while-the-bucket-works", 8, sim::run_tiered_operations},
    {"tier-trusts-a-restarted-log", 13, sim::run_tiered_operations},
    {"tier-failback-starts-over", 1, sim::run_tiered_failback},
    {"tier-resync-ends-in-an-outage", 5, sim::run_tiered_failback},
    {"tier-discards-only-in-memory", 7, sim::run_tiered_failback},
    {"tier-backup-ignores-resyncs", 13, sim::run_tiered_failback},
    {"tier-reports-resyncs-as-losses", 3, sim::run_tiered_failback},
    {"link-trusts-reused-epochs", 2, sim::run_tiered_failback},
    {"link-forgets-failed-comparisons", 210, sim::run_tiered_failback},
    {"link-passes-gap-without-markers", 12, sim::run_tiered_gaps},
    {"link-guesses-a-lost-outcome", 13, sim::run_tiered_gaps},
    {"txn-continues-after-lost-abort", 24, sim::run_tiered_unclean},
    {"txn-aborts-before-its-report", 7, sim::run_tiered_unclean},
    {"txn-hides-a-lost-commit", 8, sim::run_tiered_unclean},
    {"txn-trusts-its-log", 2, sim::run_tiered_snapshots},
    {"txn-markers-lack-numbers", 2, sim::run_tiered_unclean},
    {"tier-read-misses-later-markers", 1, sim::run_tiered},
    {"tier-recovery-drops-remote-epochs", 150, sim::run_tiered},
    // all features together
    {"recopy-ignores-removals", 60, sim::run_product},
    {"tier-drops-without-a-loss", 43, sim::run_product},
    {"tier-restore-takes-new-defaults", 9, sim::run_product},
    {"tier-restore-keeps-newest-offsets", 15, sim::run_product},
    {"tier-restore-hides-aborts", 11, sim::run_product},
    {"link-promotes-open-transactions", 18, sim::run_product},
    {"link-copies-offsets-early", 59, sim::run_product},
    {"link-keeps-deleted-offsets", 15, sim::run_product},
    {"verify-passes-any-lag", 78, sim::run_product},
    {"link-acls-cover-own-groups", 17, sim::run_product},
    {"link-ignores-share-groups", 14, sim::run_product},
    {"share-group-skips-added-partitions", 68, sim::run_product},
    {"redrive-sends-aborted", 6, sim::run_product},
    {"share-window-counts-finished", 3, sim::run_product},
    {"link-leaves-moved-groups", 1, sim::run_moved_groups},
    {"link-starts-groups-early", 3, sim::run_moved_groups},
    {"group-forgets-repeats", 1, sim::run_moved_groups},
    {"link-resets-repeating-consumers", 1, sim::run_moved_groups},
    {"link-resets-unknown-consumers", 14, sim::run_moved_groups},
    {"link-ignores-source-losses", 1, sim::run_lost_source},
    {"link-passes-the-rest-of-a-gap", 16, sim::run_lost_source},
    {"link-resets-at-lost-records", 2, sim::run_lost_source},
    {"transport-trusts-the-bucket", 27, sim::run_bucket_replication},
    {"transport-delays-other-markers", 2, sim::run_bucket_bypass},
    {"transport-sends-markers-one-by-one", 2, sim::run_bucket_bypass},
    // throttles
    {"throttle-holds-those-in-sync", 1, sim::run_throttled},
};
constexpr std::uint64_t kSeedsMax = 500;
constexpr unsigned kSecondsMax = 100;  // of one seed

// In a child each, as a defect may well abort.
bool fails(const Defect& defect, std::uint64_t seed, bool verbose = false) {
  std::fflush(stdout);
  const pid_t child = ::fork();
  if (child == 0) {
    if (!verbose) ::close(2);  // the CHECKs of defects are noise
    ::alarm(kSecondsMax);
    base::active_mutant = defect.name;
    sim::World world(seed);
    world.set_verbose(verbose);
    defect.workload(world);
    if (world.failed()) {
      std::printf("%-33s seed %3llu: %s\n", defect.name, static_cast<unsigned long long>(seed),
                  world.why().c_str());
      std::fflush(stdout);
    }
    ::_exit(world.failed() ? 1 : 0);
  }
  return sim::child_finds(defect.name, child);
}

double core_seconds() {
  rusage usage{};
  ::getrusage(RUSAGE_CHILDREN, &usage);
  return static_cast<double>(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) +
         static_cast<double>(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) / 1e6;
}

bool find(const Defect& defect) {
  const double before = core_seconds();
  std::uint64_t seed = 1;
  while (seed <= kSeedsMax && !fails(defect, seed)) ++seed;
  const double took = core_seconds() - before;
  if (seed > kSeedsMax) {
    std::printf("%-33s missed in %.1f s\n", defect.name, took);
    return false;
  }
  if (fails({"without any defect", seed, defect.workload}, seed)) return false;
  std::printf("%-33s found at seed %llu in %.1f s\n", defect.name,
              static_cast<unsigned long long>(seed), took);
  return true;
}

}  // namespace

int main(int argc, char** argv) {
  bool find_anew = false;
  bool verbose = false;
  std::string_view only;
  for (int i = 1; i < argc; ++i) {
    if (argv[i] == std::string_view("--find")) {
      find_anew = true;
    } else if (argv[i] == std::string_view("--verbose")) {
      verbose = true;
    } else {
      only = argv[i];
    }
  }
  if (!only.empty() &&
      std::ranges::none_of(kDefects, [&](const Defect& each) { return only == each.name; })) {
    std::printf("No defect has the name %s.\n", std::string(only).c_str());
    return 2;
  }
  // Each core has a process, which tries an equal part of the defects.
  const auto parts = static_cast<std::size_t>(std::max(1L, ::sysconf(_SC_NPROCESSORS_ONLN)));
  for (std::size_t part = 0; part < parts; ++part) {
    const pid_t child = ::fork();
    if (child < 0) std::perror("fork");
    if (child != 0) continue;
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    std::string missed;
    for (std::size_t at = part; at < std::size(kDefects); at += parts) {
      const Defect& defect = kDefects[at];
      if (!only.empty() && only != defect.name) continue;
      const bool found = (!find_anew && fails(defect, defect.seed, verbose)) || find(defect);
      if (!found) missed += std::string(" ") + defect.name;
    }
    if (!missed.empty()) std::printf("These defects were missed:%s\n", missed.c_str());
    return missed.empty() ? 0 : 1;
  }
  std::size_t passed = 0;
  for (int status = 0; ::wait(&status) > 0;) passed += status == 0 ? 1 : 0;
  return passed == parts ? 0 : 1;
}
