// Gives tests blocking calls of an object store. One thread uses it.
#pragma once

#include <deque>
#include <optional>
#include <utility>

#include "common/base/mutex.h"
#include "common/io/object_store.h"

namespace host {

class WaitingStore final : public io::Executor {
 public:
  explicit WaitingStore(io::ObjectStore& store) : store_(store) {}

  auto put(io::PutObject request) { return await(&io::ObjectStore::put, std::move(request)); }
  auto get(io::GetObject request) { return await(&io::ObjectStore::get, std::move(request)); }
  auto list(io::ListObjects request) { return await(&io::ObjectStore::list, std::move(request)); }
  auto remove(io::DeleteObjects request) {
    return await(&io::ObjectStore::remove, std::move(request));
  }
  auto abort_uploads(io::AbortUploads request) {
    return await(&io::ObjectStore::abort_uploads, std::move(request));
  }

  // Waits for the next result of any request, and runs its callback.
  void run_one() {
    base::Lock lock(mutex_);
    while (posted_.empty()) has_work_.wait(lock);
    Work work = std::move(posted_.front());
    posted_.pop_front();
    lock.unlock();
    work();
  }

  void post(Work work) override {
    const base::Lock lock(mutex_);
    posted_.push_back(std::move(work));
    has_work_.notify_one();
  }
  void blocking(Work work, Work done) override {
    work();
    post(std::move(done));
  }
  base::Instant now() const override { return {}; }
  base::TimerWheel& timers() override { return timers_; }
  bool here() const override { return true; }

 private:
  template <class Request, class T>
  io::ObjectResult<T> await(void (io::ObjectStore::*start)(Request, io::Executor&,
                                                           io::ObjectStore::Done<T>),
                            Request request) {
    std::optional<io::ObjectResult<T>> result;
    (store_.*start)(std::move(request), *this,
                    [&result](io::ObjectResult<T> got) { result = std::move(got); });
    while (!result) run_one();
    return *std::move(result);
  }

  io::ObjectStore& store_;
  base::TimerWheel timers_;
  base::Mutex mutex_;
  base::Condition has_work_;
  std::deque<Work> posted_ MOLDAU_GUARDED_BY(mutex_);
};

}  // namespace host
