// One listing of a partition's folder, which also acts as an object store. It answers lists from
// that listing and caches manifests and pages, so that a broker's own code can load the manifests
// of many times with few requests. It refuses to change anything, and lives on one executor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/io/object_store.h"
#include "common/io/task.h"

namespace broker::tier::audit {

// Lists all pages, and fails with kTooLarge above kListingBytesMax.
io::Task<io::ObjectResult<io::ObjectListing>> list_all(io::ObjectStore& store, io::Executor& home,
                                                       io::ListObjects request);
// Runs `work` for each index below `count`, with at most `at_once` of them under way.
io::Task<void> for_each_index(std::size_t count, std::size_t at_once,
                              std::function<io::Task<void>(std::size_t)> work);

// It must outlive its requests.
class ListedFolder final : public io::ObjectStore {
 public:
  ListedFolder(io::ObjectStore& store, io::Executor& home) : store_(store), home_(home) {}

  // Replaces the listing, and forgets everything else.
  io::Task<void> read(std::string folder);
  const std::vector<io::ObjectInfo>& objects() const { return objects_; }
  // Returns nothing for a missing object. A listing is not taken at one instant, so this asks the
  // bucket about a key that it lacks.
  io::Task<std::optional<std::uint64_t>> size_of(std::string key);
  // Returns the first error that says nothing about an object, such as an outage. After one, no
  // object may be taken for missing or damaged, and further reads fail at once.
  const std::optional<io::ObjectError>& failure() const { return failure_; }

  const std::string& bucket() const override { return store_.bucket(); }
  void get(io::GetObject request, io::Executor& executor, Done<io::ObjectData> done) override;
  void list(io::ListObjects request, io::Executor& executor, Done<io::ObjectListing> done) override;
  void put(io::PutObject request, io::Executor& executor, Done<void> done) override;
  void remove(io::DeleteObjects request, io::Executor& executor, Done<void> done) override;
  void abort_uploads(io::AbortUploads request, io::Executor& executor,
                     Done<std::size_t> done) override;

 private:
  void note(const std::string& key, const io::ObjectResult<io::ObjectData>& result);

  io::ObjectStore& store_;
  io::Executor& home_;
  std::vector<io::ObjectInfo> objects_;
  std::map<std::string, io::ObjectData> cached_;
  std::size_t cached_bytes_ = 0;
  std::optional<io::ObjectError> failure_;
};

}  // namespace broker::tier::audit
