#include "common/host/s3/s3_store.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdlib>
#include <deque>
#include <utility>
#include <vector>

#include "common/base/check.h"
#include "common/host/metrics/metrics.h"
#include "common/host/reactor/blocking_pool.h"
#include "common/host/s3/blob_lister.h"
#include "common/host/s3/body_checksum.h"
#include "common/host/s3/s3_operations.h"
#include "common/host/s3/s3_transport.h"
#include "common/host/s3/s3_upload.h"

namespace host {
namespace {

// Small requests mostly wait, and a restore makes several for each partition.
constexpr std::size_t kSmallLaneThreads = 32;
constexpr std::size_t kTransferLaneThreads = 10;
constexpr std::size_t kReplicationLaneThreads = 64;
constexpr std::size_t kSingleDeletesAtOnce = 8;

// These are the values of the label `kind`, in the order of io::ObjectError::Kind.
constexpr std::array kObjectErrorLabels = {
    "no_such_key", "no_such_bucket", "denied",      "wrong_key",     "no_credentials",
    "clock_skew",  "wrong_endpoint", "unavailable", "invalid_range", "too_large",
    "local_file",  "cancelled",      "refused"};
static_assert(kObjectErrorLabels.size() == std::to_underlying(io::ObjectError::Kind::kRefused) + 1);

// Threads that take urgent work first, and other work in order.
class S3Lane {
 public:
  S3Lane(std::size_t threads, bool is_batch, base::Diag& diag)
      : pool_({.threads_max = threads,
               .queued_max = SIZE_MAX,
               .follow_caller = false,
               .is_batch = is_batch,
               .diag = &diag}) {}

  void run(bool is_urgent, io::Executor::Work work) {
    {
      const base::Lock lock(mutex_);
      (is_urgent ? urgent_ : others_).push_back(std::move(work));
    }
    pool_.run([this] { take()(); });
  }
  void allow_threads(std::size_t count) { pool_.allow_threads(std::max<std::size_t>(count, 1)); }
  void stop() {
    pool_.stop();
    while (waiting_count() > 0) take();
  }
  std::size_t waiting_count() const {
    const base::Lock lock(mutex_);
    return urgent_.size() + others_.size();
  }

 private:
  io::Executor::Work take() {
    const base::Lock lock(mutex_);
    auto& queue = urgent_.empty() ? others_ : urgent_;
    io::Executor::Work work = std::move(queue.front());
    queue.pop_front();
    return work;
  }

  mutable base::Mutex mutex_;
  std::deque<io::Executor::Work> urgent_ MOLDAU_GUARDED_BY(mutex_);
  std::deque<io::Executor::Work> others_ MOLDAU_GUARDED_BY(mutex_);
  BlockingPool pool_;
};

// Deletes objects with a request each. Every request queues in the lane again, so that a long
// deletion delays no other work. It stops at the first failure.
class SingleDeletes : public std::enable_shared_from_this<SingleDeletes> {
 public:
  using Done = std::move_only_function<void(S3Result<void>)>;
  SingleDeletes(S3Transport& transport, S3Lane& lane, std::vector<std::string> keys, Done done)
      : transport_(transport), lane_(lane), keys_(std::move(keys)), done_(std::move(done)) {}

  void start() {
    for (std::size_t i = 0; i < kSingleDeletesAtOnce; ++i) queue_next();
  }

 private:
  void queue_next() {
    base::Lock lock(mutex_);
    if (result_ && next_index_ < keys_.size()) {
      const std::size_t index = next_index_++;
      lock.unlock();
      lane_.run(false, [self = shared_from_this(), index] { self->send(index); });
    } else if (--running_count_ == 0) {
      done_(result_);
    }
  }
  void send(std::size_t index) {
    if (auto deleted = s3_delete_one(transport_, keys_[index]); !deleted) {
      const base::Lock lock(mutex_);
      result_ = std::move(deleted);
    }
    queue_next();
  }

  S3Transport& transport_;
  S3Lane& lane_;
  const std::vector<std::string> keys_;
  Done done_;
  base::Mutex mutex_;
  std::size_t next_index_ MOLDAU_GUARDED_BY(mutex_) = 0;
  std::size_t running_count_ MOLDAU_GUARDED_BY(mutex_) = kSingleDeletesAtOnce;
  S3Result<void> result_ MOLDAU_GUARDED_BY(mutex_);
};

class RealS3Store final : public S3Store {
 public:
  RealS3Store(const S3Options& options, s3::BucketAddress address, s3::CredentialSource source,
              const io::Clock& clock, base::Diag& diag)
      : clock_(clock),
        part_bytes_(options.part_bytes),
        transport_(options, std::move(address), std::move(source), clock, diag),
        lanes_{{{kSmallLaneThreads, false, diag},
                {kTransferLaneThreads, true, diag},
                {kTransferLaneThreads, true, diag},
                {kReplicationLaneThreads, false, diag}}} {}
  ~RealS3Store() override { stop(); }

  const std::string& bucket() const override { return transport_.address().bucket; }
  void put(io::PutObject request, io::Executor& executor, Done<void> done) override;
  void get(io::GetObject request, io::Executor& executor, Done<io::ObjectData> done) override;
  void list(io::ListObjects request, io::Executor& executor, Done<io::ObjectListing> done) override;
  void remove(io::DeleteObjects request, io::Executor& executor, Done<void> done) override;
  void abort_uploads(io::AbortUploads request, io::Executor& executor,
                     Done<std::size_t> done) override;

  io::ObjectResult<void> check(const std::string& prefix) override {
    const auto listed = list_now({.prefix = prefix, .limit = 1}, true);
    if (!listed) return std::unexpected(to_error("list the objects", listed.error()));
    return {};
  }
  base::Diag::Details describe() const override {
    return {{"bucket", bucket()},
            {"endpoint", transport_.address().origin},
            {"region", transport_.address().region},
            {"proxy", transport_.route().describe_proxy()},
            {"credentials", transport_.credential_source().describe()}};
  }
  void allow_threads(io::ObjectLane which, std::size_t count) override {
    lane(which).allow_threads(count);
  }
  void add_metrics(Metrics& metrics) override;
  void stop() override {
    transport_.cancel();
    for (S3Lane& each : lanes_) each.stop();
  }

 private:
  S3Lane& lane(io::ObjectLane which) { return lanes_[std::to_underlying(which)]; }
  S3Result<io::ObjectListing> list_now(const io::ListObjects& request, bool is_probe) {
    return transport_.address().provider == s3::Provider::kAzure
               ? blob_lister_.list(request, is_probe)
               : s3_list(transport_, request, is_probe);
  }
  io::ObjectError to_error(const std::string& action, const s3::Failure& failure);

  // Returns a function that posts a result to `done`.
  template <class T>
  std::move_only_function<void(S3Result<T>)> answer(std::string action, io::Executor& executor,
                                                    Done<T> done) {
    return [this, action = std::move(action), &executor,
            done = std::move(done)](S3Result<T> result) mutable {
      io::ObjectResult<T> converted;
      if (!result) {
        converted = std::unexpected(to_error(action, result.error()));
      } else if constexpr (!std::is_void_v<T>) {
        converted = *std::move(result);
      }
      executor.post([done = std::move(done), converted = std::move(converted)]() mutable {
        done(std::move(converted));
      });
    };
  }

  const io::Clock& clock_;
  const std::uint64_t part_bytes_;
  S3Transport transport_;
  BlobLister blob_lister_{transport_};
  std::array<std::atomic<std::uint64_t>, kObjectErrorLabels.size()> errors_{};
  std::array<S3Lane, 4> lanes_;  // by io::ObjectLane
};

// A request with an empty key would go to the bucket itself, and could create or delete it.
void RealS3Store::put(io::PutObject request, io::Executor& executor, Done<void> done) {
  CHECK(!request.key.empty());
  S3Lane& chosen = lane(request.lane());
  const bool is_urgent = request.is_urgent;
  auto finish = answer<void>("write " + request.key, executor, std::move(done));
  chosen.run(
      is_urgent, [&chosen, upload = std::make_shared<S3Upload>(transport_, std::move(request),
                                                               part_bytes_, std::move(finish))] {
        upload->run([&chosen](io::Executor::Work work) { chosen.run(false, std::move(work)); });
      });
}

void RealS3Store::get(io::GetObject request, io::Executor& executor, Done<io::ObjectData> done) {
  CHECK(!request.key.empty() && request.length != 0U);
  S3Lane& chosen = lane(request.lane);
  const bool is_urgent = request.is_urgent;
  auto finish = answer<io::ObjectData>("read " + request.key, executor, std::move(done));
  chosen.run(is_urgent, [this, request = std::move(request), finish = std::move(finish)]() mutable {
    auto data = s3_get(transport_, request);
    request.file.reset();  // The caller's reference is the last one when it gets the result.
    finish(std::move(data));
  });
}

void RealS3Store::list(io::ListObjects request, io::Executor& executor,
                       Done<io::ObjectListing> done) {
  const bool is_urgent = request.is_urgent;
  auto finish =
      answer<io::ObjectListing>("list " + request.prefix + "*", executor, std::move(done));
  lane(io::ObjectLane::kSmall)
      .run(is_urgent, [this, request = std::move(request), finish = std::move(finish)]() mutable {
        finish(list_now(request, false));
      });
}

void RealS3Store::remove(io::DeleteObjects request, io::Executor& executor, Done<void> done) {
  std::erase(request.keys, "");
  const std::size_t count = request.keys.size();
  auto finish = answer<void>("delete " + (count == 0 ? "nothing" : request.keys.front()) +
                                 (count > 1 ? " and " + std::to_string(count - 1) + " more" : ""),
                             executor, std::move(done));
  lane(io::ObjectLane::kSmall)
      .run(false, [this, request = std::move(request), finish = std::move(finish)]() mutable {
        if (transport_.address().provider == s3::Provider::kS3)
          return finish(s3_delete(transport_, request));
        std::make_shared<SingleDeletes>(transport_, lane(io::ObjectLane::kSmall),
                                        std::move(request.keys), std::move(finish))
            ->start();
      });
}

void RealS3Store::abort_uploads(io::AbortUploads request, io::Executor& executor,
                                Done<std::size_t> done) {
  auto finish = answer<std::size_t>("abort the unfinished uploads of " + request.prefix + "*",
                                    executor, std::move(done));
  lane(io::ObjectLane::kSmall)
      .run(false, [this, request = std::move(request), finish = std::move(finish)]() mutable {
        finish(s3_abort_uploads(transport_, request, clock_.wall_ms()));
      });
}

io::ObjectError RealS3Store::to_error(const std::string& action, const s3::Failure& failure) {
  ++errors_[std::to_underlying(failure.kind)];
  return {.kind = failure.kind,
          .message = "cannot " + action + " in the bucket " + bucket() + " at " +
                     transport_.address().origin + ": " + failure.cause,
          .file_errno = failure.file_errno};
}

void RealS3Store::add_metrics(Metrics& metrics) {
  transport_.add_metrics(metrics);
  for (std::size_t i = 0; i < errors_.size(); ++i) {
    // These two are answers that callers expect.
    const auto kind = static_cast<io::ObjectError::Kind>(i);
    if (kind == io::ObjectError::Kind::kNoSuchKey || kind == io::ObjectError::Kind::kCancelled)
      continue;
    metrics.counter("moldau_s3_errors_total",
                    "Operations on the bucket that failed after their retries, by cause.",
                    {{"kind", kObjectErrorLabels[i]}},
                    [this, i] { return static_cast<double>(errors_[i].load()); });
  }
  constexpr std::array kLanes = {"small", "read", "upload", "replication"};
  for (std::size_t i = 0; i < kLanes.size(); ++i) {
    metrics.gauge("moldau_s3_waiting_requests", "Operations on the bucket that wait for a thread.",
                  {{"lane", kLanes[i]}},
                  [this, i] { return static_cast<double>(lanes_[i].waiting_count()); });
  }
}

void complete_s3_options(S3Options& options) {
  if (!options.make_client) options.make_client = make_http_client;
  if (!options.environment) options.environment = process_variable;
  s3::BucketOptions& bucket = options.bucket;
  if (bucket.provider != s3::Provider::kS3) {
    if (bucket.region.empty()) bucket.region = "auto";
    return;
  }
  for (const char* name : {"AWS_REGION", "AWS_DEFAULT_REGION"}) {
    if (bucket.region.empty()) bucket.region = options.environment(name);
  }
  if (bucket.region.empty()) bucket.region = "us-east-1";
  for (const char* name : {"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"}) {
    if (!bucket.endpoint.empty()) break;
    bucket.endpoint = options.environment(name);
    bucket.path_style = bucket.path_style || !bucket.endpoint.empty();
  }
}

// CRC32C costs far less than MD5, but some servers ignore it, and others refuse it.
UploadChecksum choose_checksum(const s3::BucketAddress& address, base::Diag& diag) {
  if (address.provider != s3::Provider::kS3) return UploadChecksum::kMd5;
  if (address.is_amazon()) return UploadChecksum::kCrc32c;
  if (BodyChecksum::has_md5()) return UploadChecksum::kMd5;
  diag.warn("s3", "OpenSSL has no MD5, so uploads carry a CRC32C, which some servers ignore", {});
  return UploadChecksum::kCrc32c;
}

}  // namespace

std::string process_variable(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

std::expected<std::unique_ptr<S3Store>, std::string> make_s3_store(S3Options options,
                                                                   const io::Clock& clock,
                                                                   base::Diag& diag) {
  complete_s3_options(options);
  auto address = s3::BucketAddress::from(options.bucket);
  if (!address) return std::unexpected(address.error());
  if (options.checksum == UploadChecksum::kAuto) options.checksum = choose_checksum(*address, diag);
  if (options.checksum == UploadChecksum::kMd5 && !BodyChecksum::has_md5())
    return std::unexpected("uploads need MD5 checksums, so OpenSSL must load its default provider");
  auto source = s3::choose_source(
      {.access_key_file = options.access_key_file,
       .secret_key_file = options.secret_key_file,
       .region = options.bucket.region,
       .environment = options.environment,
       .file_exists = [](const std::string& path) { return access(path.c_str(), F_OK) == 0; },
       .provider = options.bucket.provider,
       .account = options.bucket.account,
       .metadata_endpoint = options.metadata_endpoint});
  if (!source) return std::unexpected(source.error());
  return std::make_unique<RealS3Store>(options, *std::move(address), *std::move(source), clock,
                                       diag);
}

}  // namespace host
