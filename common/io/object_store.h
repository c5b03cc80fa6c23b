// The I/O interface for one bucket of an object store such as S3. The real store is
// host::make_s3_store(), and the simulator's is sim::SimObjectStore.
// docs/decisions/0039-s3-client.md gives the reasons for its design.
//
// Any thread may start a request, and no call blocks. `done` runs exactly once on the given
// executor, never within the call, unless the store is stopped first. A request is tried a few
// times before it fails. A write that failed may still take effect, even much later, and so may an
// earlier attempt of one that succeeded. Reads and lists see every write that has succeeded.
//
// Requests wait in four lanes, so that none of them can starve another. The queues have no bound,
// so callers limit how many requests they have outstanding.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/time.h"
#include "common/io/executor.h"
#include "common/io/net.h"
#include "common/io/task.h"

namespace io {

struct ObjectError {
  enum class Kind : std::uint8_t {
    kNoSuchKey,
    kNoSuchBucket,
    kDenied,         // The credentials are valid, but they lack a permission.
    kWrongKey,       // The store does not accept the access key, the secret key or the token.
    kNoCredentials,  // None are configured, or their source refuses to issue them.
    kClockSkew,
    kWrongEndpoint,  // The bucket is in another region, or the server is not trusted.
    kUnavailable,    // The store is down, slow or overloaded.
    kInvalidRange,   // The range starts at or after the end of the object.
    kTooLarge,       // The object exceeds GetObject::bytes_max.
    kLocalFile,      // A file of the request could not be read or written.
    kCancelled,      // PutObject::inspect returned false.
    kRefused,        // The store refused the request for any other reason.
  };
  Kind kind = Kind::kUnavailable;
  std::string message;  // names the operation, the bucket, the key and the cause, but no secret
  int file_errno = 0;   // is set for kLocalFile

  // Whether the error lasts until someone corrects the configuration, the permissions or the clock.
  bool is_misconfiguration() const;
};

template <class T>
using ObjectResult = std::expected<T, ObjectError>;

enum class ObjectLane : std::uint8_t { kSmall, kRead, kUpload, kReplication };

// Creates or replaces an object, which appears whole or not at all. The store verifies a checksum
// of the bytes that were read here. A body with a file slice or of more than kSmallBytesMax uses
// the upload lane, and any other the small one.
struct PutObject {
  static constexpr std::uint64_t kSmallBytesMax = std::uint64_t{1} << 20U;
  using Piece = std::variant<std::string, FileSlice>;

  std::string key;
  std::vector<Piece> body;
  // If set, this sees each byte of the body once, in order and before it is sent, so a caller can
  // verify files without reading them again. It runs on the store's threads, one call at a time.
  // If it returns false, the request fails with kCancelled and no object appears.
  std::move_only_function<bool(base::BytesView bytes)> inspect;
  bool is_urgent = false;  // It goes before the waiting requests of its lane that are not urgent.
  bool is_replication = false;  // Followers wait for it, so it uses their lane whatever its size.

  std::uint64_t size() const;
  ObjectLane lane() const;
};

// Reads an object or a range of it. A range that extends past the end is cut off there.
struct GetObject {
  std::string key;
  std::uint64_t start = 0;
  std::optional<std::uint64_t> length;  // is not zero; without it, the range ends with the object
  std::uint64_t bytes_max = std::uint64_t{64} << 20U;  // for memory and for a file
  // If set, the bytes are written to this file at `file_position` and not returned. They are not
  // synced. After a failure any part of them may have been written, but none is written later.
  std::shared_ptr<File> file;
  std::uint64_t file_position = 0;
  ObjectLane lane = ObjectLane::kSmall;  // Reads for consumers use kRead.
  bool is_urgent = false;
};

struct ObjectData {
  std::string bytes;              // stays empty if the request has a file
  std::uint64_t size = 0;         // of what was read
  std::uint64_t object_size = 0;  // of the whole object
};

// Lists keys in ascending order of their bytes.
struct ListObjects {
  static constexpr std::size_t kLimitMax = 1000;

  std::string prefix;
  // If set, the keys that contain it after the prefix are returned as one folder each.
  std::string delimiter;
  std::string start_after;        // To continue a listing, pass ObjectListing::next.
  std::size_t limit = kLimitMax;  // counts objects and folders, and is at least 1
  bool is_urgent = false;
};

struct ObjectInfo {
  std::string key;
  std::uint64_t size = 0;
  base::WallMs modified_ms = 0;  // by the store's clock, which may count only whole seconds
  friend bool operator==(const ObjectInfo&, const ObjectInfo&) = default;
};

// A listing has fewer entries than the limit only if there are no more.
struct ObjectListing {
  std::vector<ObjectInfo> objects;
  std::vector<std::string> folders;  // Each includes the prefix and ends with the delimiter.
  std::optional<std::string> next;   // is set if more entries may follow
  // The store's clock when it answered, in whole seconds, if it told it.
  std::optional<base::WallMs> store_time_ms;
};

// Deletes any number of objects. Keys that do not exist are no error. After a failure, any of the
// objects may be gone.
struct DeleteObjects {
  std::vector<std::string> keys;
};

// Aborts the multipart uploads under a prefix that were begun at least `age_min` ago. They are left
// by writers that crashed, and cost money although no listing shows them.
struct AbortUploads {
  std::string prefix;
  base::Duration age_min{};
};

class ObjectStore {
 public:
  template <class T>
  using Done = std::move_only_function<void(ObjectResult<T>)>;
  virtual ~ObjectStore() = default;

  virtual const std::string& bucket() const = 0;

  virtual void put(PutObject request, Executor& executor, Done<void> done) = 0;
  virtual void get(GetObject request, Executor& executor, Done<ObjectData> done) = 0;
  virtual void list(ListObjects request, Executor& executor, Done<ObjectListing> done) = 0;
  virtual void remove(DeleteObjects request, Executor& executor, Done<void> done) = 0;
  // The result is the number of uploads that were aborted.
  virtual void abort_uploads(AbortUploads request, Executor& executor, Done<std::size_t> done) = 0;
};

// The same requests for coroutines that run on `executor`.
Task<ObjectResult<void>> put_object(ObjectStore& store, Executor& executor, PutObject request);
Task<ObjectResult<ObjectData>> get_object(ObjectStore& store, Executor& executor,
                                          GetObject request);
Task<ObjectResult<ObjectListing>> list_objects(ObjectStore& store, Executor& executor,
                                               ListObjects request);
Task<ObjectResult<void>> delete_objects(ObjectStore& store, Executor& executor,
                                        DeleteObjects request);
Task<ObjectResult<std::size_t>> abort_uploads(ObjectStore& store, Executor& executor,
                                              AbortUploads request);

// Returns the value of ObjectListing::next for a page whose last entry is this folder. It sorts
// after the keys in the folder.
std::string after_folder(const std::string& folder);

}  // namespace io
