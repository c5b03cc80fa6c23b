// The object store that all parts of a broker use. It sends a write or a deletion only while the
// broker has a lease on the prefix, and asks for one when it has none, so an idle broker need not
// renew its lease. The objects that decide the ownership need no lease. In a drill or a clone it
// refuses every change.
//
// Backups owns it. Any thread may read and list, and all else is for the home executor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/tier/backup/ownership.h"
#include "common/io/clock.h"
#include "common/io/object_store.h"

namespace broker::tier {

class GuardedStore final : public io::ObjectStore {
 public:
  // The first three outlive it. After `want_lease`, one of the next two functions must be called.
  GuardedStore(io::ObjectStore& store, const Ownership& ownership, const io::Clock& clock,
               std::string_view prefix, std::function<void()> want_lease);

  // Sends the waiting requests unless `until` has passed.
  void set_lease(base::Instant until);
  void refuse_waiting(const std::string& why);
  // Forgets the waiting requests without an answer, as a store does when it is stopped.
  void stop() { waiting_.clear(); }
  // Returns how many requests were sent under a lease.
  std::uint64_t change_count() const { return change_count_; }

  const std::string& bucket() const override { return store_.bucket(); }
  void put(io::PutObject request, io::Executor& executor, Done<void> done) override;
  void get(io::GetObject request, io::Executor& executor, Done<io::ObjectData> done) override;
  void list(io::ListObjects request, io::Executor& executor, Done<io::ObjectListing> done) override;
  void remove(io::DeleteObjects request, io::Executor& executor, Done<void> done) override;
  void abort_uploads(io::AbortUploads request, io::Executor& executor,
                     Done<std::size_t> done) override;

 private:
  // It sends its request, or fails it with the given reason.
  using Change = std::move_only_function<void(std::optional<std::string> refusal)>;

  template <class Request, class T>
  Change change_of(void (io::ObjectStore::*send)(Request, io::Executor&, Done<T>), Request request,
                   io::Executor& executor, Done<T> done);
  void admit(Change change, bool needs_lease);

  io::ObjectStore& store_;
  const Ownership& ownership_;
  const io::Clock& clock_;
  const std::string owners_folder_;
  const std::function<void()> want_lease_;
  base::Instant lease_until_ = base::Instant::min();
  std::vector<Change> waiting_;  // Callers limit how many requests they have outstanding.
  std::uint64_t change_count_ = 0;
};

}  // namespace broker::tier
