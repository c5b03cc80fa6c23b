#include "common/host/s3/s3_upload.h"

#include <algorithm>
#include <cerrno>
#include <string>
#include <utility>
#include <vector>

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
      part_count_((size_ + part_bytes_ - 1) / part_bytes_),
      protocol_(make_upload_protocol(transport, request_.key)) {}

void S3Upload::run(const RunElsewhere& run_elsewhere) {
  if (part_count_ <= 1) {
    S3Result<S3Call> call = read_part(0);
    return finish(call ? protocol_->send_whole(*std::move(call)) : std::unexpected(call.error()));
  }
  if (auto begun = protocol_->begin_parts(part_count_); !begun) return finish(std::move(begun));
  for (std::size_t i = 1; i < std::min(part_count_, kUploadPartsAtOnce); ++i)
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
  BodyChecksum checksum(transport_.options().checksum);
  for (const io::HttpBodyPiece& piece : call.request.pieces) {
    if (auto read = digest(piece, checksum); !read) return std::unexpected(std::move(read.error()));
  }
  checksum.finish(call.request);
  return call;
}

S3Result<void> S3Upload::digest(const io::HttpBodyPiece& piece, BodyChecksum& checksum) {
  using Kind = io::ObjectError::Kind;
  const auto take = [&](base::BytesView bytes) -> S3Result<void> {
    checksum.take(bytes);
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

void S3Upload::send_parts() {
  base::Lock lock(mutex_);
  while (!failure_ && next_part_ < part_count_) {
    const std::size_t index = next_part_++;
    S3Result<S3Call> call = read_part(index);
    if (!call) {
      failure_ = std::move(call.error());
      break;
    }
    ++sending_count_;
    lock.unlock();
    const S3Result<void> sent = protocol_->send_part(index, *std::move(call));
    lock.lock();
    --sending_count_;
    if (!sent && !failure_) failure_ = sent.error();
  }
  if (sending_count_ > 0 || std::exchange(has_ended_, true)) return;
  const std::optional<s3::Failure> failure = failure_;
  lock.unlock();
  finish(end_parts(failure));
}

S3Result<void> S3Upload::end_parts(const std::optional<s3::Failure>& failure) {
  auto completed = failure ? std::unexpected(*failure) : protocol_->complete_parts(size_);
  if (completed) return {};
  // An earlier attempt may have completed the upload, or someone has aborted it. Either way, a new
  // upload can succeed.
  if (completed.error().code == "NoSuchUpload")
    completed.error().kind = io::ObjectError::Kind::kUnavailable;
  protocol_->abandon_parts();
  return std::unexpected(std::move(completed.error()));
}

void S3Upload::finish(S3Result<void> result) {
  // A helper that still waits for a thread must not keep the files open.
  request_.body.clear();
  request_.inspect = nullptr;
  std::exchange(done_, nullptr)(std::move(result));
}

}  // namespace host
