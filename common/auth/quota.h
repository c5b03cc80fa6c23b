// Kafka's quotas: whom one is set for, which one applies, and how long who exceeds it must wait.
#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/time.h"

namespace auth {

// The numbers stand in the metadata log.
enum class QuotaKind : std::uint8_t { kProduce, kFetch, kRequest, kMutation, kConnection };
inline constexpr std::array<std::string_view, 5> kQuotaKeys = {
    "producer_byte_rate", "consumer_byte_rate", "request_percentage", "controller_mutation_rate",
    "connection_creation_rate"};

// An empty name is the default entity.
struct QuotaEntity {
  std::optional<std::string> user;
  std::optional<std::string> client_id;
  std::optional<std::string> ip;
  friend auto operator<=>(const QuotaEntity&, const QuotaEntity&) = default;

  // "user alice, client-id <default>"
  std::string to_string() const;
};

struct EntityPart {
  std::string_view type;  // as the protocol calls it
  std::optional<std::string> QuotaEntity::* name;
};
inline constexpr EntityPart kEntityParts[] = {
    {"user", &QuotaEntity::user}, {"client-id", &QuotaEntity::client_id}, {"ip", &QuotaEntity::ip}};

struct QuotaKey {
  QuotaEntity entity;
  QuotaKind kind = QuotaKind::kProduce;
  friend auto operator<=>(const QuotaKey&, const QuotaKey&) = default;

  // `value`: nothing when it is removed.
  std::optional<std::string> why_invalid(std::optional<double> value) const;
};

// Whose quota a client has, the strongest first.
std::array<QuotaEntity, 8> entities_of(const std::string& user, const std::string& client_id);

struct QuotaWindow {
  std::int32_t samples = 11;
  std::int32_t seconds = 1;
};

// A rate over the last samples.
class SampledRate {
 public:
  explicit SampledRate(QuotaWindow window) : window_(window) {}
  // A negative amount takes one back.
  void add(double amount, base::Instant now);
  double total(base::Instant now);
  // Until the rate is down to `limit` a second.
  base::Duration wait(double limit, base::Instant now);

 private:
  struct Sample {
    base::Instant first;
    base::Instant last;
    double amount = 0;
  };
  QuotaWindow window_;
  std::vector<Sample> samples_;  // the oldest first
};

// Holds a window's worth of tokens, and may go into debt (KIP-599).
class TokenBucket {
 public:
  explicit TokenBucket(QuotaWindow window) : window_(window) {}
  // Returns the time until there is no debt.
  base::Duration take(double tokens, double rate, base::Instant now);

 private:
  QuotaWindow window_;
  double taken_ = 0;
  base::Instant at_{};
};

}  // namespace auth
