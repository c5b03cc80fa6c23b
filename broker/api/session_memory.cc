// A session's part in the bound on requests and responses in flight (in_flight.h): what it counts,
// and which requests it delays while memory is short.
#include <algorithm>
#include <utility>

#include "broker/access/access_control.h"
#include "broker/api/session.h"
#include "broker/limits.h"
#include "common/wire/api_key.h"

namespace broker::api {
namespace {

constexpr std::chrono::milliseconds kRetryAdmissionEvery{20};
// These estimate the memory of a request that waits for its response, unless its handler reports
// it.
constexpr std::size_t kKeptPerByte = 4;
constexpr std::size_t kKeptPerEntry = 1 << 10;
// A long frame is counted with twice what has arrived, but at least with this.
constexpr std::size_t kFirstWantedBytes = 2 << 20;
// This much of a long frame is received without a turn, and shows how fast the client sends. Even
// with one more read it is too little to be counted, so a client that stalls in it holds up nobody.
constexpr std::size_t kBeginningBytes = limits::kInFlightStepBytes / 2;
// A trial (InFlight::Account::take_turn) is for twice what has arrived, but at least for this.
constexpr std::size_t kTrialBytesMin = 4 * limits::kInFlightStepBytes - 1;

// Returns whether the response may be long although the request is short.
bool describes_state(wire::ApiKey key) {
  using enum wire::ApiKey;
  constexpr wire::ApiKey kKeys[] = {kMetadata,
                                    kOffsetFetch,
                                    kDescribeGroups,
                                    kListGroups,
                                    kCreateTopics,
                                    kDescribeAcls,
                                    kDescribeConfigs,
                                    kDescribeLogDirs,
                                    kListPartitionReassignments,
                                    kDescribeClientQuotas,
                                    kDescribeUserScramCredentials,
                                    kDescribeProducers,
                                    kDescribeTransactions,
                                    kListTransactions,
                                    kConsumerGroupDescribe,
                                    kShareGroupDescribe,
                                    kDescribeShareGroupOffsets,
                                    kListConfigResources,
                                    kStreamsGroupDescribe,
                                    kDescribeTopicPartitions};
  return std::ranges::count(kKeys, key) > 0;
}

}  // namespace

// File slices take no memory, so the queue counts with no more than the bytes that were put in.
std::size_t Session::held_bytes() {
  if (unsent_bytes_ > 0) {
    unsent_bytes_ = std::min<std::uint64_t>(unsent_bytes_, connection_->queued_bytes());
  }
  return input_bytes_ + slot_bytes_ + unsent_bytes_;
}

bool Session::is_peer_broker() const {
  if (use_.replica) return true;
  return node_.access_control->is_open ? has_broker_name_ : caller_.is_broker(std::nullopt);
}

// An unsecured cluster knows its brokers only by their client IDs, such as "broker-2-fetcher". The
// header of the first request tells, even if the rest has not arrived.
void Session::note_client_id(base::BytesView input) {
  if (input.size() <= wire::kFrameSizeBytes) return;
  wire::Reader in(input.subspan(wire::kFrameSizeBytes));
  wire::RequestHeader header;
  if (wire::decode_request_header(in, header) == wire::HeaderResult::kMalformed) return;
  const std::string_view id = header.client_id.value_or("");
  has_broker_name_ = id.starts_with("broker-") &&
                     (id.ends_with("-fetcher") || id.ends_with("-txn") || id.ends_with("-lag"));
}

void Session::evict(const std::string& why) {
  // The queue is dropped first, because end() would wait for the client to read it.
  connection_->close();
  end("connection closed because requests and responses use too much memory", why);
}

void Session::count_memory() {
  if (!closed_) account_.set(held_bytes());
}

// Asking for a long frame in steps makes one that is only announced count for little.
void Session::count_input(std::size_t unconsumed_bytes) {
  wanted_ = std::min(wanted_, std::max(kFirstWantedBytes, 2 * unconsumed_bytes));
  const bool needs_turn = wanted_ > limits::kInFlightStepBytes && !closed_ &&
                          authentication_.is_authenticated() && !is_peer_broker();
  if (needs_turn && unconsumed_bytes < kBeginningBytes) {
    account_.begin_request();
    wanted_ = kBeginningBytes;
  } else if (needs_turn) {
    const bool is_in_turn = unconsumed_bytes < account_.turn_bytes() && !account_.awaits_turn();
    const std::size_t trial_bytes = std::max(kTrialBytesMin, 2 * unconsumed_bytes);
    const bool may_receive = is_in_turn || account_.take_turn(wanted_, trial_bytes);
    wanted_ = may_receive ? std::min(wanted_, account_.turn_bytes()) : 0;
  }
  input_bytes_ = std::max(wanted_, unconsumed_bytes);
  count_memory();
}

void Session::on_turn(std::size_t bytes) {
  input_bytes_ = bytes;
  count_memory();
  go_on();
}

void Session::count_request(std::uint64_t number, const wire::Reader& request) {
  Slot* slot = slot_at(number);
  if (slot == nullptr || slot->done || slot->bytes > 0) return;
  count_slot(*slot, kKeptPerByte * request.offset() + kKeptPerEntry * request.entry_count());
}

void Session::count_slot(Slot& slot, std::size_t bytes) {
  slot_bytes_ = slot_bytes_ - slot.bytes + bytes;
  slot.bytes = bytes;
}

void Session::hold(std::uint64_t number, std::size_t bytes, std::function<void()> on_close) {
  Slot* slot = slot_at(number);
  if (slot == nullptr) return;
  count_slot(*slot, bytes);
  if (on_close) on_close_ = std::move(on_close);
  if (!in_on_data_) count_memory();
}

// A complete Produce is never delayed, because handling it frees the memory that its frame takes.
bool Session::is_delayed(base::BytesView frame) {
  const InFlight::Pressure pressure = in_flight_.pressure_on(account_);
  const std::optional<base::Instant> since = std::exchange(delayed_since_, std::nullopt);
  if (pressure == InFlight::Pressure::kLow || frame.size() < 2 || is_peer_broker()) return false;
  const auto key = static_cast<wire::ApiKey>(base::load_be<std::int16_t>(frame.data()));
  const bool needs_much = frame.size() > limits::kUndelayedRequestBytesMax ||
                          describes_state(key) || held_bytes() >= limits::kInFlightStepBytes;
  if (!needs_much || !authentication_.is_authenticated()) return false;
  const base::Instant now = reactor_.executor.now();
  const bool is_overdue = since && now - *since >= limits::kInFlightDelayMax;
  if (is_overdue && pressure != InFlight::Pressure::kOverLimit) return false;
  if (!since) {
    node_.diag.warn("session",
                    "a request is delayed because requests and responses use much memory",
                    {{"peer", connection_->peer().to_string()},
                     {"why", "more than half of moldau.inflight.max.bytes is in use"}});
  }
  delayed_since_ = since.value_or(now);
  mute(kRetryAdmissionEvery);
  return true;
}

}  // namespace broker::api
