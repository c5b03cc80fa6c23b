#include "common/host/s3/blob_lister.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <utility>
#include <variant>

#include "common/base/return_if_error.h"
#include "common/s3/documents.h"
#include "common/s3/times.h"

namespace host {
namespace {

// A listing whose page is not remembered starts at its prefix again.
constexpr std::size_t kKnownPagesMax = 4096;
constexpr std::size_t kKnownPageBytesMax = 4096;
// A listing fails after this many pages, so that a faulty server cannot keep a thread for ever.
constexpr int kBlobPagesMax = 100'000;

struct BlobPage {
  // These are objects and folders by their position, which is the `start_after` that skips them.
  std::map<std::string, std::variant<io::ObjectInfo, std::string>> entries;
  std::optional<std::string> next_marker;
  std::optional<base::WallMs> store_time_ms;
};

S3Result<BlobPage> read_blob_page(S3Transport& transport, const io::ListObjects& request,
                                  const std::string& marker, std::size_t count, bool is_probe) {
  S3Call call{.operation = S3Operation::kList, .is_probe = is_probe};
  call.request.query = {{"restype", "container"},   {"comp", "list"},
                        {"prefix", request.prefix}, {"delimiter", request.delimiter},
                        {"marker", marker},         {"maxresults", std::to_string(count)}};
  std::erase_if(call.request.query, [](const auto& parameter) { return parameter.second.empty(); });
  BlobPage page;
  call.accept = [&page](const io::HttpResponse& response) -> S3Result<void> {
    const auto parsed = s3::parse_blob_page(response.body);
    if (!parsed) return unexpected_response(response);
    // Such an account lists in another order, and keeps empty folders.
    if (parsed->has_directories) {
      return std::unexpected(s3::Failure{
          .kind = io::ObjectError::Kind::kWrongEndpoint,
          .cause = "the storage account has a hierarchical namespace, which is not supported"});
    }
    for (const io::ObjectInfo& object : parsed->objects) page.entries.emplace(object.key, object);
    for (const std::string& folder : parsed->folders)
      page.entries.emplace(io::after_folder(folder), folder);
    page.next_marker = parsed->continuation_token;
    page.store_time_ms = s3::parse_header_time(response.header("Date"));
    return {};
  };
  RETURN_IF_ERROR(transport.call(call));
  return page;
}

}  // namespace

S3Result<io::ObjectListing> BlobLister::list(const io::ListObjects& request, bool is_probe) {
  const std::string marker = marker_before(request);
  auto listing = list_from(marker, request, is_probe);
  if (listing || marker.empty() || listing.error().kind != io::ObjectError::Kind::kRefused)
    return listing;
  // Azure does not say how long a marker is valid.
  {
    const base::Lock lock(mutex_);
    std::erase_if(pages_, [&](const KnownPage& page) { return page.prefix == request.prefix; });
  }
  return list_from("", request, is_probe);
}

S3Result<io::ObjectListing> BlobLister::list_from(std::string marker,
                                                  const io::ListObjects& request, bool is_probe) {
  const std::size_t limit = std::clamp<std::size_t>(request.limit, 1, io::ListObjects::kLimitMax);
  const std::size_t count = request.start_after.empty() ? limit : io::ListObjects::kLimitMax;
  io::ObjectListing listing;
  std::string reached = request.start_after;
  for (int pages = 0; pages < kBlobPagesMax; ++pages) {
    const auto page = read_blob_page(transport_, request, marker, count, is_probe);
    RETURN_IF_ERROR(page);
    listing.store_time_ms = page->store_time_ms;
    if (!marker.empty() && !page->entries.empty())
      remember({request.prefix, request.delimiter, page->entries.begin()->first, marker});
    for (const auto& [position, entry] : page->entries) {
      if (position <= reached) continue;
      reached = position;
      if (const auto* object = std::get_if<io::ObjectInfo>(&entry)) {
        listing.objects.push_back(*object);
      } else {
        listing.folders.push_back(std::get<std::string>(entry));
      }
      if (listing.objects.size() + listing.folders.size() < limit) continue;
      if (page->next_marker || position != page->entries.rbegin()->first) listing.next = position;
      return listing;
    }
    if (!page->next_marker || is_probe) return listing;
    if (std::exchange(marker, *page->next_marker) == *page->next_marker) break;
  }
  return std::unexpected(
      s3::Failure{.kind = io::ObjectError::Kind::kRefused, .cause = "the listing does not end"});
}

std::string BlobLister::marker_before(const io::ListObjects& request) {
  const base::Lock lock(mutex_);
  const KnownPage* best = nullptr;
  for (const KnownPage& page : pages_) {
    if (page.first_position <= request.start_after && page.prefix == request.prefix &&
        page.delimiter == request.delimiter &&
        (best == nullptr || page.first_position >= best->first_position))
      best = &page;
  }
  return best == nullptr ? "" : best->marker;
}

void BlobLister::remember(KnownPage page) {
  if (page.prefix.size() + page.first_position.size() + page.marker.size() > kKnownPageBytesMax)
    return;
  const base::Lock lock(mutex_);
  std::erase(pages_, page);
  pages_.push_back(std::move(page));
  if (pages_.size() > kKnownPagesMax) pages_.pop_front();
}

}  // namespace host
