// Defines Kafka's quotas: the entities that they are set for, their precedence, and the throttle
// times.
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

// The numbers are stored in the metadata log.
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

  // Returns a text such as "user alice, client-id <default>".
  std::string to_string() const;
};

struct EntityPart {
  std::string_view type;  // is the protocol's name
  std::optional<std::string> QuotaEntity::* name;
};
inline constexpr EntityPart kEntityParts[] = {
    {"user", &QuotaEntity::user}, {"client-id", &QuotaEntity::client_id}, {"ip", &QuotaEntity::ip}};

struct QuotaKey {
  QuotaEntity entity;
  QuotaKind kind = QuotaKind::kProduce;
  friend auto operator<=>(const QuotaKey&, const QuotaKey&) = default;

  // `value` is absent if the quota is being removed.
  std::optional<std::string> why_invalid(std::optional<double> value) const;
};

// Returns the entities whose quota can apply to a client, in order of precedence.
std::array<QuotaEntity, 8> entities_of(const std::string& user, const std::string& client_id);

struct QuotaWindow {
  std::int32_t samples = 11;
  std::int32_t seconds = 1;
};

// Measures a rate over a sliding window of samples.
class SampledRate {
 public:
  explicit SampledRate(QuotaWindow window) : window_(window) {}
  // A negative amount reverses an earlier one.
  void add(double amount, base::Instant now);
  double total(base::Instant now);
  // Returns the time until the rate has fallen to `limit` per second.
  base::Duration wait(double limit, base::Instant now);

 private:
  struct Sample {
    base::Instant first;
    base::Instant last;
    double amount = 0;
  };
  QuotaWindow window_;
  std::vector<Sample> samples_;  // starts with the oldest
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
