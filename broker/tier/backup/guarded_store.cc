#include "broker/tier/backup/guarded_store.h"

#include <utility>

#include "broker/tier/core/owners.h"
#include "common/base/mutant.h"

namespace broker::tier {

GuardedStore::GuardedStore(io::ObjectStore& store, const Ownership& ownership,
                           const io::Clock& clock, std::string_view prefix,
                           std::function<void()> want_lease)
    : store_(store),
      ownership_(ownership),
      clock_(clock),
      owners_folder_(owners_folder(prefix)),
      want_lease_(std::move(want_lease)) {}

void GuardedStore::admit(Change change, bool needs_lease) {
  if (ownership_.is_read_only()) return change("This cluster only reads the bucket.");
  if (!needs_lease) return change(std::nullopt);
  if (!ownership_.may_write()) return change(ownership_.problem());
  if (clock_.now() < lease_until_ || MUTANT("tier-writes-without-lease")) {
    ++change_count_;
    return change(std::nullopt);
  }
  waiting_.push_back(std::move(change));
  if (waiting_.size() == 1) want_lease_();
}

void GuardedStore::set_lease(base::Instant until) {
  lease_until_ = until;
  if (clock_.now() >= until)
    return refuse_waiting("The bucket answers too slowly for moldau.s3.owner.timeout.ms.");
  for (Change& change : std::exchange(waiting_, {})) admit(std::move(change), true);
}

void GuardedStore::refuse_waiting(const std::string& why) {
  for (Change& change : std::exchange(waiting_, {})) change(why);
}

template <class Request, class T>
GuardedStore::Change GuardedStore::change_of(void (io::ObjectStore::*send)(Request, io::Executor&,
                                                                           Done<T>),
                                             Request request, io::Executor& executor,
                                             Done<T> done) {
  return [this, send, &executor, request = std::move(request),
          done = std::move(done)](std::optional<std::string> refusal) mutable {
    if (!refusal) return (store_.*send)(std::move(request), executor, std::move(done));
    executor.post([tell = std::move(done), why = std::move(*refusal)]() mutable {
      tell(std::unexpected(io::ObjectError{.message = std::move(why)}));
    });
  };
}

void GuardedStore::put(io::PutObject request, io::Executor& executor, Done<void> done) {
  const bool needs_lease = !request.key.starts_with(owners_folder_);
  admit(change_of(&io::ObjectStore::put, std::move(request), executor, std::move(done)),
        needs_lease);
}

void GuardedStore::remove(io::DeleteObjects request, io::Executor& executor, Done<void> done) {
  admit(change_of(&io::ObjectStore::remove, std::move(request), executor, std::move(done)), true);
}

void GuardedStore::abort_uploads(io::AbortUploads request, io::Executor& executor,
                                 Done<std::size_t> done) {
  admit(change_of(&io::ObjectStore::abort_uploads, std::move(request), executor, std::move(done)),
        true);
}

void GuardedStore::get(io::GetObject request, io::Executor& executor, Done<io::ObjectData> done) {
  store_.get(std::move(request), executor, std::move(done));
}

void GuardedStore::list(io::ListObjects request, io::Executor& executor,
                        Done<io::ObjectListing> done) {
  store_.list(std::move(request), executor, std::move(done));
}

}  // namespace broker::tier
