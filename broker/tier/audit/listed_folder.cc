#include "broker/tier/audit/listed_folder.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "broker/tier/audit/limits.h"
#include "common/base/return_if_error.h"
#include "common/io/task_scope.h"

namespace broker::tier::audit {
namespace {

using ErrorKind = io::ObjectError::Kind;

template <class Done, class Result>
void answer_later(io::Executor& executor, Done done, Result result) {
  executor.post(
      [done = std::move(done), result = std::move(result)]() mutable { done(std::move(result)); });
}

std::unexpected<io::ObjectError> refused_change() {
  return std::unexpected(io::ObjectError{ErrorKind::kRefused, "A check changes no object."});
}

io::Task<void> take_indexes(std::size_t& next, std::size_t count,
                            const std::function<io::Task<void>(std::size_t)>& work) {
  while (next < count) co_await work(next++);
}

}  // namespace

io::Task<io::ObjectResult<io::ObjectListing>> list_all(io::ObjectStore& store, io::Executor& home,
                                                       io::ListObjects request) {
  io::ObjectListing all;
  for (std::size_t bytes = 0; bytes <= kListingBytesMax;) {
    auto page = co_await io::list_objects(store, home, request);
    CO_RETURN_IF_ERROR(page);
    for (const io::ObjectInfo& object : page->objects) bytes += sizeof object + object.key.size();
    for (const std::string& folder : page->folders) bytes += sizeof(std::string) + folder.size();
    std::ranges::move(page->objects, std::back_inserter(all.objects));
    std::ranges::move(page->folders, std::back_inserter(all.folders));
    if (!page->next) co_return all;
    request.start_after = std::move(*page->next);
  }
  co_return std::unexpected(
      io::ObjectError{ErrorKind::kTooLarge, "The listing of " + request.prefix + " exceeds " +
                                                std::to_string(kListingBytesMax) + " bytes."});
}

io::Task<void> for_each_index(std::size_t count, std::size_t at_once,
                              std::function<io::Task<void>(std::size_t)> work) {
  std::size_t next = 0;
  io::TaskScope workers;
  for (std::size_t i = 0; i < at_once; ++i) workers.spawn(take_indexes(next, count, work));
  co_await workers.join();
}

io::Task<void> ListedFolder::read(std::string folder) {
  objects_ = {};
  cached_.clear();
  cached_bytes_ = 0;
  failure_.reset();
  auto listing = co_await list_all(store_, home_, {.prefix = std::move(folder)});
  if (listing) {
    objects_ = std::move(listing->objects);
  } else {
    failure_ = listing.error();
  }
}

io::Task<std::optional<std::uint64_t>> ListedFolder::size_of(std::string key) {
  const auto found = std::ranges::lower_bound(objects_, key, {}, &io::ObjectInfo::key);
  if (found != objects_.end() && found->key == key) co_return found->size;
  const auto got = co_await io::get_object(*this, home_, {.key = std::move(key), .length = 1});
  if (got) co_return got->object_size;
  if (got.error().kind == ErrorKind::kInvalidRange) co_return std::uint64_t{0};
  co_return std::nullopt;
}

void ListedFolder::get(io::GetObject request, io::Executor& executor, Done<io::ObjectData> done) {
  if (failure_) return answer_later(executor, std::move(done), std::unexpected(*failure_));
  std::string key = request.start == 0 && !request.length ? request.key : "";
  if (const auto found = cached_.find(key); found != cached_.end())
    return answer_later(executor, std::move(done), found->second);
  store_.get(std::move(request), executor,
             [this, key = std::move(key),
              done = std::move(done)](io::ObjectResult<io::ObjectData> result) mutable {
               note(key, result);
               done(std::move(result));
             });
}

void ListedFolder::note(const std::string& key, const io::ObjectResult<io::ObjectData>& result) {
  if (!result) {
    const ErrorKind kind = result.error().kind;
    const bool is_about_object = kind == ErrorKind::kNoSuchKey || kind == ErrorKind::kTooLarge ||
                                 kind == ErrorKind::kInvalidRange;
    if (!is_about_object && !failure_) failure_ = result.error();
    return;
  }
  if (!key.ends_with(".manifest") && !key.ends_with(".page")) return;
  if (cached_bytes_ > kCachedBytesMax) {
    cached_.clear();
    cached_bytes_ = 0;
  }
  cached_bytes_ += key.size() + result->bytes.size();
  cached_.emplace(key, *result);
}

void ListedFolder::list(io::ListObjects request, io::Executor& executor,
                        Done<io::ObjectListing> done) {
  io::ObjectListing page;
  const auto after = [&](const std::string& key) {
    return std::ranges::upper_bound(objects_, key, {}, &io::ObjectInfo::key);
  };
  std::string last = request.start_after;
  auto at = std::max(after(last),
                     std::ranges::lower_bound(objects_, request.prefix, {}, &io::ObjectInfo::key));
  for (; at != objects_.end() && at->key.starts_with(request.prefix);
       at = std::max(at + 1, after(last))) {
    if (page.objects.size() + page.folders.size() == request.limit) {
      page.next = last;
      break;
    }
    const std::size_t end = at->key.find(request.delimiter, request.prefix.size());
    if (request.delimiter.empty() || end == std::string::npos) {
      last = page.objects.emplace_back(*at).key;
    } else {
      last =
          io::after_folder(page.folders.emplace_back(at->key, 0, end + request.delimiter.size()));
    }
  }
  answer_later(executor, std::move(done), std::move(page));
}

void ListedFolder::put(io::PutObject /*request*/, io::Executor& executor, Done<void> done) {
  answer_later(executor, std::move(done), refused_change());
}

void ListedFolder::remove(io::DeleteObjects /*request*/, io::Executor& executor, Done<void> done) {
  answer_later(executor, std::move(done), refused_change());
}

void ListedFolder::abort_uploads(io::AbortUploads /*request*/, io::Executor& executor,
                                 Done<std::size_t> done) {
  answer_later(executor, std::move(done), refused_change());
}

}  // namespace broker::tier::audit
