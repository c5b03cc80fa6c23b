// What clients have used of their quotas on this broker. Buckets are shared by all reactors.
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

  // Counts it; returns how long the client must wait.
  base::Duration use(double amount, double limit, base::Instant now);
  // Counts it only if nobody has to wait for it. The first in a window always passes: else a batch
  // larger than the window's worth could never be read.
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
  std::shared_ptr<QuotaBucket> bucket;  // null: there is none
  double limit = 0;
  explicit operator bool() const { return bucket != nullptr; }
};

class Quotas {
 public:
  // Clients make up their ids. Beyond this, new ones share the bucket of the default that they fall
  // under.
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
