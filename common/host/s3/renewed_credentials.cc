#include "common/host/s3/renewed_credentials.h"

#include <chrono>
#include <utility>

namespace host {
namespace {

constexpr std::chrono::seconds kRecentResultAge{15};
constexpr std::chrono::milliseconds kFirstResultWait{6000};
// A source that stays down must not hold the caller's thread for long.
constexpr std::chrono::milliseconds kRepeatedResultWait{200};

}  // namespace

RenewedCredentials::RenewedCredentials(const s3::CredentialSource& source, S3Options options,
                                       HttpTlsOptions tls, const io::Clock& clock, base::Diag& diag)
    : options_(std::move(options)),
      clock_(clock),
      route_(options_, source.may_use_proxy() ? source.url : "", {.tls = std::move(tls)}, diag),
      cache_(source, route_.make_client(), clock, diag),
      latest_(std::unexpected(source.describe() + " has not answered yet")) {}

void RenewedCredentials::renew(BlockingPool& pool) {
  {
    const base::Lock lock(mutex_);
    if (std::exchange(is_renewing_, true)) return;
  }
  pool.run([this, self = shared_from_this()] {
    const auto found = cache_.get();
    const base::Lock lock(mutex_);
    latest_ = found ? Result(*found) : std::unexpected(found.error().cause);
    checked_at_ = clock_.now();
    is_renewing_ = false;
    renewed_.notify_all();
  });
}

RenewedCredentials::Result RenewedCredentials::latest() {
  const base::Lock lock(mutex_);
  return latest_;
}

RenewedCredentials::Result RenewedCredentials::await_latest() {
  base::Lock lock(mutex_);
  const bool is_recent = checked_at_ && clock_.now() < *checked_at_ + kRecentResultAge;
  if (!is_recent || !latest_) {
    renewed_.wait_for(lock, is_recent ? kRepeatedResultWait : kFirstResultWait,
                      [this]() MOLDAU_REQUIRES(mutex_) { return !is_renewing_; });
  }
  checked_at_ = clock_.now();
  return latest_;
}

}  // namespace host
