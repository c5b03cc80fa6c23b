#include "broker/replication/gap_repairer.h"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <utility>
#include <vector>

#include "broker/hosting/hosting.h"
#include "broker/hosting/partition_table.h"
#include "broker/log/directories/log_directory.h"
#include "broker/membership/loss_reports.h"
#include "broker/partition/compaction.h"
#include "broker/replication/gap_fill.h"
#include "broker/replication/gap_producers.h"
#include "common/base/mutant.h"
#include "common/meta/tier/abort_message.h"

namespace broker {
namespace {

constexpr std::chrono::seconds kAskAgainAfter{1};

std::string broker_says(base::BrokerId broker, const std::string& why) {
  return "broker " + std::to_string(broker.value()) + ": " + why + "; ";
}

// A failed write or sync takes the log directory offline, as it does everywhere else.
void note_disk_failure(const Partition& partition, const io::IoError& error) {
  constexpr int kPassing[] = {EBADMSG, ECANCELED, ENOENT, EMFILE, ENFILE};
  if (!is_full_disk(error) && std::ranges::count(kPassing, error.code) == 0)
    partition.directory()->health().fail(error);
}

// A follower of an earlier release does not say what it lacks, but its fetches show where it ends.
bool ends_before(Partition& partition, base::BrokerId broker, const ReplicaRead& read,
                 const Gap& gap) {
  if (read.kind == ReplicaRead::Kind::kNoAnswer || read.next_offset >= base::Offset(0))
    return false;
  const auto followers = partition.isr.followers();
  const auto found = followers.find(broker);
  return found != followers.end() && found->second.offset && *found->second.offset <= gap.from;
}

}  // namespace

GapRepairer::GapRepairer(Node& node, ReplicaRepairer& replacer, RemoteEnd remote_end)
    : node_(node),
      home_(node.reactors.front()->executor),
      replacer_(replacer),
      remote_end_(std::move(remote_end)) {}

void GapRepairer::repair(const PartitionName& name) {
  if (MUTANT("repairer-forgets-lost-segments")) return;
  const bool is_running = !jobs_.empty();
  jobs_[name].due = home_.now();
  if (!is_running) scope_.spawn(run());
}

io::Task<void> GapRepairer::run() {
  while (!jobs_.empty()) {
    const auto job =
        std::ranges::min_element(jobs_, {}, [](const auto& each) { return each.second.due; });
    co_await io::pause_until(home_, std::min(job->second.due, home_.now() + kAskAgainAfter));
    if (job->second.due > home_.now()) continue;
    job->second.due = home_.now() + kAskAgainAfter;
    const auto partition = node_.partitions->find(job->first.topic, job->first.partition);
    std::optional<std::optional<Gap>> gap(std::in_place);
    if (partition) gap = partition->try_log([](const Log& log) { return log.next_gap(); });
    if (gap && !*gap) jobs_.erase(job);
    if (!gap || !*gap) continue;
    co_await repair_gaps(partition, job->second);
  }
}

// A gap that waits does not delay the later ones.
io::Task<void> GapRepairer::repair_gaps(std::shared_ptr<Partition> partition, Job& job) {
  bool has_failed = false;
  for (auto gap = next_gap_of(*partition); gap; gap = next_gap_of(*partition, gap->until)) {
    const Attempt tried = co_await attempt(partition, *gap);
    if (tried.kind == Attempt::Kind::kShortened) {
      job.logged.erase(gap->from);
      job.backoff.reset();
      job.due = home_.now();
      co_return;
    }
    has_failed = has_failed || tried.kind == Attempt::Kind::kFailed;
    if (tried.why.empty() || std::exchange(job.logged[gap->from], tried.why) == tried.why) continue;
    node_.diag.error("log", "a missing segment cannot be restored at present, so reads of it fail",
                     {{"partition", partition->name().to_string()},
                      {"offsets", gap->to_string()},
                      {"why", tried.why}});
  }
  if (has_failed) job.due = home_.now() + job.backoff.next();
}

io::Task<GapRepairer::Attempt> GapRepairer::attempt(std::shared_ptr<Partition> partition, Gap gap) {
  const Partition::Bounds bounds = partition->bounds();
  if (bounds.copied >= gap.until) {
    co_await io::wait_for<void>([&](auto done) { node_.hosting->run_retention(std::move(done)); });
    co_return Attempt{};
  }
  const auto known = co_await io::run_blocking(
      home_, [log = cleanable_logs({partition}).front(), gap, now = node_.clock.wall_ms()] {
        return find_producers_at(*log, gap, now);
      });
  // Only a leader reads from the bucket which transactions are open in the gap.
  const bool needs_bucket = bounds.copied > gap.from || (!known && gap.from == bounds.local_start);
  if (needs_bucket && !bounds.is_leader) replacer_.replace_for_gap(partition->name());
  if (!known && known.error().code == ECANCELED) co_return Attempt{};
  if (!known) co_return Attempt{.kind = Attempt::Kind::kFailed, .why = known.error().what};
  if (needs_bucket) co_return Attempt{};
  Attempt result{.why = why_others_may_have(*partition, gap)};
  Lacking lacking{.until = gap.until};
  for (const base::BrokerId broker : sources_of(*partition)) {
    ReplicaRead read = co_await read_from(broker, partition, gap.from);
    if (read.kind == ReplicaRead::Kind::kRecords) {
      const auto copied = co_await copy_from(broker, partition, gap, std::move(read));
      if (copied) co_return Attempt{.kind = Attempt::Kind::kShortened};
      if (copied.error().code == ECANCELED) co_return Attempt{};
      if (copied.error().code == EBADMSG) replacer_.replace_for_gap(partition->name());
      result.kind = Attempt::Kind::kFailed;
      result.why += broker_says(broker, copied.error().what);
    } else if (read.next_offset <= gap.from) {
      if (!ends_before(*partition, broker, read, gap)) result.why += broker_says(broker, read.why);
    } else if (bounds.is_leader) {
      lacking.until = std::min(lacking.until, read.next_offset);
      lacking.open_later.insert(lacking.open_later.end(), read.open.begin(), read.open.end());
    } else if (read.copied > gap.from) {
      // The leader has freed these records, and may not know yet how much more the bucket has.
      partition->try_log([&](Log& log) { return log.set_copied(read.copied), true; });
    }
  }
  if (!result.why.empty()) result.why.resize(result.why.size() - 2);
  const bool leads = bounds.is_leader && partition->bounds().leader_epoch == bounds.leader_epoch;
  if (!leads || !result.why.empty()) co_return result;
  co_return co_await give_up(partition, gap, std::move(lacking));
}

// Replicas in sync come first, because their logs were compacted most like this one.
std::vector<base::BrokerId> GapRepairer::sources_of(Partition& partition) const {
  const auto image = node_.image();
  const meta::Partition* state = state_of(partition, *image);
  const Partition::Bounds bounds = partition.bounds();
  if (state == nullptr || bounds.leader == meta::kNoBroker) return {};
  std::vector<base::BrokerId> sources =
      bounds.is_leader ? state->replicas : std::vector{bounds.leader};
  std::erase(sources, node_.broker_id);
  std::ranges::sort(sources, {}, [&](base::BrokerId id) {
    return std::pair(std::ranges::count(state->isr, id) == 0, id);
  });
  return sources;
}

std::string GapRepairer::why_others_may_have(Partition& partition, const Gap& gap) const {
  if (!partition.bounds().is_leader) return "";
  if (partition.is_mirror()) return "only `moldau link resync` copies it from the link's source; ";
  if (!partition.config()->remote_storage_enable || MUTANT("gap-forgets-the-bucket")) return "";
  const auto remote_end = remote_end_(partition);
  if (!remote_end) return "the partition's manifest is not loaded from the bucket; ";
  return *remote_end > gap.from ? "the leader has not confirmed the bucket's copy yet; " : "";
}

io::Task<ReplicaRead> GapRepairer::read_from(base::BrokerId broker,
                                             std::shared_ptr<Partition> partition,
                                             base::Offset from) {
  if (std::ranges::count(other_replicas(node_, *partition), broker) == 0) {
    co_return ReplicaRead{
        .next_offset = base::Offset(MUTANT("gap-forgets-absent-replicas") ? INT64_MAX : -1),
        .why = "its replica is offline"};
  }
  co_return co_await io::wait_for<ReplicaRead>(
      [&](auto done) { read_replica_for_gap(node_, broker, *partition, from, std::move(done)); });
}

io::Task<io::IoResult<void>> GapRepairer::copy_from(base::BrokerId broker,
                                                    std::shared_ptr<Partition> partition, Gap gap,
                                                    ReplicaRead read) {
  const auto fill =
      std::make_shared<GapFill>(cleanable_logs({partition}).front(), gap, node_.clock.wall_ms());
  while (read.kind == ReplicaRead::Kind::kRecords) {
    auto add = [fill, part = std::move(read)] { return fill->add(part); };
    if (!co_await io::run_blocking(home_, std::move(add))) break;
    read = co_await read_from(broker, partition, fill->end());
  }
  const auto done = co_await io::run_blocking(home_, [fill] { return fill->commit(); });
  if (!done) {
    note_disk_failure(*partition, done.error());
    co_return std::unexpected(done.error());
  }
  const Gap copied{gap.from, fill->end()};
  node_.diag.info("log", "the records of a missing segment were copied from another replica",
                  {{"partition", partition->name().to_string()},
                   {"offsets", copied.to_string()},
                   {"broker", std::to_string(broker.value())}});
  co_return done;
}

bool GapRepairer::record_loss(const Partition& partition, meta::LossKind kind, Gap offsets,
                              std::string message) {
  return node_.loss_reports->record({.kind = kind,
                                     .topic = partition.topic(),
                                     .topic_id = partition.topic_id(),
                                     .partition = partition.index(),
                                     .start = offsets.from,
                                     .end = offsets.until,
                                     .message = std::move(message)});
}

// Lost records at the log's start are deleted, which consumers notice as they do after retention.
io::Task<GapRepairer::Attempt> GapRepairer::give_up(std::shared_ptr<Partition> partition, Gap gap,
                                                    Lacking lacking) {
  using enum meta::LossKind;
  const std::string missing = "The file of a segment is missing and no replica has its records";
  const std::string skipped =
      missing +
      ", so consumers skip them. Transactions that were open before them may count as aborted.";
  const auto failed = [&](const io::IoError& error) {
    note_disk_failure(*partition, error);
    return error.code == ECANCELED ? Attempt{}
                                   : Attempt{.kind = Attempt::Kind::kFailed, .why = error.what};
  };
  const Partition::Bounds bounds = partition->bounds();
  Gap lost{gap.from, lacking.until};
  std::string producers;
  if (gap.from == bounds.start && lost.until <= bounds.visible) {
    if (!record_loss(*partition, kSkipped, lost,
                     skipped + " If a link has copied them, acknowledging deletes that copy."))
      co_return Attempt{};
    co_await io::wait_for<void>(
        [&](auto done) { node_.hosting->move_starts({{partition, lost.until}}, std::move(done)); });
    if (partition->bounds().start < lost.until) co_return Attempt{};
  } else {
    const auto fill =
        std::make_shared<GapFill>(cleanable_logs({partition}).front(), gap, node_.clock.wall_ms());
    const auto aborted = co_await io::run_blocking(
        home_, [fill, lacking] { return fill->find_undecided(lacking.until, lacking.open_later); });
    if (!aborted && aborted.error().code == EBADMSG) {
      record_loss(*partition, kSkipped, lost,
                  missing + ". Consumers wait there, because " + aborted.error().what +
                      ". Restore the files from a backup of the leader.");
    }
    if (!aborted) co_return failed(aborted.error());
    bool is_recorded = record_loss(*partition, kSkipped, lost, skipped);
    if (!aborted->empty() && !MUTANT("gap-aborts-without-a-report")) {
      const Gap open{aborted->front().first_offset, gap.from};
      is_recorded = record_loss(*partition, kAborted, open, meta::kOutcomeIsUnknown) && is_recorded;
    }
    if (!is_recorded) co_return Attempt{};
    const auto done =
        co_await io::run_blocking(home_, [fill, lost, aborted, epoch = bounds.leader_epoch] {
          return fill->give_up(lost.until, *aborted, epoch);
        });
    if (!done) co_return failed(done.error());
    for (const AbortedStart& each : *aborted)
      producers += (producers.empty() ? "" : ",") + std::to_string(each.producer_id.value());
    lost.until = fill->end();
  }
  node_.diag.error("log", "no replica has a missing segment, so consumers continue behind it",
                   {{"partition", partition->name().to_string()},
                    {"offsets", lost.to_string()},
                    {"aborted_producers", producers.empty() ? "none" : producers}});
  co_return Attempt{.kind = Attempt::Kind::kShortened};
}

}  // namespace broker
