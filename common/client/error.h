// Why an operation of the Kafka client failed, and whether another attempt may succeed.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "common/wire/error_code.h"

namespace client {

// control::QuorumClient's error begins with these words when the controllers have no leader.
// Brokers pass it on as the message of a timeout.
inline constexpr std::string_view kNoControllerLeads = "no controller leads";

struct Error {
  enum class Kind : std::uint8_t {
    kOther,
    kRefused,       // The broker answered with `code`.
    kNoController,  // The same, and the reason is that the controllers have no leader.
    kNetwork,       // The connection could not be opened, or it broke.
    kTimedOut,      // The broker had answered before, but did not answer this request in time.
    // A broker does not say why it closes a connection. The moment suggests one of these reasons.
    kMayNeedTls,
    kMayNotUseTls,
    kMayNeedAuthentication,
    kTlsAlert,           // The broker refused the handshake; it may want a client certificate.
    kTlsUntrusted,       // The broker's certificate is not trusted.
    kTlsWrongHost,       // The broker's certificate is for another host.
    kAuthentication,     // SASL failed.
    kProtocol,           // The peer does not follow the Kafka protocol.
    kUnsupported,        // The broker and the caller have no version of the API in common.
    kNoBrokerReachable,  // None of the bootstrap servers has ever answered.
    kUnknownBroker,      // The metadata does not list the broker.
    kUnknownPartition,   // The topic does not have the partition that a record names.
    kCorruptBatch,       // A fetched batch is damaged.
    kBatchTooLarge,      // A fetched batch exceeds kDecompressedBytesMax.
    kCancelled,          // The owner ended the operation.
  };

  std::string what;  // It can contain any bytes that a peer sent, so escape it for display.
  // What to do about it. The client fills this only with advice that suits every program; a program
  // derives its own from `kind` and `code`.
  std::string hint;
  bool retriable = true;
  wire::ErrorCode code = wire::ErrorCode::kNone;  // It is kNone unless a broker answered with it.
  Kind kind = Kind::kOther;
  int system_code = 0;  // The errno value of a failure to connect.
};

template <class T>
using Try = std::expected<T, Error>;

// Describes a broker's error code, as in "topic orders: Topic 'orders' already exists
// (TOPIC_ALREADY_EXISTS)". `message` is the broker's own text, if it sent one. An unknown topic is
// not retriable, although Kafka calls it so, because waiting does not create it.
Error refusal(std::string_view subject, wire::ErrorCode code,
              const std::optional<std::string>& message = std::nullopt);

Error cancelled();

// Returns "partition orders-3".
std::string partition_name(std::string_view topic, std::int32_t partition);

// Collects the errors of one attempt that involves several brokers or partitions. It keeps the
// first one that is not retriable, or else the first.
class FirstError {
 public:
  void add(Error error) {
    if (result_ || (result_.error().retriable && !error.retriable))
      result_ = std::unexpected(std::move(error));
  }
  const Try<void>& result() const { return result_; }

 private:
  Try<void> result_;
};

}  // namespace client
