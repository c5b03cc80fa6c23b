// Tracks how much of their quotas clients have used on this broker. All reactors share the buckets.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "common/base/mutex.h"
#include "common/meta/access.h"

namespace broker {

class QuotaBucket {
 public:
  explicit QuotaBucket(auth::QuotaWindow window) : rate_(window), tokens_(window) {}

  // Counts the amount and returns how long the client must wait.
  base::Duration use(double amount, double limit, base::Instant now);
  // Counts the amount only if the client need not wait. The first amount in a window always passes,
  // because a batch that exceeds the whole window's quota could otherwise never be read.
  base::Duration try_use(double amount, double limit, base::Instant now);
  base::Duration take_tokens(double tokens, double limit, base::Instant now);
  bool is_idle(base::Instant now);

 private:
  base::Mutex mutex_;
  auth::SampledRate rate_ MOLDAU_GUARDED_BY(mutex_);
  auth::TokenBucket tokens_ MOLDAU_GUARDED_BY(mutex_);
  base::Instant in_debt_until_ MOLDAU_GUARDED_BY(mutex_){};
};

struct Quota {
  std::shared_ptr<QuotaBucket> bucket;  // It is null if no quota applies.
  double limit = 0;
  explicit operator bool() const { return bucket != nullptr; }
};

class Quotas {
 public:
  // Clients choose their own IDs. Beyond this many buckets, new clients share the bucket of the
  // default quota that applies to them.
  static constexpr std::size_t kBucketsMax = 100'000;

  Quotas(auth::QuotaWindow rates, auth::QuotaWindow mutations)
      : rates_(rates), mutations_(mutations) {}
  Quota of_client(const meta::Access& access, auth::QuotaKind kind, const std::string& user,
                  const std::string& client_id, base::Instant now);
  Quota of_address(const meta::Access& access, const std::string& address, base::Instant now);

 private:
  Quota find(const meta::Access& access, const auth::QuotaKey& set_for,
             const auth::QuotaEntity& who, base::Instant now);

  const auth::QuotaWindow rates_;
  const auth::QuotaWindow mutations_;
  base::Mutex mutex_;
  std::map<auth::QuotaKey, std::shared_ptr<QuotaBucket>> buckets_ MOLDAU_GUARDED_BY(mutex_);
  base::Instant sweep_at_ MOLDAU_GUARDED_BY(mutex_){};
};

}  // namespace broker
