#include "broker/replication/repairing_follower.h"

#include <algorithm>
#include <atomic>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/log/directories/log_directory.h"
#include "broker/log/recovery/known_damage.h"
#include "broker/replication/batch_restore.h"
#include "broker/replication/damaged_copy.h"
#include "broker/replication/replica_read.h"
#include "broker/replication/skip_remote.h"
#include "common/base/mutant.h"
#include "common/record/batch_view.h"

namespace broker {
namespace {

// Asks the other replicas for one batch, on the home executor. The follower reads `intact` or
// `evidence` once `state` says so.
struct BatchSearch : std::enable_shared_from_this<BatchSearch> {
  enum class State : std::uint8_t { kAsking, kFound, kNobodyHasIt, kUnknown };

  BatchSearch(Node& of, std::shared_ptr<Partition> in, const record::BatchView& batch)
      : node(of),
        partition(std::move(in)),
        offset(batch.base_offset()),
        next_offset(batch.next_offset()),
        leader_epoch(batch.leader_epoch()),
        damaged(batch.bytes().begin(), batch.bytes().end()) {}

  void ask_next() {
    if (brokers.empty() && is_undecided) return state.store(State::kUnknown);
    if (brokers.empty()) return ask_leader(offset);
    read_replica(node, brokers.back(), *partition, offset,
                 [self = shared_from_this()](const ReplicaRead& read) { self->take(read); });
  }

  // Asks for the aborted transactions at the batch, and then for those behind it.
  void ask_leader(base::Offset from) {
    read_replica_committed(node, partition->follower.follow_state().leader, *partition, from,
                           [self = shared_from_this(), from](const ReplicaRead& read) {
                             self->take_aborted(from, read);
                           });
  }

  void take_aborted(base::Offset from, const ReplicaRead& read) {
    if (read.kind == ReplicaRead::Kind::kNoAnswer) return state.store(State::kUnknown);
    const bool has_records = read.kind == ReplicaRead::Kind::kRecords;
    if (from == offset) {
      if (has_records) evidence.at = read.aborted;
      if (has_records && next_offset > offset) return ask_leader(next_offset);
    } else if (has_records ||
               (read.kind == ReplicaRead::Kind::kAtEnd && read.high_watermark == from)) {
      evidence.behind = read.aborted;
    }
    evidence.next_producer_id = node.image()->next_producer_id();
    note_damage();
  }

  void note_damage() {
    node.reactors.front()->executor.blocking(
        [self = shared_from_this()] {
          const std::string path = known_damage_path(
              self->partition->directory()->partition_path(self->partition->name()),
              *record::BatchView::parse(self->damaged));
          const bool noted = self->node.disk.replace_file(path, "").has_value();
          self->state.store(noted ? State::kNobodyHasIt : State::kUnknown);
        },
        [] {});
  }

  void take(const ReplicaRead& read) {
    const auto batch = record::BatchView::parse(read.records);
    if (batch && batch->crc_ok() && batch->base_offset() == offset &&
        batch->leader_epoch() == leader_epoch && batch->total_size() == damaged.size()) {
      intact.assign(batch->bytes().begin(), batch->bytes().end());
      return state.store(State::kFound);
    }
    // A replica that is in sync has the batch, and answers soon or leaves the in-sync set.
    const auto image = node.image();
    const meta::Partition* now = state_of(*partition, *image);
    const bool may_answer_later = read.kind != ReplicaRead::Kind::kRecords && !read.cannot_read;
    if (may_answer_later && now != nullptr && std::ranges::count(now->isr, brokers.back()) > 0) {
      is_undecided = true;
    }
    brokers.pop_back();
    ask_next();
  }

  Node& node;
  const std::shared_ptr<Partition> partition;
  const base::Offset offset;
  const base::Offset next_offset;
  const base::LeaderEpoch leader_epoch;
  const base::Bytes damaged;
  std::vector<base::BrokerId> brokers;  // these remain to be asked
  bool is_undecided = false;            // a replica that did not answer may have the batch
  base::Bytes intact;
  TxnEvidence evidence;
  std::atomic<State> state{State::kAsking};
};

class RepairingFollower final : public Follower {
 public:
  RepairingFollower(Node& node, std::weak_ptr<ReplicaRepairer> repairer,
                    std::shared_ptr<Partition> partition)
      : node_(node),
        repairer_(std::move(repairer)),
        partition_(std::move(partition)),
        inner_(&partition_->follower) {}

  std::string name() const override { return inner_->name(); }
  FollowState follow_state() override { return inner_->follow_state(); }
  bool await_flushed(base::Offset end, io::Executor& home,
                     std::shared_ptr<PartitionListener> listener, std::uint64_t tag) override {
    return inner_->await_flushed(end, home, std::move(listener), tag);
  }
  void stop_waiting(const PartitionListener* listener) override { inner_->stop_waiting(listener); }
  void truncate(TruncationRequest request, io::Executor& home,
                std::move_only_function<void(Followed)> done) override {
    if (std::holds_alternative<SkipsRemote>(request.reason)) {
      return skip_remote_records(node_, partition_, std::move(request), home, std::move(done));
    }
    inner_->truncate(std::move(request), home, std::move(done));
  }

  Followed take_from_leader(const LeaderAnswer& answer) override {
    Followed followed = inner_->take_from_leader(answer);
    if (followed.kind == Followed::Kind::kAppended) search_ = nullptr;
    if (followed.kind != Followed::Kind::kFailed || MUTANT("follower-stalls-at-damage")) {
      return followed;
    }
    const base::Offset end = inner_->follow_state().end;
    if (const auto trimmed = trim_lost_batch(answer.records, end)) {
      LeaderAnswer rest = answer;
      rest.records = *trimmed;
      return copy_past_damage(rest, *record::BatchView::parse(*trimmed), std::move(followed));
    }
    record::BatchReader reader(answer.records);
    bool has_new_batches = false;
    while (const auto batch = reader.next()) {
      if (batch->base_offset() < end) continue;
      if (batch->crc_ok()) {
        has_new_batches = true;
        continue;
      }
      LeaderAnswer part = answer;
      const std::size_t position = reader.position() - batch->total_size();
      // What is stored for the damaged batch depends on the transactions before it.
      part.records =
          has_new_batches ? answer.records.first(position) : answer.records.subspan(position);
      if (has_new_batches) return inner_->take_from_leader(part);
      return copy_past_damage(part, *batch, std::move(followed));
    }
    if (!has_new_batches || !reader.error()) return followed;
    // The leader looks for the damage at the offset where this follower stalls.
    LeaderAnswer intact = answer;
    intact.records = answer.records.first(reader.position());
    return inner_->take_from_leader(intact);
  }

 private:
  // The answer's records begin with `batch`. Returns `failed` if it cannot be passed yet.
  Followed copy_past_damage(const LeaderAnswer& answer, const record::BatchView& batch,
                            Followed failed) {
    using State = BatchSearch::State;
    // Bytes that come twice were not damaged on their way.
    if (search_ == nullptr || base::as_text(search_->damaged) != base::as_text(batch.bytes()) ||
        search_->state == State::kUnknown) {
      search(batch);
      return failed;
    }
    if (search_->state == State::kAsking) return failed;
    const auto search = std::exchange(search_, nullptr);
    if (search->state == State::kFound) {
      return store(answer, search->intact, "so it was copied from another replica");
    }
    if (const auto restored = restore_batch(answer.records)) {
      return store(answer, *restored, "so the copy was corrected with the help of its checksum");
    }
    if (!has_credible_extent(answer, batch)) return failed;
    const auto copy = partition_->try_log(
        [&](Log& log) { return copy_of_damaged(batch, log.producers(), search->evidence); });
    if (copy && *copy) {
      return store(
          answer, **copy,
          record::BatchView::parse(**copy)->crc_ok()
              ? "a transaction marker, so it was rebuilt from the leader's transaction index"
              : "which no other replica has intact, so it was copied as it is");
    }
    if (copy) failed.why += " cannot be copied, because " + copy->error();
    return failed;
  }

  // The damage may be in the batch's length, or in the number of offsets that it spans. With too
  // many, the intact records behind it would be left out.
  static bool has_credible_extent(const LeaderAnswer& answer, const record::BatchView& batch) {
    if (batch.next_offset() > answer.high_watermark) return false;
    const base::BytesView rest = answer.records.subspan(batch.total_size());
    if (rest.size() <= record::Layout::kMagic) {
      return std::int64_t{batch.last_offset_delta()} + 1 == batch.count();
    }
    return leads_to_next_batch({.bytes = answer.records,
                                .min_offset = batch.base_offset(),
                                .segment_end = base::Offset(INT64_MAX)});
  }

  Followed store(LeaderAnswer answer, base::BytesView bytes, std::string_view how) {
    const auto batch = *record::BatchView::parse(bytes);
    const base::Offset offset = batch.base_offset();
    answer.records = bytes;
    if (!batch.crc_ok()) answer.damaged_at = offset;
    Followed followed = inner_->take_from_leader(answer);
    if (followed.kind != Followed::Kind::kAppended) return followed;
    node_.diag.error("replica", "the leader has a damaged batch, " + std::string(how),
                     {{"partition", name()}, {"offset", std::to_string(offset.value())}});
    if (!answer.damaged_at) return followed;
    node_.reactors.front()->executor.post([weak = repairer_, which = partition_->name(), offset] {
      if (const auto repairer = weak.lock()) repairer->check(which, offset, offset + 1);
    });
    return followed;
  }

  void search(const record::BatchView& batch) {
    search_ = std::make_shared<BatchSearch>(node_, partition_, batch);
    node_.reactors.front()->executor.post([repairer = repairer_, it = search_] {
      if (repairer.expired()) return;
      it->brokers = other_replicas(it->node, *it->partition);
      it->ask_next();
    });
  }

  Node& node_;
  const std::weak_ptr<ReplicaRepairer> repairer_;
  const std::shared_ptr<Partition> partition_;
  Follower* const inner_;
  std::shared_ptr<BatchSearch> search_;
};

}  // namespace

std::shared_ptr<Follower> make_repairing_follower(Node& node,
                                                  std::weak_ptr<ReplicaRepairer> repairer,
                                                  std::shared_ptr<Partition> partition) {
  return std::make_shared<RepairingFollower>(node, std::move(repairer), std::move(partition));
}

}  // namespace broker
