// Bounds the memory that all connections together hold: requests that are being received, requests
// that wait for their answers, and responses that the client has not read. There is one InFlight
// for each reactor, used by its thread only; they share one total.
//
// Above half of the limit, sessions delay requests that may need much. Above the limit, connections
// are closed. Nothing waits without a deadline for a client to give memory back, so there is no
// deadlock. Each reactor spares one connection, so the largest request passes whatever the limit.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <list>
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
  };

  // An account has the bytes that are counted for one holder.
  class Account {
   public:
    Account(InFlight& in_flight, Holder& holder) : in_flight_(in_flight), holder_(holder) {}
    Account(const Account&) = delete;
    Account& operator=(const Account&) = delete;
    ~Account() { set(0); }

    // An increase may evict holders of this reactor, this one included.
    void set(std::size_t bytes) {
      if (in_steps(bytes) != bytes_) in_flight_.change(*this, in_steps(bytes));
    }

   private:
    friend class InFlight;
    InFlight& in_flight_;
    Holder& holder_;
    std::size_t bytes_ = 0;
    // The memory of an evicted holder stays counted until its connection is gone.
    bool is_evicted_ = false;
    base::Instant since_{};
    std::list<Account*>::iterator place_;  // It is valid while bytes_ > 0.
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

  InFlightTotal& total_;
  io::Executor& executor_;
  std::list<Account*> accounts_;   // An account is listed while it holds something.
  std::size_t bytes_ = 0;          // This is the sum of the listed accounts.
  std::size_t evicted_bytes_ = 0;  // This is the part that evicted accounts hold.
  base::Timer timer_;
};

}  // namespace broker::api
