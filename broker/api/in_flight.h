// Bounds the memory that all connections together hold: requests that are being received, requests
// that wait for their answers, and responses that the client has not read. There is one InFlight
// for each reactor, used by its thread only; they share one total.
//
// Above half of the limit, sessions delay requests that may need much, and long requests take turns
// to be received, so that TCP slows their senders down. Slow senders wait in a line of their own,
// so that they do not hold up fast ones. Above the limit, connections are closed. Nothing waits
// without a deadline for a client to give memory back, so there is no deadlock. Each reactor spares
// one connection, so the largest request passes whatever the limit.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <list>
#include <optional>
#include <string>

#include "broker/limits.h"
#include "common/base/timer_wheel.h"
#include "common/config/broker_config.h"
#include "common/io/executor.h"

namespace broker::api {

struct InFlightTotal {
  const std::size_t bytes_max;
  const std::size_t reactor_count;
  std::atomic<std::size_t> bytes{0};
};

// The value of moldau.inflight.max.bytes.
std::size_t in_flight_bytes_max(const config::BrokerConfig& config);

class InFlight {
  struct Line;
  enum class Trial : std::uint8_t { kDue, kRunning, kOver };

 public:
  // A holder is a connection.
  class Holder {
   public:
    virtual ~Holder() = default;
    virtual std::size_t held_bytes() = 0;
    // Connections of other brokers are closed last.
    virtual bool is_peer_broker() const = 0;
    // Closes the connection. The holder stays alive during the call.
    virtual void evict(const std::string& why) = 0;
    // The wait that Account::take_turn() began is over, and the holder now counts these bytes.
    virtual void on_turn(std::size_t bytes) = 0;
  };

  // An account has the bytes that are counted for one holder.
  class Account {
   public:
    Account(InFlight& in_flight, Holder& holder) : in_flight_(in_flight), holder_(holder) {}
    Account(const Account&) = delete;
    Account& operator=(const Account&) = delete;
    ~Account() {
      end_turn();
      set(0);
    }

    // An increase may evict holders of this reactor, this one included.
    void set(std::size_t bytes) {
      if (in_steps(bytes) != bytes_) in_flight_.change(*this, in_steps(bytes));
    }

    // The first bytes of a long request have arrived. The time from the first such call until
    // take_turn() tells whether the sender is slow.
    void begin_request() {
      if (!request_since_) request_since_ = in_flight_.executor_.now();
    }
    // Returns whether the holder may receive so many bytes of one request now. Otherwise it stops
    // reading until Holder::on_turn(). It asks again if the same request needs more.
    // Without room, a connection's first turn is only for `trial_bytes`, as turn_bytes() then says.
    bool take_turn(std::size_t bytes, std::size_t trial_bytes = SIZE_MAX) {
      trial_bytes_ = trial_bytes;
      return in_flight_.take_turn(*this, bytes);
    }
    std::size_t turn_bytes() const { return turn_bytes_; }
    // The request has arrived, or never will.
    void end_turn() {
      request_since_.reset();
      if (turn_bytes_ > 0) in_flight_.end_turn(*this);
    }
    bool awaits_turn() const { return place_in_line_.has_value(); }

   private:
    friend class InFlight;
    InFlight& in_flight_;
    Holder& holder_;
    std::size_t bytes_ = 0;
    // The memory of an evicted holder stays counted until its connection is gone.
    bool is_evicted_ = false;
    base::Instant since_{};
    std::list<Account*>::iterator place_;  // It is valid while bytes_ > 0.
    std::size_t turn_bytes_ = 0;           // The holder may receive this much, or waits to.
    std::size_t trial_bytes_ = 0;
    Trial trial_ = Trial::kDue;
    std::optional<base::Instant> request_since_;
    base::Instant waits_since_{};
    base::Instant turn_since_{};
    std::optional<base::Duration> last_turn_took_;
    Line* line_ = nullptr;  // It is valid while turn_bytes_ > 0.
    std::optional<std::list<Account*>::iterator> place_in_line_;
  };

  enum class Pressure : std::uint8_t { kLow, kHigh, kOverLimit };

  // The arguments must outlive this object, and this object must outlive its accounts.
  InFlight(InFlightTotal& total, io::Executor& executor);

  // Only the other holders count, because waiting would not free the account's own memory.
  Pressure pressure_on(const Account& account) const {
    const std::size_t bytes = total_.bytes.load(std::memory_order_relaxed) - account.bytes_;
    if (bytes <= total_.bytes_max / 2) return Pressure::kLow;
    return bytes <= total_.bytes_max ? Pressure::kHigh : Pressure::kOverLimit;
  }

 private:
  struct Line {
    const base::Duration turn_max;  // After this time, a turn no longer holds up the next one.
    std::list<Account*> waiting{};
    const Account* receiving = nullptr;  // It got the latest turn, and has not ended it.
  };

  static std::size_t in_steps(std::size_t bytes) {
    return bytes - bytes % limits::kInFlightStepBytes;
  }
  void change(Account& account, std::size_t bytes);
  void store(Account& account, std::size_t bytes);
  void recount();
  bool holds_too_much(std::size_t total_bytes_max) const;
  void enforce_limit();
  void evict(Account& account);
  void on_timer();
  bool take_turn(Account& account, std::size_t bytes);
  void end_turn(Account& account);
  bool has_waiting() const { return !fast_line_.waiting.empty() || !slow_line_.waiting.empty(); }
  bool is_slow(const Account& account) const;
  bool has_room(const Account& account) const;
  bool may_receive(const Account& account) const;
  void begin_turn(Account& account);
  void give_turns(Line& line);
  void on_turn_timer();

  InFlightTotal& total_;
  io::Executor& executor_;
  std::list<Account*> accounts_;   // An account is listed while it holds something.
  std::size_t bytes_ = 0;          // This is the sum of the listed accounts.
  std::size_t evicted_bytes_ = 0;  // This is the part that evicted accounts hold.
  base::Timer timer_;
  Line fast_line_;
  Line slow_line_;
  base::Timer turn_timer_;
};

}  // namespace broker::api
