#include "broker/tier/copy/garbage.h"

#include <cstddef>

#include "broker/tier/copy/limits.h"

namespace broker::tier {

void Garbage::add(std::vector<std::string> keys, base::Duration grace) {
  for (std::string& key : keys) {
    if (waiting_.size() >= kGarbageKeysMax) return;
    waiting_.emplace_back(home_.now() + grace, std::move(key));
  }
}

void Garbage::collect(std::function<void(const std::string& why)> failed) {
  if (deleting_count_ > 0 || home_.now() < retry_at_ || !ownership_.may_write()) return;
  io::DeleteObjects request;
  for (const auto& [due, key] : waiting_) {
    if (due > home_.now() || request.keys.size() == io::ListObjects::kLimitMax) break;
    request.keys.push_back(key);
  }
  const std::size_t count = request.keys.size();
  if (count == 0) return;
  deleting_count_ = count;
  auto take = [this, count, failed = std::move(failed)](const io::ObjectResult<void>& done) {
    deleting_count_ = 0;
    if (!done) {
      retry_at_ = home_.now() + backoff_.next();
      return failed(done.error().message);
    }
    backoff_.reset();
    stats_.deleted_objects += count;
    waiting_.erase(waiting_.begin(), waiting_.begin() + static_cast<std::ptrdiff_t>(count));
    collect(failed);
  };
  store_.remove(std::move(request), home_, scope_.guard(std::move(take)));
}

}  // namespace broker::tier
