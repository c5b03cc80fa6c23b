#include "common/host/s3/s3_upload.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "common/base/crc32c.h"

namespace host {
namespace {

constexpr std::uint64_t kUploadPartsMax = 10'000;  // S3 accepts no more.
// One connection to S3 carries less than 100 MB/s, which a busy partition exceeds.
constexpr std::size_t kUploadPartsAtOnce = 4;
// This much stays in a core's cache between the read and the checksums.
constexpr std::uint64_t kUploadReadBytes = std::uint64_t{256} << 10U;

std::unexpected<s3::Failure> upload_failure(io::ObjectError::Kind kind, std::string cause,
                                            int file_errno = 0) {
  return std::unexpected(
      s3::Failure{.kind = kind, .cause = std::move(cause), .file_errno = file_errno});
}

// Returns the pieces that hold the bytes from `start` to `end` of the body.
std::vector<io::HttpBodyPiece> cut_body(const std::vector<io::PutObject::Piece>& body,
                                        std::uint64_t start, std::uint64_t end) {
  std::vector<io::HttpBodyPiece> pieces;
  std::uint64_t position = 0;
  for (const io::PutObject::Piece& piece : body) {
    const auto* slice = std::get_if<io::FileSlice>(&piece);
    const auto* text = std::get_if<std::string>(&piece);
    const std::uint64_t size = slice != nullptr ? slice->length : text->size();
    const std::uint64_t from = std::clamp(start, position, position + size) - position;
    const std::uint64_t to = std::clamp(end, position, position + size) - position;
    position += size;
    if (from == to) continue;
    if (slice != nullptr) {
      pieces.emplace_back(io::FileSlice{slice->file, slice->position + from, to - from});
    } else {
      pieces.emplace_back(std::string_view(*text).substr(from, to - from));
    }
  }
  return pieces;
}

}  // namespace

S3Upload::S3Upload(S3Transport& transport, io::PutObject request, std::uint64_t part_bytes,
                   Done done)
    : transport_(transport),
      request_(std::move(request)),
      size_(request_.size()),
      part_bytes_(std::max(part_bytes, size_ / kUploadPartsMax + 1)),
      done_(std::move(done)),
      parts_((size_ + part_bytes_ - 1) / part_bytes_) {}

void S3Upload::run(const RunElsewhere& run_elsewhere) {
  if (parts_.size() <= 1) {
    const S3Result<S3Call> call = read_part(0);
    auto result = call ? transport_.call(*call) : std::unexpected(call.error());
    return finish(result ? S3Result<void>() : std::unexpected(std::move(result.error())));
  }
  if (auto begun = begin_parts(); !begun) return finish(std::move(begun));
  for (std::size_t i = 1; i < std::min(parts_.size(), kUploadPartsAtOnce); ++i)
    run_elsewhere([self = shared_from_this()] { self->send_parts(); });
  send_parts();
}

S3Result<S3Call> S3Upload::read_part(std::size_t index) {
  const std::uint64_t start = index * part_bytes_;
  const std::uint64_t end = std::min(size_, start + part_bytes_);
  S3Call call{.operation = S3Operation::kPut,
              .request = {.method = "PUT",
                          .key = request_.key,
                          .headers = {{"content-type", "application/octet-stream"}},
                          .pieces = cut_body(request_.body, start, end)},
              .transfer_bytes = end - start};
  // A server that is not S3 may answer 200 to anything, and the caller would then free its copy.
  call.accept = [](const io::HttpResponse& response) -> S3Result<void> {
    if (response.header("ETag").empty()) return unexpected_response(response);
    return {};
  };
  std::uint32_t checksum = 0;
  for (const io::HttpBodyPiece& piece : call.request.pieces) {
    if (auto read = digest(piece, checksum); !read) return std::unexpected(std::move(read.error()));
  }
  call.request.headers["x-amz-checksum-crc32c"] = s3::format_checksum(checksum);
  return call;
}

S3Result<void> S3Upload::digest(const io::HttpBodyPiece& piece, std::uint32_t& checksum) {
  using Kind = io::ObjectError::Kind;
  const auto take = [&](base::BytesView bytes) -> S3Result<void> {
    checksum = base::crc32c(bytes, checksum);
    if (!transport_.is_cancelled() && (!request_.inspect || request_.inspect(bytes))) return {};
    return upload_failure(Kind::kCancelled, "the upload was cancelled");
  };
  if (const auto* text = std::get_if<std::string_view>(&piece)) return take(base::as_bytes(*text));
  const auto& slice = std::get<io::FileSlice>(piece);
  base::Bytes buffer(std::min(slice.length, kUploadReadBytes));
  for (std::uint64_t at = 0; at < slice.length; at += buffer.size()) {
    buffer.resize(std::min<std::uint64_t>(buffer.size(), slice.length - at));
    const auto read = slice.file->read_at(buffer, slice.position + at);
    if (!read) return upload_failure(Kind::kLocalFile, read.error().what, read.error().code);
    if (*read < buffer.size())
      return upload_failure(Kind::kLocalFile, "the local file is shorter than expected", EIO);
    if (auto taken = take(buffer); !taken) return taken;
  }
  return {};
}

S3Result<void> S3Upload::begin_parts() {
  const auto accept = [this](const io::HttpResponse& response) -> S3Result<void> {
    upload_id_ = s3::parse_upload_id(response.body).value_or("");
    if (upload_id_.empty()) return unexpected_response(response);
    return {};
  };
  const auto begun =
      transport_.call({.operation = S3Operation::kPut,
                       .request = {.method = "POST",
                                   .key = request_.key,
                                   .query = {{"uploads", ""}},
                                   .headers = {{"content-type", "application/octet-stream"},
                                               {"x-amz-checksum-algorithm", "CRC32C"}}},
                       .accept = accept});
  if (!begun) return std::unexpected(begun.error());
  return {};
}

void S3Upload::send_parts() {
  base::Lock lock(mutex_);
  while (!failure_ && next_part_ < parts_.size()) {
    const std::size_t index = next_part_++;
    S3Result<S3Call> call = read_part(index);
    if (!call) {
      failure_ = std::move(call.error());
      break;
    }
    ++sending_count_;
    lock.unlock();
    call->request.query = {{"partNumber", std::to_string(index + 1)}, {"uploadId", upload_id_}};
    const auto response = transport_.call(*call);
    if (response)
      parts_[index] = {response->header("ETag"), call->request.headers["x-amz-checksum-crc32c"]};
    lock.lock();
    --sending_count_;
    if (!response && !failure_) failure_ = response.error();
  }
  if (sending_count_ > 0 || std::exchange(has_ended_, true)) return;
  const std::optional<s3::Failure> failure = failure_;
  lock.unlock();
  finish(end_parts(failure));
}

S3Result<void> S3Upload::end_parts(const std::optional<s3::Failure>& failure) {
  const auto accept = [](const io::HttpResponse& response) -> S3Result<void> {
    if (!s3::is_completed_upload(response.body)) return unexpected_response(response);
    return {};
  };
  auto completed =
      failure ? std::unexpected(*failure)
              : transport_.call({.operation = S3Operation::kPut,
                                 .request = {.method = "POST",
                                             .key = request_.key,
                                             .query = {{"uploadId", upload_id_}},
                                             .headers = {{"content-type", "application/xml"}},
                                             .body = s3::complete_upload_body(parts_)},
                                 .accept = accept,
                                 // Some servers copy the parts before they answer.
                                 .transfer_bytes = size_ / 100});
  if (completed) return {};
  // An earlier attempt may have completed the upload, or someone has aborted it. Either way, a new
  // upload can succeed.
  if (completed.error().code == "NoSuchUpload")
    completed.error().kind = io::ObjectError::Kind::kUnavailable;
  // If this fails too, ObjectStore::abort_uploads() finds the upload later.
  std::ignore = abort_s3_upload(transport_, request_.key, upload_id_);
  return std::unexpected(std::move(completed.error()));
}

void S3Upload::finish(S3Result<void> result) {
  // A helper that still waits for a thread must not keep the files open.
  request_.body.clear();
  request_.inspect = nullptr;
  std::exchange(done_, nullptr)(std::move(result));
}

S3Result<void> abort_s3_upload(S3Transport& transport, const std::string& key,
                               const std::string& upload_id) {
  const auto aborted = transport.call(
      {.operation = S3Operation::kDelete,
       .request = {.method = "DELETE", .key = key, .query = {{"uploadId", upload_id}}}});
  if (!aborted && aborted.error().code != "NoSuchUpload") return std::unexpected(aborted.error());
  return {};
}

}  // namespace host
