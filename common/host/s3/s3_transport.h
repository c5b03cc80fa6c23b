// Signs and sends single requests to a bucket, retries them and counts them. It is thread-safe, and
// its calls block.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "common/base/histogram.h"
#include "common/base/mutex.h"
#include "common/base/random.h"
#include "common/host/s3/credential_cache.h"
#include "common/host/s3/route.h"
#include "common/host/s3/s3_store.h"
#include "common/s3/failure.h"
#include "common/s3/signature.h"

namespace host {

template <class T>
using S3Result = std::expected<T, s3::Failure>;

enum class S3Operation : std::uint8_t { kGet, kPut, kList, kDelete };

struct S3Call {
  S3Operation operation = S3Operation::kGet;
  s3::Request request;
  // If set, these receive a response with a status of 2xx, in each attempt. A failure ends it.
  std::function<S3Result<void>(const io::HttpResponse& head)> on_head;
  std::function<S3Result<void>(std::string_view bytes)> on_body;
  // If set, this decides whether a complete response with a status of 2xx is a success.
  std::function<S3Result<void>(const io::HttpResponse& response)> accept;
  std::uint64_t transfer_bytes = 0;  // Its deadline allows for this many bytes.
  bool is_probe = false;             // It gets one short attempt.
};

class S3Transport {
 public:
  S3Transport(S3Options options, s3::BucketAddress address, s3::CredentialSource source,
              const io::Clock& clock, base::Diag& diag);

  S3Result<io::HttpResponse> call(const S3Call& call);
  // Makes running and later calls fail soon.
  void cancel();
  bool is_cancelled() const { return is_cancelled_; }
  void add_metrics(Metrics& metrics);

  const S3Options& options() const { return options_; }
  const Route& route() const { return bucket_route_; }
  const s3::BucketAddress& address() const { return address_; }
  const s3::CredentialSource& credential_source() const { return credentials_.source(); }

 private:
  S3Result<io::HttpResponse> attempt(const S3Call& call, const s3::Credentials& credentials,
                                     unsigned failures);
  io::HttpResult send(const io::HttpRequest& request, S3Operation operation);
  io::HttpClient& borrow_client();
  // Returns false if the transport is cancelled first.
  bool back_off(unsigned failures);

  const S3Options options_;
  const s3::BucketAddress address_;
  const io::Clock& clock_;
  Route bucket_route_;
  Route token_route_;
  CredentialCache credentials_;
  std::atomic<bool> is_cancelled_{false};

  base::Mutex mutex_;
  base::Condition cancelled_;
  // There are never more clients than threads that have called at the same time.
  std::vector<std::unique_ptr<io::HttpClient>> clients_ MOLDAU_GUARDED_BY(mutex_);
  // The last is used first, because its connection is the most likely to be open.
  std::vector<io::HttpClient*> idle_clients_ MOLDAU_GUARDED_BY(mutex_);
  base::Random random_ MOLDAU_GUARDED_BY(mutex_);

  std::array<base::Histogram, 4> durations_;  // by S3Operation, and written under the mutex
  std::array<base::Counter, 4> requests_;     // likewise
  std::atomic<std::uint64_t> retries_{0};
  std::atomic<std::uint64_t> sent_bytes_{0};
  std::atomic<std::uint64_t> received_bytes_{0};
};

// This is for a response of the status 2xx that does not have the expected content.
std::unexpected<s3::Failure> unexpected_response(const io::HttpResponse& response);

}  // namespace host
