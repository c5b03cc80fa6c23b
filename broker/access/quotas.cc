#include "broker/access/quotas.h"

#include "common/auth/crypto.h"

namespace broker {

base::Duration QuotaBucket::use(double amount, double limit, base::Instant now) {
  const base::Lock lock(mutex_);
  rate_.add(amount, now);
  return rate_.wait(limit, now);
}

base::Duration QuotaBucket::try_use(double amount, double limit, base::Instant now) {
  const base::Lock lock(mutex_);
  const bool is_first = rate_.total(now) <= 0;
  rate_.add(amount, now);
  const base::Duration wait = is_first ? base::Duration() : rate_.wait(limit, now);
  if (wait > base::Duration()) rate_.add(-amount, now);
  return wait;
}

base::Duration QuotaBucket::take_tokens(double tokens, double limit, base::Instant now) {
  const base::Lock lock(mutex_);
  rate_.add(tokens, now);
  const base::Duration wait = tokens_.take(tokens, limit, now);
  in_debt_until_ = now + wait;
  return wait;
}

bool QuotaBucket::is_idle(base::Instant now) {
  const base::Lock lock(mutex_);
  return rate_.total(now) <= 0 && now >= in_debt_until_;
}

Quota Quotas::of_client(const meta::Access& access, auth::QuotaKind kind, const std::string& user,
                        const std::string& client_id, base::Instant now) {
  for (auth::QuotaEntity& entity : auth::entities_of(user, client_id)) {
    if (Quota found = find(access, {std::move(entity), kind}, {user, client_id}, now)) return found;
  }
  return {};
}

Quota Quotas::of_address(const meta::Access& access, const std::string& address,
                         base::Instant now) {
  for (const std::string& name : {address, std::string()}) {
    if (Quota found =
            find(access, {{.ip = name}, auth::QuotaKind::kConnection}, {.ip = address}, now))
      return found;
  }
  return {};
}

// A default sets the limit, but each name has its own bucket.
Quota Quotas::find(const meta::Access& access, const auth::QuotaKey& set_for,
                   const auth::QuotaEntity& who, base::Instant now) {
  const double* limit = access.quotas.find(set_for);
  if (limit == nullptr) return {};
  auth::QuotaKey key = set_for;
  for (const auth::EntityPart& part : auth::kEntityParts) {
    auto& name = key.entity.*part.name;
    if (name) name = who.*part.name;
    if (name && name->size() > 64) name = auth::digest(auth::Hash::kSha256, *name);
  }
  const base::Lock lock(mutex_);
  if (now >= sweep_at_) {
    sweep_at_ = now + std::chrono::minutes(1);
    std::erase_if(buckets_, [now](const auto& each) {
      return each.second.use_count() == 1 && each.second->is_idle(now);
    });
  }
  const bool has_own_bucket = buckets_.size() < kBucketsMax || buckets_.contains(key);
  auto& bucket = buckets_[has_own_bucket ? key : set_for];
  if (bucket == nullptr)
    bucket =
        std::make_shared<QuotaBucket>(key.kind == auth::QuotaKind::kMutation ? mutations_ : rates_);
  return {.bucket = bucket, .limit = *limit};
}

}  // namespace broker
