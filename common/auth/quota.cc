#include "common/auth/quota.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "common/auth/acl.h"

namespace auth {
namespace {

constexpr std::size_t kNameBytesMax = 4096;

double seconds_in(base::Duration time) { return std::chrono::duration<double>(time).count(); }

// The protocol has 32 bits for a throttle time.
base::Duration in_whole_ms(double seconds) {
  return std::chrono::milliseconds(
      std::llround(std::clamp(seconds * 1000, 0.0, double{INT32_MAX})));
}

}  // namespace

std::string QuotaEntity::to_string() const {
  std::string text;
  for (const EntityPart& part : kEntityParts) {
    const auto& given = this->*part.name;
    if (!given) continue;
    text += (text.empty() ? "" : ", ") + std::string(part.type) + " " +
            (given->empty() ? "<default>" : *given);
  }
  return text;
}

std::optional<std::string> QuotaKey::why_invalid(std::optional<double> value) const {
  if (kind > QuotaKind::kConnection) return "The quota type is unknown.";
  const std::string key(kQuotaKeys[std::to_underlying(kind)]);
  if (entity.ip.has_value() == (entity.user || entity.client_id))
    return "A quota must apply either to a user, a client ID or both, or to an IP address.";
  if (entity.to_string().size() > kNameBytesMax) return "The entity name is too long.";
  if (entity.ip && !entity.ip->empty() && !canonical_address(*entity.ip))
    return *entity.ip + " is not an IP address.";
  if (!value) return std::nullopt;
  if (entity.ip.has_value() != (kind == QuotaKind::kConnection))
    return key + " cannot be set for " + entity.to_string() + ".";
  if (!std::isfinite(*value) || *value <= 0) return key + " must be greater than 0.";
  if (kind == QuotaKind::kRequest || kind == QuotaKind::kMutation) return std::nullopt;
  if (*value > (entity.ip ? INT32_MAX : 0x1p63)) return key + " is too large.";
  if (*value != std::floor(*value)) return key + " must be a whole number.";
  return std::nullopt;
}

std::array<QuotaEntity, 8> entities_of(const std::string& user, const std::string& client_id) {
  return {{{.user = user, .client_id = client_id},
           {.user = user, .client_id = ""},
           {.user = user},
           {.user = "", .client_id = client_id},
           {.user = "", .client_id = ""},
           {.user = ""},
           {.client_id = client_id},
           {.client_id = ""}}};
}

void SampledRate::add(double amount, base::Instant now) {
  if (samples_.empty() || now - samples_.back().first >= std::chrono::seconds(window_.seconds)) {
    if (std::ssize(samples_) > window_.samples) samples_.erase(samples_.begin());
    samples_.push_back({.first = now, .last = now});
  }
  samples_.back().last = now;
  samples_.back().amount += amount;
}

double SampledRate::total(base::Instant now) {
  const auto whole = std::chrono::seconds(window_.seconds) * window_.samples;
  std::erase_if(samples_, [&](const Sample& each) { return now - each.last >= whole; });
  double sum = 0;
  for (const Sample& each : samples_) sum += each.amount;
  return sum;
}

base::Duration SampledRate::wait(double limit, base::Instant now) {
  const double sum = total(now);
  if (samples_.empty()) return {};
  // A rate with few samples is calculated as if empty samples had come before them.
  const std::chrono::seconds each(window_.seconds);
  base::Duration span = now - samples_.front().first;
  span += each * std::max<std::int64_t>(0, window_.samples - 1 - span / each);
  return in_whole_ms(sum / limit - seconds_in(span));
}

base::Duration TokenBucket::take(double tokens, double rate, base::Instant now) {
  now = std::max(now, at_);  // The clocks of reactors differ a little.
  taken_ = std::max(0.0, taken_ - rate * seconds_in(now - std::exchange(at_, now))) + tokens;
  return in_whole_ms(taken_ / rate - window_.samples * window_.seconds);
}

}  // namespace auth
