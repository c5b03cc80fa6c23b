// The real io::ObjectStore, for S3, Google Cloud Storage and Azure Blob Storage. Its threads
// start when requests need them. The process must ignore SIGPIPE, because sendfile raises it.
// docs/decisions/0039-s3-client.md gives the reasons for its design.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <string>

#include "common/base/diag.h"
#include "common/host/http/http_client.h"
#include "common/io/clock.h"
#include "common/io/object_store.h"
#include "common/s3/address.h"
#include "common/s3/credentials.h"

namespace host {

class Metrics;

// This is the s3::Environment of the process.
std::string process_variable(const char* name);

enum class UploadChecksum : std::uint8_t { kAuto, kCrc32c, kMd5 };

struct S3Options {
  // For S3, an empty region or endpoint is taken from the usual AWS_* variables.
  s3::BucketOptions bucket;
  std::string ca_file;  // If it is empty, the system's CAs and AWS_CA_BUNDLE are trusted.
  std::string access_key_file;
  std::string secret_key_file;
  // An attempt fails if it makes no progress for this long, and none starts after this long.
  base::Duration request_timeout = std::chrono::seconds(30);
  base::Duration first_backoff = std::chrono::milliseconds(100);
  std::uint64_t part_bytes = std::uint64_t{16} << 20U;  // Larger objects are uploaded in parts.
  // These have the meanings of the configs with the same names.
  std::string metadata_endpoint;
  std::string proxy;
  UploadChecksum checksum = UploadChecksum::kAuto;
  std::string encryption;
  std::string encryption_key;

  // Tests replace these. By default, they are the process's variables and make_http_client().
  s3::Environment environment;
  std::function<std::unique_ptr<io::HttpClient>(HttpClientOptions options)> make_client;
};

class S3Store : public io::ObjectStore {
 public:
  // Lists the prefix with one short attempt, on the calling thread.
  virtual io::ObjectResult<void> check(const std::string& prefix) = 0;
  // Names the endpoint and the source of the credentials, for the log.
  virtual base::Diag::Details describe() const = 0;
  // Sets the number of threads that a lane may have. Threads that exist already stay.
  virtual void allow_threads(io::ObjectLane lane, std::size_t count) = 0;
  // The store must outlive the scrapes of `metrics`.
  virtual void add_metrics(Metrics& metrics) = 0;
  // Cancels all requests and joins the threads. Nothing is posted to an executor afterwards. The
  // callbacks of waiting requests are destroyed on the calling thread. The destructor also stops.
  virtual void stop() = 0;
};

// It makes no request. `clock` and `diag` must outlive the store. The error is a message for the
// user.
std::expected<std::unique_ptr<S3Store>, std::string> make_s3_store(S3Options options,
                                                                   const io::Clock& clock,
                                                                   base::Diag& diag);

}  // namespace host
