// Fetches the credentials for a bucket and renews them when they are next needed. It is
// thread-safe, and its calls may block. While one thread renews, the others use the old
// credentials.
#pragma once

#include <expected>
#include <memory>
#include <optional>
#include <string>

#include "common/base/diag.h"
#include "common/base/mutex.h"
#include "common/io/clock.h"
#include "common/io/http.h"
#include "common/s3/credentials.h"
#include "common/s3/failure.h"

namespace host {

class CredentialCache {
 public:
  using Result = std::expected<s3::Credentials, s3::Failure>;

  CredentialCache(s3::CredentialSource source, std::unique_ptr<io::HttpClient> client,
                  const io::Clock& clock, base::Diag& diag);

  // If a renewal fails, the old credentials stay in use until they expire.
  Result get();
  // The server has refused `refused`. Returns whether the source has other credentials now.
  bool replace(const s3::Credentials& refused);
  // Ends a running request to the source, and fails all later ones.
  void cancel() { client_->cancel(); }

  const s3::CredentialSource& source() const { return source_; }

 private:
  Result fetch() const;
  Result fetch_from_server() const;
  // Returns the body of a successful response.
  std::expected<std::string, s3::Failure> ask(io::HttpRequest request) const;
  bool has_valid() const MOLDAU_REQUIRES(mutex_);

  const s3::CredentialSource source_;
  const std::unique_ptr<io::HttpClient> client_;  // Only the thread that renews sends with it.
  const io::Clock& clock_;
  base::Diag& diag_;

  base::Mutex mutex_;
  base::Condition renewed_;
  std::optional<s3::Credentials> current_ MOLDAU_GUARDED_BY(mutex_);
  std::optional<s3::Failure> failure_ MOLDAU_GUARDED_BY(mutex_);  // of the last renewal
  base::Instant fetched_at_ MOLDAU_GUARDED_BY(mutex_);
  base::Instant renew_at_ MOLDAU_GUARDED_BY(mutex_) = base::Instant::min();
  bool is_renewing_ MOLDAU_GUARDED_BY(mutex_) = false;
};

}  // namespace host
