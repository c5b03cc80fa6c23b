#include "common/host/s3/s3_operations.h"

#include <algorithm>
#include <span>
#include <utility>

#include "common/base/return_if_error.h"
#include "common/host/s3/body_checksum.h"
#include "common/host/s3/upload_protocol.h"
#include "common/s3/documents.h"
#include "common/s3/times.h"

namespace host {
namespace {

constexpr std::size_t kDownloadWriteBytes = std::size_t{256} << 10U;
constexpr std::size_t kDeleteKeysMax = 1000;  // S3 accepts no more in one request.
// A listing fails after this many pages, so that a faulty server cannot keep a thread for ever.
constexpr int kListPagesMax = 10'000;

std::unexpected<s3::Failure> operation_failure(io::ObjectError::Kind kind, std::string cause) {
  return std::unexpected(s3::Failure{.kind = kind, .cause = std::move(cause)});
}

// Receives the response to a GET. Each attempt starts at the first byte again, because the object
// may have been replaced in between.
class S3Download {
 public:
  explicit S3Download(const io::GetObject& request) : request_(request) {}

  S3Result<void> begin(const io::HttpResponse& head) {
    data_ = {};
    written_ = 0;
    length_ = s3::parse_size(head.header("Content-Length"));
    if (head.status == 206) {
      const auto range = s3::parse_content_range(head.header("Content-Range"));
      if (!range || range->start != request_.start ||
          range->length !=
              std::min(request_.length.value_or(UINT64_MAX), range->object_size - range->start))
        return wrong_range();
      length_ = range->length;
      data_.object_size = range->object_size;
    } else if (head.status != 200 || request_.start > 0 ||
               (request_.length && length_.value_or(UINT64_MAX) > *request_.length)) {
      return wrong_range();
    }
    if (length_ > request_.bytes_max) return too_large();
    data_.bytes.reserve(std::min<std::uint64_t>(
        length_.value_or(0), request_.file ? 2 * kDownloadWriteBytes : request_.bytes_max));
    return {};
  }

  S3Result<void> take(std::string_view bytes) {
    data_.size += bytes.size();
    if (data_.size > length_.value_or(request_.bytes_max))
      return length_ ? wrong_range() : too_large();
    data_.bytes += bytes;
    return data_.bytes.size() >= kDownloadWriteBytes ? write_to_file() : S3Result<void>();
  }

  S3Result<void> end() {
    if (data_.size != length_.value_or(data_.size))
      return operation_failure(io::ObjectError::Kind::kUnavailable, "the response is incomplete");
    data_.object_size = std::max(data_.object_size, data_.size);
    return write_to_file();
  }

  io::ObjectData release() {
    if (request_.file) data_.bytes.shrink_to_fit();
    return std::move(data_);
  }

 private:
  S3Result<void> write_to_file() {
    if (!request_.file || data_.bytes.empty()) return {};
    const auto wrote =
        request_.file->write_at(base::as_bytes(data_.bytes), request_.file_position + written_);
    if (!wrote) {
      return std::unexpected(s3::Failure{.kind = io::ObjectError::Kind::kLocalFile,
                                         .cause = wrote.error().what,
                                         .file_errno = wrote.error().code});
    }
    written_ += data_.bytes.size();
    data_.bytes.clear();
    return {};
  }
  static S3Result<void> wrong_range() {
    return operation_failure(io::ObjectError::Kind::kRefused,
                             "the server did not return the requested range");
  }
  S3Result<void> too_large() const {
    return operation_failure(io::ObjectError::Kind::kTooLarge,
                             "it has more than " + std::to_string(request_.bytes_max) + " bytes");
  }

  const io::GetObject& request_;
  io::ObjectData data_;  // With a file, its bytes are those that are not yet written.
  std::optional<std::uint64_t> length_;
  std::uint64_t written_ = 0;
};

S3Result<void> delete_one_by_one(S3Transport& transport, std::span<const std::string> keys) {
  for (const std::string& key : keys) RETURN_IF_ERROR(s3_delete_one(transport, key));
  return {};
}

S3Result<void> delete_together(S3Transport& transport, std::span<const std::string> keys) {
  if (!BodyChecksum::has_md5() || keys.size() == 1) return delete_one_by_one(transport, keys);
  const auto accept = [](const io::HttpResponse& response) -> S3Result<void> {
    const auto errors = s3::parse_delete_result(response.body);
    if (!errors) return unexpected_response(response);
    if (errors->empty()) return {};
    s3::Failure failure = s3::failure_of(response.status, errors->front());
    failure.cause = "for " + errors->front().key + ", " + failure.cause;
    return std::unexpected(std::move(failure));
  };
  S3Call call{.operation = S3Operation::kDelete,
              .request = {.method = "POST",
                          .query = {{"delete", ""}},
                          .headers = {{"content-type", "application/xml"}},
                          .body = s3::delete_body(keys)},
              .accept = accept};
  BodyChecksum::add_md5(call.request);
  const auto deleted = transport.call(call);
  if (deleted) return {};
  // Some servers delete only one object in a request.
  if (deleted.error().code == "NotImplemented") return delete_one_by_one(transport, keys);
  return std::unexpected(deleted.error());
}

struct UploadCounts {
  std::size_t listed = 0;
  std::size_t aborted = 0;
};

S3Result<UploadCounts> abort_listed_uploads(S3Transport& transport, const io::AbortUploads& request,
                                            const std::string& listed_prefix, base::WallMs now) {
  std::optional<s3::UploadsPage> page;
  S3Call call{.operation = S3Operation::kList,
              .request = {.query = {{"uploads", ""}, {"prefix", listed_prefix}}}};
  call.accept = [&](const io::HttpResponse& response) -> S3Result<void> {
    page = s3::parse_uploads_page(response.body);
    now = s3::parse_header_time(response.header("Date")).value_or(now);
    if (!page) return unexpected_response(response);
    return {};
  };
  UploadCounts counts;
  for (int pages = 0; pages < kListPagesMax; ++pages) {
    if (const auto listed = transport.call(call); !listed) return std::unexpected(listed.error());
    counts.listed += page->uploads.size();
    for (const s3::UnfinishedUpload& upload : page->uploads) {
      const std::chrono::milliseconds age(std::max<base::WallMs>(0, now - upload.begun_ms));
      if (!upload.key.starts_with(request.prefix) ||
          age < std::chrono::ceil<std::chrono::milliseconds>(request.age_min))
        continue;
      if (const auto aborted = abort_s3_upload(transport, upload.key, upload.id); !aborted)
        return std::unexpected(aborted.error());
      ++counts.aborted;
    }
    if (!page->is_truncated) return counts;
    call.request.query["key-marker"] = page->next_key;
    call.request.query["upload-id-marker"] = page->next_id;
  }
  return operation_failure(io::ObjectError::Kind::kRefused, "the listing does not end");
}

}  // namespace

S3Result<io::ObjectData> s3_get(S3Transport& transport, const io::GetObject& request) {
  S3Download download(request);
  S3Call call{.request = {.key = request.key},
              .on_head = [&](const io::HttpResponse& head) { return download.begin(head); },
              .on_body = [&](std::string_view bytes) { return download.take(bytes); },
              .accept = [&](const io::HttpResponse& /*response*/) { return download.end(); },
              .transfer_bytes = std::min({request.length.value_or(UINT64_MAX), request.bytes_max,
                                          std::uint64_t{1} << 30U})};
  if (request.start > 0 || request.length) {
    const bool has_end = request.length && *request.length <= INT64_MAX - request.start;
    const bool is_azure = transport.address().provider == s3::Provider::kAzure;
    call.request.headers[is_azure ? "x-ms-range" : "range"] =
        "bytes=" + std::to_string(request.start) + "-" +
        (has_end ? std::to_string(request.start + *request.length - 1) : "");
  }
  if (const auto response = transport.call(call); !response)
    return std::unexpected(response.error());
  return download.release();
}

S3Result<io::ObjectListing> s3_list(S3Transport& transport, const io::ListObjects& request,
                                    bool is_probe) {
  const std::size_t limit = std::clamp<std::size_t>(request.limit, 1, io::ListObjects::kLimitMax);
  std::optional<s3::ListPage> page;
  io::ObjectListing listing;
  S3Call call{.operation = S3Operation::kList, .is_probe = is_probe};
  s3::Query& query = call.request.query;
  query = {{"list-type", "2"}, {"prefix", request.prefix}};
  // Our keys need no encoding, and a listing whose encoding is not recognized would have wrong
  // keys.
  if (transport.address().provider == s3::Provider::kS3) query["encoding-type"] = "url";
  if (!request.delimiter.empty()) query["delimiter"] = request.delimiter;
  // MinIO refuses a start that does not begin with the prefix.
  if (request.start_after.starts_with(request.prefix) && !request.start_after.empty()) {
    query["start-after"] = request.start_after;
  } else if (request.start_after > request.prefix) {
    return listing;
  }
  call.accept = [&](const io::HttpResponse& response) -> S3Result<void> {
    page = s3::parse_list_page(response.body);
    listing.store_time_ms = s3::parse_header_time(response.header("Date"));
    if (!page) return unexpected_response(response);
    return {};
  };
  // S3 may return fewer entries than it was asked for, or none, although more follow.
  for (int pages = 0; pages < kListPagesMax; ++pages) {
    query["max-keys"] = std::to_string(limit - listing.objects.size() - listing.folders.size());
    if (const auto listed = transport.call(call); !listed) return std::unexpected(listed.error());
    std::ranges::move(page->objects, std::back_inserter(listing.objects));
    std::ranges::move(page->folders, std::back_inserter(listing.folders));
    if (!page->continuation_token || is_probe) return listing;
    if (listing.objects.size() + listing.folders.size() >= limit) {
      listing.next =
          std::max(listing.objects.empty() ? "" : listing.objects.back().key,
                   listing.folders.empty() ? "" : io::after_folder(listing.folders.back()));
      return listing;
    }
    query["continuation-token"] = *page->continuation_token;
    query.erase("start-after");  // The token replaces it.
  }
  return operation_failure(io::ObjectError::Kind::kRefused, "the listing does not end");
}

S3Result<void> s3_delete(S3Transport& transport, const io::DeleteObjects& request) {
  for (std::span<const std::string> rest = request.keys; !rest.empty();) {
    const std::span<const std::string> keys = rest.first(std::min(rest.size(), kDeleteKeysMax));
    rest = rest.subspan(keys.size());
    if (auto deleted = delete_together(transport, keys); !deleted) return deleted;
  }
  return {};
}

S3Result<void> s3_delete_one(S3Transport& transport, const std::string& key) {
  const auto deleted = transport.call(
      {.operation = S3Operation::kDelete, .request = {.method = "DELETE", .key = key}});
  if (deleted || deleted.error().kind == io::ObjectError::Kind::kNoSuchKey) return {};
  return std::unexpected(deleted.error());
}

S3Result<std::size_t> s3_abort_uploads(S3Transport& transport, const io::AbortUploads& request,
                                       base::WallMs now) {
  const s3::BucketAddress& address = transport.address();
  // Azure discards the blocks of unfinished uploads by itself.
  if (address.provider == s3::Provider::kAzure) return 0;
  const auto counts = abort_listed_uploads(transport, request, request.prefix, now);
  if (!counts) return std::unexpected(counts.error());
  const bool may_be_minio = address.provider == s3::Provider::kS3 && !address.is_amazon();
  if (counts->listed > 0 || request.prefix.empty() || !may_be_minio) return counts->aborted;
  // MinIO takes the prefix for a whole key, and lists other uploads only if there is no prefix. A
  // policy may allow only the listing with the prefix.
  const auto all = abort_listed_uploads(transport, request, "", now);
  if (all) return all->aborted;
  if (all.error().kind == io::ObjectError::Kind::kDenied) return 0;
  return std::unexpected(all.error());
}

}  // namespace host
