// Keeps a token or temporary keys ready for callers that must not block. It is thread-safe, and is
// held by a std::shared_ptr.
#pragma once

#include <expected>
#include <memory>
#include <optional>
#include <string>

#include "common/host/reactor/blocking_pool.h"
#include "common/host/s3/credential_cache.h"
#include "common/host/s3/route.h"

namespace host {

class RenewedCredentials : public std::enable_shared_from_this<RenewedCredentials> {
 public:
  using Result = std::expected<s3::Credentials, std::string>;

  // Only the environment, the proxy and `make_client` of `options` count. `clock` and `diag`
  // outlive the renewals.
  RenewedCredentials(const s3::CredentialSource& source, S3Options options, HttpTlsOptions tls,
                     const io::Clock& clock, base::Diag& diag);

  // Asks the source on `pool` if that is due. The owner calls it every few seconds.
  void renew(BlockingPool& pool);
  Result latest();
  // Unless the latest result is recent and good, this first waits a few seconds at most for
  // renew().
  Result await_latest();
  void cancel() { cache_.cancel(); }

 private:
  const S3Options options_;
  const io::Clock& clock_;
  Route route_;
  CredentialCache cache_;

  base::Mutex mutex_;
  base::Condition renewed_;
  Result latest_ MOLDAU_GUARDED_BY(mutex_);
  std::optional<base::Instant> checked_at_ MOLDAU_GUARDED_BY(mutex_);
  bool is_renewing_ MOLDAU_GUARDED_BY(mutex_) = false;
};

}  // namespace host
