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
      turn_timer_([this] { give_turns(); }) {}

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
  const bool has_begun = std::exchange(account.turn_bytes_, bytes) > 0;
  if (receiving_ == &account || ((has_begun || line_.empty()) && may_receive(account))) {
    begin_turn(account);
    return true;
  }
  account.waits_since_ = executor_.now();
  account.place_in_line_ = line_.insert(has_begun ? line_.begin() : line_.end(), &account);
  if (!turn_timer_.is_set()) executor_.timers().set(turn_timer_, executor_.now() + kRecountEvery);
  return false;
}

void InFlight::end_turn(Account& account) {
  account.turn_bytes_ = 0;
  if (account.awaits_turn()) line_.erase(*std::exchange(account.place_in_line_, std::nullopt));
  if (receiving_ == &account) receiving_ = nullptr;
  if (!line_.empty()) executor_.timers().set(turn_timer_, executor_.now());
}

// Each reactor receives one request even without room, so the line moves whoever holds the memory.
bool InFlight::may_receive(const Account& account) const {
  const std::size_t others = total_.bytes.load(std::memory_order_relaxed) - account.bytes_;
  return others + account.turn_bytes_ <= total_.bytes_max / 2 || receiving_ == nullptr ||
         executor_.now() - receiving_since_ >= limits::kTurnMax;
}

void InFlight::begin_turn(Account& account) {
  receiving_ = &account;
  receiving_since_ = executor_.now();
}

void InFlight::give_turns() {
  const base::Instant now = executor_.now();
  while (!line_.empty()) {
    Account& next = *line_.front();
    if (!may_receive(next) && now - next.waits_since_ < limits::kTurnWaitMax)
      return executor_.timers().set(turn_timer_, now + kRecountEvery);
    line_.pop_front();
    next.place_in_line_.reset();
    begin_turn(next);
    next.holder_.on_turn(next.turn_bytes_);
  }
}

}  // namespace broker::api
