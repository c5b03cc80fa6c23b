#include "broker/api/in_flight.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "common/config/number.h"

namespace broker::api {
namespace {

// A connection does not report that its queue has emptied, nor another reactor that it needs room.
constexpr std::chrono::milliseconds kRecountEvery{50};
// A fast sender needs no longer than this for the beginning of a request, or for the rest of it.
constexpr std::chrono::milliseconds kFastTurnMax{50};

}  // namespace

std::size_t in_flight_bytes_max(const config::BrokerConfig& config) {
  const auto given = config.given.find("moldau.inflight.max.bytes");
  if (given == config.given.end()) return limits::kInFlightBytesDefault;
  return static_cast<std::size_t>(config::number<std::int64_t>(given->second.value));
}

InFlight::InFlight(InFlightTotal& total, io::Executor& executor)
    : total_(total),
      executor_(executor),
      timer_([this] { on_timer(); }),
      fast_line_{.turn_max = kFastTurnMax},
      slow_line_{.turn_max = limits::kTurnMax},
      turn_timer_([this] { on_turn_timer(); }) {}

void InFlight::change(Account& account, std::size_t bytes) {
  const bool grows = bytes > account.bytes_;
  store(account, bytes);
  if (!grows) return;
  if (!timer_.is_set()) executor_.timers().set(timer_, executor_.now() + kRecountEvery);
  if (!holds_too_much(total_.bytes_max)) return;
  recount();
  enforce_limit();
}

void InFlight::store(Account& account, std::size_t bytes) {
  const std::size_t before = std::exchange(account.bytes_, bytes);
  if (before == bytes) return;
  if (before == 0) {
    account.since_ = executor_.now();
    account.place_ = accounts_.insert(accounts_.end(), &account);
  } else if (bytes == 0) {
    accounts_.erase(account.place_);
  }
  const std::size_t added = bytes - before;  // a decrease wraps around, and so do the sums
  bytes_ += added;
  if (account.is_evicted_) evicted_bytes_ += added;
  total_.bytes.fetch_add(added, std::memory_order_relaxed);
}

void InFlight::recount() {
  for (auto next = accounts_.begin(); next != accounts_.end();) {
    Account& account = **next++;
    if (!account.is_evicted_) store(account, in_steps(account.holder_.held_bytes()));
  }
}

// A reactor within its share leaves it to the others to make room.
bool InFlight::holds_too_much(std::size_t total_bytes_max) const {
  return total_.bytes.load(std::memory_order_relaxed) - evicted_bytes_ > total_bytes_max &&
         bytes_ - evicted_bytes_ > total_bytes_max / total_.reactor_count;
}

// Ranks by size times age: a client that reads its large response at once is never the first.
void InFlight::enforce_limit() {
  if (!holds_too_much(total_.bytes_max)) return;
  std::vector<Account*> ranked;
  for (Account* account : accounts_) {
    if (!account->is_evicted_) ranked.push_back(account);
  }
  const base::Instant now = executor_.now();
  std::ranges::sort(ranked, std::ranges::greater(), [now](const Account* account) {
    const std::chrono::duration<double, std::milli> age = now - account->since_;
    return std::pair(!account->holder_.is_peer_broker(),
                     static_cast<double>(account->bytes_) * (age.count() + 1));
  });
  // It goes well below the limit, so that the next request does not have to rank them again.
  const std::size_t target = total_.bytes_max / 4 * 3;
  for (std::size_t i = 0; i + 1 < ranked.size() && holds_too_much(target); ++i) evict(*ranked[i]);
}

void InFlight::evict(Account& account) {
  account.is_evicted_ = true;
  evicted_bytes_ += account.bytes_;
  const auto held_for = (executor_.now() - account.since_) / std::chrono::milliseconds(1);
  account.holder_.evict("the connection holds " + std::to_string(account.bytes_) +
                        " bytes of requests and unread responses after " +
                        std::to_string(held_for) + " ms, and all connections hold " +
                        std::to_string(total_.bytes.load(std::memory_order_relaxed)) +
                        " (moldau.inflight.max.bytes is " + std::to_string(total_.bytes_max) + ")");
}

void InFlight::on_timer() {
  recount();
  enforce_limit();
  const base::Instant now = executor_.now();
  for (Account* account : accounts_) {  // the oldest come first
    const std::size_t kept = total_.bytes.load(std::memory_order_relaxed) - evicted_bytes_;
    if (kept <= total_.bytes_max / 2 || now - account->since_ < limits::kInFlightHoldMax) break;
    if (!account->is_evicted_) evict(*account);
  }
  if (!accounts_.empty()) executor_.timers().set(timer_, now + kRecountEvery);
}

bool InFlight::take_turn(Account& account, std::size_t bytes) {
  if (bytes <= account.turn_bytes_ || account.awaits_turn()) return !account.awaits_turn();
  // A request that has begun goes first, because only its end frees the memory that it holds.
  bool has_begun = std::exchange(account.turn_bytes_, bytes) > 0;
  if (!has_begun) account.line_ = is_slow(account) ? &slow_line_ : &fast_line_;
  if (account.trial_ == Trial::kRunning && executor_.now() - account.turn_since_ > kFastTurnMax) {
    if (fast_line_.receiving == &account) fast_line_.receiving = nullptr;
    account.line_ = &slow_line_;
    has_begun = false;  // It holds little so far.
  }
  std::list<Account*>& waiting = account.line_->waiting;
  if (account.line_->receiving == &account ||
      ((has_begun || waiting.empty()) && may_receive(account))) {
    begin_turn(account);
    return true;
  }
  account.waits_since_ = executor_.now();
  account.place_in_line_ = waiting.insert(has_begun ? waiting.begin() : waiting.end(), &account);
  if (!turn_timer_.is_set()) executor_.timers().set(turn_timer_, executor_.now() + kRecountEvery);
  return false;
}

void InFlight::end_turn(Account& account) {
  Line& line = *account.line_;
  account.turn_bytes_ = 0;
  account.trial_ = Trial::kOver;
  account.last_turn_took_ = executor_.now() - account.turn_since_;
  if (account.awaits_turn())
    line.waiting.erase(*std::exchange(account.place_in_line_, std::nullopt));
  if (line.receiving == &account) line.receiving = nullptr;
  if (has_waiting()) executor_.timers().set(turn_timer_, executor_.now());
}

// The previous turn says more than the beginning of a request does, because that may have waited in
// the socket, or for a busy reactor.
bool InFlight::is_slow(const Account& account) const {
  if (const std::optional<base::Duration> took = account.last_turn_took_) {
    if (*took <= kFastTurnMax) return false;
    if (*took >= limits::kTurnMax) return true;
  }
  return account.request_since_ && executor_.now() - *account.request_since_ > kFastTurnMax;
}

bool InFlight::has_room(const Account& account) const {
  const std::size_t others = total_.bytes.load(std::memory_order_relaxed) - account.bytes_;
  return others + account.turn_bytes_ <= total_.bytes_max / 2;
}

// Each line receives one request even without room, so it moves whoever holds the memory.
bool InFlight::may_receive(const Account& account) const {
  const Line& line = *account.line_;
  return has_room(account) || line.receiving == nullptr ||
         executor_.now() - line.receiving->turn_since_ >= line.turn_max;
}

// A slow sender may begin with a burst. The fast line would let too many of those in at once, so a
// trial finds them while they hold little.
void InFlight::begin_turn(Account& account) {
  const bool is_tried =
      account.trial_ == Trial::kDue && account.line_ == &fast_line_ && !has_room(account);
  account.trial_ = is_tried ? Trial::kRunning : Trial::kOver;
  if (is_tried) account.turn_bytes_ = std::min(account.turn_bytes_, account.trial_bytes_);
  account.line_->receiving = &account;
  account.turn_since_ = executor_.now();
}

void InFlight::give_turns(Line& line) {
  while (!line.waiting.empty()) {
    Account& next = *line.waiting.front();
    if (!may_receive(next) && executor_.now() - next.waits_since_ < limits::kTurnWaitMax) return;
    line.waiting.pop_front();
    next.place_in_line_.reset();
    begin_turn(next);
    next.holder_.on_turn(next.turn_bytes_);
  }
}

void InFlight::on_turn_timer() {
  give_turns(fast_line_);
  give_turns(slow_line_);
  if (has_waiting() && !turn_timer_.is_set())
    executor_.timers().set(turn_timer_, executor_.now() + kRecountEvery);
}

}  // namespace broker::api
