#include "broker/replication/replica_repairer.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "broker/hosting/hosting.h"
#include "broker/hosting/partition_table.h"
#include "broker/log/directories/log_directory.h"
#include "broker/partition/compaction.h"
#include "broker/replication/damage_repair.h"
#include "common/base/min_in_sync.h"
#include "common/base/mutant.h"
#include "common/record/batch_view.h"

namespace broker {
namespace {

constexpr std::uint64_t kRepairStepBytes = 4 << 20;

std::size_t min_in_sync_of(Partition& partition, const meta::Partition& state) {
  return base::min_in_sync(partition.config()->min_insync_replicas, state.replicas.size(),
                           state.adding.size());
}

// The bucket has the records below this offset, and other replicas may have freed them.
base::Offset first_unique_offset(Partition& partition) {
  const Partition::Bounds bounds = partition.bounds();
  return std::max(bounds.local_start, bounds.copied.value_or(bounds.start));
}

}  // namespace

// A run is one attempt at a job.
struct ReplicaRepairer::Run {
  std::shared_ptr<Partition> partition;
  std::map<base::Offset, base::Offset> ranges;  // these have not been scanned yet
  std::map<base::Offset, base::Offset> failed;
  std::pair<base::Offset, base::Offset> range;
  std::unique_ptr<DamageRepair> repair;
  io::IoResult<DamageRepair::Scan> scanned;
  io::IoResult<DamageRepair::Outcome> outcome;
  std::vector<base::BrokerId> brokers;  // these remain to be asked, the last one first
  ReplicaRead read;
  base::Offset verified{0};        // that broker's replica is intact below this offset
  std::string answers;             // what the brokers answered about the current damage
  std::optional<std::string> why;  // the first damage that stays
  bool has_gap = false;
  bool has_read_in_vain = false;
  bool differs = false;
  bool may_be_intact_elsewhere = false;  // This is about the current damage.
  bool has_verified_some = false;
  // A high watermark may be out of date, so the records behind it are compared up to this offset.
  std::optional<base::Offset> tail_end;
};

ReplicaRepairer::ReplicaRepairer(Node& node)
    : node_(node), home_(node.reactors.front()->executor), timer_([this] { begin(); }) {}

ReplicaRepairer::~ReplicaRepairer() = default;

void ReplicaRepairer::check(const PartitionName& name, base::Offset from, base::Offset until) {
  if (stopping_) return;
  Job& job = jobs_[name];
  const auto [range, is_new] = job.ranges.try_emplace(from, until);
  range->second = std::max(range->second, until);
  if (is_new && (run_ == nullptr || run_->partition->name() != name)) job.due = home_.now();
  arm();
}

void ReplicaRepairer::replace_for_gap(const PartitionName& name) {
  if (stopping_) return;
  jobs_[name].replaces_for_gap = true;
  arm();
}

void ReplicaRepairer::stop(std::move_only_function<void()> done) {
  stopping_ = true;
  timer_.cancel();
  if (is_blocking_) {
    on_stopped_ = std::move(done);
    return;
  }
  run_ = nullptr;
  done();
}

void ReplicaRepairer::arm() {
  if (run_ != nullptr || jobs_.empty()) return;
  const auto first =
      std::ranges::min_element(jobs_, {}, [](const auto& each) { return each.second.due; });
  home_.timers().set(timer_, std::max(home_.now(), first->second.due));
}

void ReplicaRepairer::begin() {
  const auto job =
      std::ranges::min_element(jobs_, {}, [](const auto& each) { return each.second.due; });
  auto partition = node_.partitions->find(job->first.topic, job->first.partition);
  if (partition == nullptr) {
    jobs_.erase(job);
    return arm();
  }
  run_ = std::make_shared<Run>();
  run_->partition = std::move(partition);
  run_->ranges = std::exchange(job->second.ranges, {});
  scan();
}

void ReplicaRepairer::blocking(std::move_only_function<void(Run&)> work, Step then) {
  is_blocking_ = true;
  home_.blocking([run = run_, work = std::move(work)]() mutable { work(*run); },
                 [weak = weak_from_this(), then] {
                   const auto self = weak.lock();
                   if (self == nullptr) return;
                   self->is_blocking_ = false;
                   if (self->stopping_) return self->stop(std::move(self->on_stopped_));
                   (self.get()->*then)();
                 });
}

void ReplicaRepairer::read(base::BrokerId broker, base::Offset from, Step then) {
  (run_->tail_end ? read_replica_for_gap : read_replica)(
      node_, broker, *run_->partition, from, [weak = weak_from_this(), then](ReplicaRead answer) {
        const auto self = weak.lock();
        if (self == nullptr || self->stopping_) return;
        self->run_->read = std::move(answer);
        (self.get()->*then)();
      });
}

// ---- repair in place

void ReplicaRepairer::scan() {
  Run& run = *run_;
  if (run.repair == nullptr) {
    if (run.ranges.empty()) return replace_if_needed();
    run.range = *run.ranges.begin();
    run.ranges.erase(run.ranges.begin());
    run.repair = std::make_unique<DamageRepair>(cleanable_logs({run.partition}).front(),
                                                run.range.first, run.range.second);
  }
  blocking([](Run& it) { it.scanned = it.repair->scan(kRepairStepBytes); },
           &ReplicaRepairer::on_scanned);
}

void ReplicaRepairer::on_scanned() {
  Run& run = *run_;
  if (!run.scanned) {
    run.failed.insert(run.range);
    if (!run.why) run.why = run.scanned.error().what;
  }
  if (!run.scanned || *run.scanned == DamageRepair::Scan::kDone) run.repair = nullptr;
  if (!run.scanned || *run.scanned != DamageRepair::Scan::kDamaged) return scan();
  run.brokers = other_replicas(node_, *run.partition);
  run.answers = run.brokers.empty() ? "; no other replica is online" : "";
  const auto image = node_.image();
  const meta::Partition* state = state_of(*run.partition, *image);
  run.may_be_intact_elsewhere = state == nullptr || run.brokers.size() + 1 < state->replicas.size();
  ask_next();
}

void ReplicaRepairer::ask_next() {
  Run& run = *run_;
  if (!run.brokers.empty()) {
    run.repair->begin_offer();
    return read(run.brokers.back(), run.repair->wanted(), &ReplicaRepairer::on_offer);
  }
  // Only followers and uploads depend on a way past the damage. An upload lets the other replicas
  // free their segments, so it waits until none of them can have the batch intact.
  const bool uploads = run.partition->config()->remote_storage_enable &&
                       run.partition->bounds().is_leader && !run.may_be_intact_elsewhere;
  const bool may_reframe = uploads || !run.partition->isr.followers().empty();
  blocking(
      [may_reframe, uploads](Run& it) {
        it.outcome = it.repair->restore(may_reframe);
        if (!uploads || it.outcome != DamageRepair::Outcome::kDamagedToo) return;
        if (const auto noted = it.repair->note_as_lost(); !noted) {
          it.answers += "; it cannot be released for upload: " + noted.error().what;
        }
      },
      &ReplicaRepairer::on_restored);
}

void ReplicaRepairer::on_restored() {
  Run& run = *run_;
  if (!run.outcome) {
    run.partition->directory()->health().fail(run.outcome.error());
    return end();
  }
  const base::Diag::Details details{{"partition", run.partition->name().to_string()},
                                    {"damage", run.repair->why()}};
  if (*run.outcome == DamageRepair::Outcome::kRepaired) {
    node_.diag.info("log", "a damaged batch was repaired from its checksum or a lagging replica",
                    details);
  } else if (*run.outcome == DamageRepair::Outcome::kReframed) {
    node_.diag.warn("log",
                    "the header of a damaged batch was replaced, so that followers can copy the "
                    "records behind it",
                    details);
  }
  if (*run.outcome == DamageRepair::Outcome::kRepaired ||
      *run.outcome == DamageRepair::Outcome::kChanged) {
    return scan();
  }
  run.failed.insert(run.range);
  if (!run.why) run.why = run.repair->why() + run.answers;
  run.repair->skip();
  scan();
}

void ReplicaRepairer::skip_broker(base::BrokerId broker, const std::string& why) {
  run_->answers += "; broker " + std::to_string(broker.value()) + ": " + why;
  run_->brokers.pop_back();
  ask_next();
}

void ReplicaRepairer::on_offer() {
  if (run_->read.kind != ReplicaRead::Kind::kRecords) {
    const auto image = node_.image();
    const meta::Partition* state = state_of(*run_->partition, *image);
    const bool is_in_sync =
        state == nullptr || std::ranges::count(state->isr, run_->brokers.back()) > 0;
    if (run_->read.may_have_records(is_in_sync)) run_->may_be_intact_elsewhere = true;
    return skip_broker(run_->brokers.back(), run_->read.why);
  }
  blocking([](Run& it) { it.outcome = it.repair->offer(it.read.records); },
           &ReplicaRepairer::on_offer_applied);
}

void ReplicaRepairer::on_offer_applied() {
  Run& run = *run_;
  const base::BrokerId broker = run.brokers.back();
  if (!run.outcome) {
    run.partition->directory()->health().fail(run.outcome.error());
    return end();
  }
  switch (*run.outcome) {
    case DamageRepair::Outcome::kRepaired:
      node_.diag.info("log", "a damaged batch was repaired from another replica",
                      {{"partition", run.partition->name().to_string()},
                       {"broker", std::to_string(broker.value())},
                       {"damage", run.repair->why()}});
      return scan();
    case DamageRepair::Outcome::kChanged:
      return scan();
    case DamageRepair::Outcome::kNeedsMore:
      return read(broker, run.repair->wanted(), &ReplicaRepairer::on_offer);
    case DamageRepair::Outcome::kDamagedToo:
    case DamageRepair::Outcome::kReframed:
      return skip_broker(broker, "its copy is damaged too");
    case DamageRepair::Outcome::kDiffers:
      run.differs = run.may_be_intact_elsewhere = true;
      return skip_broker(broker, "its batches do not fit in place");
  }
}

// ---- repair by a new copy

// This runs after all repairs in place, and decides whether to copy the replica again.
void ReplicaRepairer::replace_if_needed() {
  Run& run = *run_;
  if (MUTANT("repairer-replaces-what-nobody-has") && !run.failed.empty()) {
    node_.hosting->replace_replica({run.partition->topic_id(), run.partition->index()}, 1);
  }
  run.has_gap = std::exchange(jobs_.at(run.partition->name()).replaces_for_gap, false) &&
                next_gap_of(*run.partition).has_value();
  run.has_gap || (!run.failed.empty() && run.differs) ? verify_sources() : end();
}

void ReplicaRepairer::verify_sources() {
  Run& run = *run_;
  run.brokers = sources_of_copy();
  if (run.brokers.empty()) return end();
  run.verified = first_unique_offset(*run.partition);
  verify_next();
}

// Returns each broker that may lead while this replica is copied. The result is empty if the
// partition needs this replica.
std::vector<base::BrokerId> ReplicaRepairer::sources_of_copy() const {
  const auto image = node_.image();
  const meta::Partition* state = state_of(*run_->partition, *image);
  if (state == nullptr || state->leader == meta::kNoBroker) return {};
  std::vector<base::BrokerId> others = state->isr;
  std::erase(others, node_.broker_id);
  const bool is_in_sync = others.size() < state->isr.size();
  if (is_in_sync && !run_->has_gap && others.size() < min_in_sync_of(*run_->partition, *state))
    return {};
  return state->leader == node_.broker_id ? others : std::vector{state->leader};
}

void ReplicaRepairer::verify_next() {
  Run& run = *run_;
  if (!run.brokers.empty()) {
    if (const auto gap = next_gap_of(*run.partition, run.verified);
        gap && gap->from <= run.verified)
      run.verified = gap->until;
    return read(run.brokers.back(), run.verified, &ReplicaRepairer::on_verified_part);
  }
  const auto image = node_.image();
  const meta::Partition* state = state_of(*run.partition, *image);
  if (state == nullptr || sources_of_copy().empty()) return end();
  node_.diag.warn("log",
                  "a damaged replica cannot be repaired in place, so it is set aside and copied "
                  "again from an intact replica",
                  {{"partition", run.partition->name().to_string()},
                   {"damage", run.why.value_or("a segment is missing")}});
  node_.hosting->replace_replica({run.partition->topic_id(), run.partition->index()},
                                 run.has_gap ? 1 : min_in_sync_of(*run.partition, *state));
  run.why.reset();  // the next attempt finds out whether the replica was replaced
  end();
}

void ReplicaRepairer::on_verified_part() {
  Run& run = *run_;
  const base::Offset before = run.verified;
  record::BatchReader reader(run.read.records);
  bool is_intact = true;
  const auto gap = next_gap_of(*run.partition, run.verified);
  while (const auto batch = reader.next()) {
    if (gap && run.verified >= gap->from && run.verified > before) break;
    // Only the log start offset may lie inside a batch.
    const bool rises = batch->base_offset() >= run.verified || !run.has_verified_some;
    is_intact = is_intact && batch->crc_ok() && rises && batch->next_offset() > run.verified &&
                (run.tail_end || batch->next_offset() <= run.read.high_watermark);
    run.has_verified_some = true;
    run.verified = batch->next_offset();
  }
  run.verified = std::max(run.verified, run.read.log_start);
  const bool has_answered =
      run.read.kind == ReplicaRead::Kind::kRecords || run.read.kind == ReplicaRead::Kind::kAtEnd;
  // An empty answer may also stand for a gap, or for records that the bucket has yet to deliver.
  const bool has_no_more =
      run.read.kind == ReplicaRead::Kind::kAtEnd &&
      (run.read.next_offset == base::Offset(INT64_MAX) || run.read.next_offset < base::Offset(0));
  const bool is_at_end =
      has_answered && (run.tail_end ? has_no_more || run.verified >= *run.tail_end
                                    : run.verified >= run.read.high_watermark);
  if (!is_intact || (!is_at_end && run.verified == before)) {
    run.why = run.why.value_or("a segment is missing") + "; the replica of broker " +
              std::to_string(run.brokers.back().value()) + " cannot be read at offset " +
              std::to_string(before.value()) + " or soon after";
    run.has_read_in_vain = run.has_gap && run.failed.empty();
    return end();
  }
  const base::Offset own_end = run.partition->bounds().end;
  if (is_at_end && !run.tail_end && run.verified < own_end) {
    run.tail_end = own_end;
  } else if (is_at_end) {
    run.tail_end.reset();
    run.brokers.pop_back();
    run.has_verified_some = false;
    run.verified = first_unique_offset(*run.partition);
  }
  verify_next();
}

void ReplicaRepairer::end() {
  const auto run = std::exchange(run_, nullptr);
  const auto found = jobs_.find(run->partition->name());
  Job& job = found->second;
  if (run->why && !run->has_read_in_vain && *run->why != job.logged_error) {
    job.logged_error = *run->why;
    node_.diag.error("log",
                     "a damaged batch cannot be repaired at present; the replica stays in service, "
                     "and consumers fail on that batch",
                     {{"partition", found->first.to_string()}, {"error", *run->why}});
  }
  const bool has_new_range = std::ranges::any_of(
      job.ranges, [&](const auto& range) { return !run->failed.contains(range.first); });
  job.ranges.merge(run->failed);
  job.due = home_.now() + (has_new_range ? base::Duration{} : job.backoff.next());
  // The job of a gap keeps its backoff after the other replica was read in vain.
  if (job.ranges.empty() && !job.replaces_for_gap && !run->has_read_in_vain) jobs_.erase(found);
  arm();
}

}  // namespace broker
