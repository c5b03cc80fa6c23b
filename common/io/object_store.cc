#include "common/io/object_store.h"

#include <algorithm>
#include <utility>

#include "common/io/task_scope.h"

namespace io {

bool ObjectError::is_misconfiguration() const {
  switch (kind) {
    case Kind::kNoSuchBucket:
    case Kind::kDenied:
    case Kind::kWrongKey:
    case Kind::kNoCredentials:
    case Kind::kClockSkew:
    case Kind::kWrongEndpoint:
      return true;
    case Kind::kNoSuchKey:
    case Kind::kUnavailable:
    case Kind::kInvalidRange:
    case Kind::kTooLarge:
    case Kind::kLocalFile:
    case Kind::kCancelled:
    case Kind::kRefused:
      return false;
  }
  std::unreachable();
}

std::uint64_t PutObject::size() const {
  std::uint64_t total = 0;
  for (const Piece& piece : body) {
    const auto* slice = std::get_if<FileSlice>(&piece);
    total += slice != nullptr ? slice->length : std::get<std::string>(piece).size();
  }
  return total;
}

ObjectLane PutObject::lane() const {
  if (is_replication) return ObjectLane::kReplication;
  const bool has_file = std::ranges::any_of(
      body, [](const Piece& piece) { return std::holds_alternative<FileSlice>(piece); });
  return has_file || size() > kSmallBytesMax ? ObjectLane::kUpload : ObjectLane::kSmall;
}

Task<ObjectResult<void>> put_object(ObjectStore& store, Executor& executor, PutObject request) {
  co_return co_await wait_for<ObjectResult<void>>([&](ObjectStore::Done<void> done) {
    store.put(std::move(request), executor, std::move(done));
  });
}

Task<ObjectResult<ObjectData>> get_object(ObjectStore& store, Executor& executor,
                                          GetObject request) {
  co_return co_await wait_for<ObjectResult<ObjectData>>([&](ObjectStore::Done<ObjectData> done) {
    store.get(std::move(request), executor, std::move(done));
  });
}

Task<ObjectResult<ObjectListing>> list_objects(ObjectStore& store, Executor& executor,
                                               ListObjects request) {
  co_return co_await wait_for<ObjectResult<ObjectListing>>(
      [&](ObjectStore::Done<ObjectListing> done) {
        store.list(std::move(request), executor, std::move(done));
      });
}

Task<ObjectResult<void>> delete_objects(ObjectStore& store, Executor& executor,
                                        DeleteObjects request) {
  co_return co_await wait_for<ObjectResult<void>>([&](ObjectStore::Done<void> done) {
    store.remove(std::move(request), executor, std::move(done));
  });
}

Task<ObjectResult<std::size_t>> abort_uploads(ObjectStore& store, Executor& executor,
                                              AbortUploads request) {
  co_return co_await wait_for<ObjectResult<std::size_t>>([&](ObjectStore::Done<std::size_t> done) {
    store.abort_uploads(std::move(request), executor, std::move(done));
  });
}

// Keys are UTF-8, and this is its highest code point.
std::string after_folder(const std::string& folder) { return folder + "\U0010FFFF"; }

}  // namespace io
