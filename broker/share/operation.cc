#include "broker/share/operation.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "common/base/mutant.h"

namespace broker::share {
namespace {

using wire::ErrorCode;
using Phase = JointReading::Phase;
using Reading = Request::Reading;

// A request whose acquisition could not be stored starts over, so that a reset of the offsets or a
// short outage of the coordinator does not reach the client as an empty response.
constexpr std::uint32_t kAcquireAttemptsMax = 3;
constexpr std::chrono::milliseconds kHoldersWaitMin{1};

}  // namespace

void Operation::start(Setting setting, io::Executor::Work on_finished) {
  on_finished_ = std::move(on_finished);
  lock_duration_ = setting.lock_duration;
  rotation_ = setting.rotation;
  deadline_ = home_.now() + request_.wait_max;
  is_reading_ = request_.reading != Reading::kNone;
  timer_.on_fire([this] { advance(); });
  slots_.resize(request_.items.size());
  for (std::size_t i = 0; i < slots_.size(); ++i) {
    Slot& slot = slots_[i];
    slot.owner = this;
    slot.index = i;
    slot.share = std::move(setting.partitions[i]);
    if (slot.share == nullptr) continue;
    slot.must_acknowledge = !request_.items[i].acknowledgements.empty();
    if (slot.must_acknowledge) ++unacknowledged_count_;
    if (slot.must_acknowledge) slot.share->schedule();
    acknowledge(i);
    slot.share->on_request(request_);
  }
  if (request_.reading == Reading::kAcquire) {
    for (const Slot& slot : slots_) {
      if (slot.share != nullptr) slot.share->offer();
    }
  }
  advance();
}

bool Operation::is_abandoned() const {
  return whole_->is_cancelled() || (request_.holder != nullptr && request_.holder->has_ended);
}

// Every partition of a request has events, so only those that may end the wait get a pass over all.
void Operation::on_event(std::size_t index) {
  Slot& slot = slots_[index];
  const Item& item = request_.items[index];
  if (!is_reading_ || !item.is_read || is_abandoned() || slot.must_acknowledge || look_at(index))
    return advance();
  if (request_.reading != Reading::kDescribe && slot.share->may_offer()) {
    if (request_.bytes_min > 1) return advance();
    is_reading_ = !take_records(index);
    if (!is_reading_ || item.read_error.code != ErrorCode::kNone) return advance();
  }
  if (!slot.has_looked && note_look(slot) && --busy_count_ == 0) advance();
}

Terms Operation::terms_at(const SharePartition& share) const {
  return {.now = share.now(),
          .lock = lock_duration_,
          .delay_ms = request_.delay_ms,
          .reason = request_.reason};
}

void Operation::advance() {
  if (on_finished_ == nullptr) return;
  const auto self = shared_from_this();
  for (std::size_t i = 0; i < slots_.size() && unacknowledged_count_ > 0; ++i) acknowledge(i);
  if (has_acquired_ && write_count_ == 0 && !drop_void_records()) {
    has_acquired_ = false;
    const bool may_read =
        whole_->with_reading([&](JointReading& joint) { return joint.give_back(part_); });
    is_reading_ = may_read && !is_settled_ && attempts_ < kAcquireAttemptsMax;
  }
  if (is_reading_ && (is_abandoned() || read())) is_reading_ = false;
  update_waits();
  if (is_reading_ || unacknowledged_count_ > 0 || write_count_ > 0) return;
  if (!std::exchange(is_settled_, true)) whole_->settle(part_);
  if (!has_acquired_ || whole_->is_settled()) finish();
}

void Operation::acknowledge(std::size_t index) {
  Slot& slot = slots_[index];
  if (!slot.must_acknowledge) return;
  StoredWindow& state = slot.share->state();
  if (!state.is_loaded() && state.is_busy()) return;
  slot.must_acknowledge = false;
  --unacknowledged_count_;
  Item& item = request_.items[index];
  if (state.window() == nullptr) {
    item.acknowledge_error = state.is_loaded()
                                 ? wire::Error{ErrorCode::kInvalidRecordState,
                                               "The group has acquired nothing in this partition."}
                                 : state.problem();
    return;
  }
  item.acknowledge_error =
      state.window()->acknowledge(*request_.holder, item.acknowledgements, terms_at(*slot.share));
  slot.share->schedule();
  // A repeated acknowledgement changes nothing, but the first one may not be stored yet.
  if (item.acknowledge_error.code == ErrorCode::kNone && state.has_unstored_changes() &&
      !MUTANT("share-acknowledges-before-write")) {
    await_write(index, true);
  }
}

void Operation::await_write(std::size_t index, bool is_acknowledgement) {
  ++write_count_;
  slots_[index].share->state().await_write(
      scope_.guard([this, index, is_acknowledgement](const wire::Error& error) {
        if (is_acknowledgement) {
          request_.items[index].acknowledge_error = error;
        } else if (error.code != ErrorCode::kNone) {
          withdraw(index);
        }
        if (--write_count_ == 0) advance();
      }));
}

bool Operation::read() {
  const Phase phase = whole_->with_reading([](JointReading& joint) { return joint.phase(); });
  bool must_end = phase == Phase::kOver;
  for (std::size_t i = 0; i < slots_.size(); ++i) must_end = look_at(i) || must_end;
  bool is_due = must_end || phase == Phase::kDue || home_.now() >= deadline_;
  if (request_.reading != Reading::kDescribe &&
      (is_due || request_.bytes_min <= 1 || has_enough_bytes()) && take_records())
    return true;
  if (must_end) {
    whole_->reach(part_, Phase::kOver);
    return true;
  }
  bool reads_any = false;
  busy_count_ = 0;
  for (Slot& slot : slots_) {
    const Item& item = request_.items[slot.index];
    if (slot.share == nullptr || !item.is_read) continue;
    reads_any = true;
    is_due = is_due || item.read_error.code != ErrorCode::kNone;
    if (!note_look(slot)) ++busy_count_;
  }
  if (is_due && reads_any) whole_->reach(part_, Phase::kDue);
  return busy_count_ == 0 && (is_due || !reads_any);
}

// Returns whether the client has to act on an error, instead of waiting for it to pass.
bool Operation::look_at(std::size_t index) {
  SharePartition* share = slots_[index].share.get();
  if (share == nullptr || !request_.items[index].is_read || request_.reading == Reading::kDescribe)
    return false;
  StoredWindow& state = share->state();
  if (state.is_loaded() && state.window() == nullptr && state.want_start()) share->schedule();
  return state.is_closed() ||
         (state.problem().code == kNotInitialized && request_.holder->session == 0);
}

bool Operation::note_look(Slot& slot) const {
  slot.has_looked =
      slot.has_looked || !(request_.reading == Reading::kDescribe ? slot.share->state().is_busy()
                                                                  : slot.share->is_busy());
  return slot.has_looked;
}

std::optional<LogSource::Found> Operation::find(std::size_t index, const Allowance& allowance) {
  Item& item = request_.items[index];
  SharePartition* share = slots_[index].share.get();
  if (share == nullptr || !item.is_read || !share->may_offer()) return std::nullopt;
  auto found = share->find(allowance);
  if (!found) item.read_error = std::move(found.error());
  if (!found || found->records.empty()) return std::nullopt;
  return std::move(*found);
}

// Waiting is also pointless once the request or a window has no room for more records.
bool Operation::has_enough_bytes() {
  const Allowance whole = whole_->with_reading([](JointReading& joint) { return joint.whole(); });
  const auto is_enough = [&](const JointReading::Amount& amount) {
    return amount.bytes >= request_.bytes_min || amount.records >= whole.records;
  };
  Allowance left = whole;
  JointReading::Amount own;
  for (std::size_t i = 0; i < slots_.size(); ++i) {
    const auto found = find(i, left);
    if (!found) continue;
    own.bytes += static_cast<std::int64_t>(found->batches.length);
    own.records += found->record_count;
    left.records -= found->record_count;
    if (is_enough(own) || found->is_cut) return true;
  }
  return is_enough(
      whole_->with_reading([&](JointReading& joint) { return joint.report(part_, own); }));
}

// The lock is not held while the log is read, so another part may take the room meanwhile.
std::optional<LogSource::Found> Operation::reserve(std::size_t index) {
  if (slots_[index].share == nullptr || !slots_[index].share->may_offer()) return std::nullopt;
  while (true) {
    const Allowance left = whole_->with_reading([](JointReading& joint) { return joint.left(); });
    if (left.records == 0) return std::nullopt;
    auto found = find(index, left);
    if (!found || request_.reading == Reading::kAwait) return found;
    const JointReading::Amount amount{found->record_count,
                                      static_cast<std::int64_t>(found->batches.length)};
    const auto take = [&](JointReading& joint) {
      return joint.take(part_, left, amount, found->is_isolated);
    };
    if (whole_->with_reading(take)) return found;
  }
}

bool Operation::take_records(std::optional<std::size_t> first) {
  bool has_any = false;
  for (std::size_t step = 0; step < slots_.size(); ++step) {
    const std::size_t index = (first.value_or(rotation_) + step) % slots_.size();
    auto found = reserve(index);
    if (!found && index == first) break;
    if (!found) continue;
    has_any = true;
    Item& item = request_.items[index];
    item.is_available = true;
    if (request_.reading == Reading::kAwait) continue;
    Slot& slot = slots_[index];
    slot.share->state().window()->acquire(request_.holder, found->records, terms_at(*slot.share));
    slot.share->schedule();
    slot.generation = slot.share->state().generation();
    if (request_.holder->session == 0) item.excerpt = slot.share->excerpt(*found);
    if (item.excerpt.empty()) item.batches = found->batches;
    item.records = std::move(found->records);
    if (!MUTANT("share-delivers-before-write")) await_write(index, false);
    if (!std::exchange(has_acquired_, true)) ++attempts_;
  }
  if (has_any) whole_->reach(part_, Phase::kOver);
  return has_any;
}

void Operation::update_waits() {
  // A request that only acknowledges may name a partition several times, and waits at one of them.
  bool awaits_load = false;
  for (std::size_t i = 0; i < slots_.size(); ++i) {
    Slot& slot = slots_[i];
    if (slot.share == nullptr) continue;
    const bool waits = (is_reading_ && request_.items[i].is_read) ||
                       (slot.must_acknowledge && !std::exchange(awaits_load, true));
    if (waits == slot.place.has_value()) continue;
    if (waits) {
      slot.place = slot.share->add_waiter(slot);
      slot.share->schedule();
    } else {
      slot.share->remove_waiter(*std::exchange(slot.place, std::nullopt));
    }
  }
  if (!is_reading_ || home_.now() >= deadline_) return timer_.cancel();
  if (timer_.is_set()) return;
  shorten_wait_of_holder();
  home_.timers().set(timer_, deadline_);
}

// A client that fetches ahead cannot acknowledge while its fetch waits, and a full window waits for
// its acknowledgements. The wait grows with the age of its records, so that a slow one asks rarely.
void Operation::shorten_wait_of_holder() {
  if (request_.reading != Reading::kAcquire || request_.holder->session == 0) return;
  const base::Instant now = home_.now();
  for (const Slot& slot : slots_) {
    const Window* window = slot.share == nullptr ? nullptr : slot.share->state().window();
    if (window == nullptr || !window->is_full()) continue;
    const auto lock_end = window->last_lock_end(*request_.holder);
    if (!lock_end) continue;
    const base::Duration age = lock_duration_ - (*lock_end - now);
    deadline_ = std::min(deadline_, now + std::max<base::Duration>(age / 2, kHoldersWaitMin));
  }
}

bool Operation::drop_void_records() {
  bool has_any = false;
  for (std::size_t i = 0; i < slots_.size(); ++i) {
    if (request_.items[i].records.empty()) continue;
    if (is_abandoned() || slots_[i].generation != slots_[i].share->state().generation()) {
      withdraw(i);
    } else {
      has_any = true;
    }
  }
  return has_any;
}

void Operation::withdraw(std::size_t index) {
  Item& item = request_.items[index];
  Slot& slot = slots_[index];
  if (slot.generation == slot.share->state().generation()) {
    slot.share->state().window()->withdraw(*request_.holder, item.records);
    slot.share->schedule();
  }
  item.records.clear();
  item.batches = {};
  item.excerpt.clear();
  item.is_available = slot.has_looked = false;
}

void Operation::finish() {
  drop_void_records();
  for (std::size_t i = 0; i < slots_.size(); ++i) {
    Item& item = request_.items[i];
    SharePartition* share = slots_[i].share.get();
    if (share == nullptr || !item.is_read || request_.reading == Reading::kNone) continue;
    StoredWindow& state = share->state();
    if (request_.reading == Reading::kAcquire && !is_abandoned())
      item.skipped_count = state.take_skipped_count();
    if (!item.records.empty()) {
      state.window()->deliver(*request_.holder, item.records, terms_at(*share));
      share->partition()->traffic.note_fetched(item.records_size());
      share->schedule();
    } else if (request_.reading == Reading::kDescribe && state.is_loaded()) {
      item.description = std::make_shared<Description>(share->describe(request_.omits_ranges));
      item.read_error = share->download_problem();
    } else if (item.read_error.code == ErrorCode::kNone) {
      item.read_error = state.problem();
      // To Kafka's clients, an outage of the bucket shows as latency, as in Fetch.
      if (item.read_error.code == ErrorCode::kNone && request_.reading == Reading::kAcquire &&
          request_.holder->session == 0)
        item.read_error = share->download_problem();
    }
  }
  slots_.clear();
  std::exchange(on_finished_, nullptr)();
  whole_->finish(
      part_, {.items = std::move(request_.items),
              .lock_duration_ms = static_cast<std::int32_t>(
                  std::chrono::duration_cast<std::chrono::milliseconds>(lock_duration_).count())});
}

}  // namespace broker::share
