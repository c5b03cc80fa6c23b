#include "common/host/s3/upload_protocol.h"

#include <tuple>
#include <utility>
#include <vector>

#include "common/base/base64.h"
#include "common/base/return_if_error.h"
#include "common/host/entropy.h"
#include "common/host/s3/body_checksum.h"
#include "common/s3/documents.h"

namespace host {
namespace {

// Another kind of server may answer 200 to anything, and the caller would then free its copy.
S3Result<io::HttpResponse> call_expecting(S3Transport& transport, S3Call& call,
                                          const char* header) {
  call.accept = [header](const io::HttpResponse& response) -> S3Result<void> {
    if (response.header(header).empty()) return unexpected_response(response);
    return {};
  };
  return transport.call(call);
}

class MultipartUpload final : public UploadProtocol {
 public:
  MultipartUpload(S3Transport& transport, std::string key)
      : transport_(transport), key_(std::move(key)) {}

  S3Result<void> send_whole(S3Call call) override {
    add_encryption(call.request);
    RETURN_IF_ERROR(call_expecting(transport_, call, "ETag"));
    return {};
  }

  S3Result<void> begin_parts(std::size_t count) override {
    parts_.resize(count);
    S3Call call{.operation = S3Operation::kPut,
                .request = {.method = "POST",
                            .key = key_,
                            .query = {{"uploads", ""}},
                            .headers = {{"content-type", "application/octet-stream"}}}};
    if (transport_.options().checksum == UploadChecksum::kCrc32c)
      call.request.headers["x-amz-checksum-algorithm"] = "CRC32C";
    add_encryption(call.request);
    call.accept = [this](const io::HttpResponse& response) -> S3Result<void> {
      upload_id_ = s3::parse_upload_id(response.body).value_or("");
      if (upload_id_.empty()) return unexpected_response(response);
      return {};
    };
    RETURN_IF_ERROR(transport_.call(call));
    return {};
  }

  S3Result<void> send_part(std::size_t index, S3Call call) override {
    call.request.query = {{"partNumber", std::to_string(index + 1)}, {"uploadId", upload_id_}};
    const auto response = call_expecting(transport_, call, "ETag");
    RETURN_IF_ERROR(response);
    parts_[index] = {response->header("ETag"), call.request.headers[BodyChecksum::kCrc32cHeader]};
    return {};
  }

  S3Result<void> complete_parts(std::uint64_t object_size) override {
    const auto accept = [](const io::HttpResponse& response) -> S3Result<void> {
      if (!s3::is_completed_upload(response.body)) return unexpected_response(response);
      return {};
    };
    auto completed = transport_.call({.operation = S3Operation::kPut,
                                      .request = {.method = "POST",
                                                  .key = key_,
                                                  .query = {{"uploadId", upload_id_}},
                                                  .headers = {{"content-type", "application/xml"}},
                                                  .body = s3::complete_upload_body(parts_)},
                                      .accept = accept,
                                      // Some servers copy the parts before they answer.
                                      .transfer_bytes = object_size / 100});
    RETURN_IF_ERROR(completed);
    return {};
  }

  // If this fails too, ObjectStore::abort_uploads() finds the upload later.
  void abandon_parts() override { std::ignore = abort_s3_upload(transport_, key_, upload_id_); }

 private:
  // Only the request that creates an object or an upload may have these headers.
  void add_encryption(s3::Request& request) const {
    const S3Options& options = transport_.options();
    if (!options.encryption.empty())
      request.headers["x-amz-server-side-encryption"] = options.encryption;
    if (!options.encryption_key.empty())
      request.headers["x-amz-server-side-encryption-aws-kms-key-id"] = options.encryption_key;
  }

  S3Transport& transport_;
  const std::string key_;
  std::string upload_id_;
  std::vector<s3::UploadedPart> parts_;  // Each element is written by the thread that sends it.
};

class BlockUpload final : public UploadProtocol {
 public:
  BlockUpload(S3Transport& transport, std::string key)
      : transport_(transport), key_(std::move(key)) {}

  S3Result<void> send_whole(S3Call call) override {
    call.request.headers["x-ms-blob-type"] = "BlockBlob";
    RETURN_IF_ERROR(call_expecting(transport_, call, "ETag"));
    return {};
  }

  // All uploads of a key share one set of blocks, so random IDs keep their bytes apart. The IDs of
  // a blob must have equal lengths.
  S3Result<void> begin_parts(std::size_t count) override {
    while (block_ids_.size() < count) block_ids_.push_back(base::to_base64(system_secret()));
    return {};
  }

  S3Result<void> send_part(std::size_t index, S3Call call) override {
    call.request.query = {{"comp", "block"}, {"blockid", block_ids_[index]}};
    RETURN_IF_ERROR(call_expecting(transport_, call, "x-ms-request-id"));
    return {};
  }

  S3Result<void> complete_parts(std::uint64_t /*object_size*/) override {
    S3Call call{.operation = S3Operation::kPut,
                .request = {.method = "PUT",
                            .key = key_,
                            .query = {{"comp", "blocklist"}},
                            .headers = {{"content-type", "application/xml"}},
                            .body = s3::block_list_body(block_ids_)}};
    BodyChecksum::add_md5(call.request);
    RETURN_IF_ERROR(call_expecting(transport_, call, "ETag"));
    return {};
  }

  // Azure has no request for this. It discards uncommitted blocks after a week.
  void abandon_parts() override {}

 private:
  S3Transport& transport_;
  const std::string key_;
  std::vector<std::string> block_ids_;
};

}  // namespace

std::unique_ptr<UploadProtocol> make_upload_protocol(S3Transport& transport, std::string key) {
  if (transport.address().provider == s3::Provider::kAzure)
    return std::make_unique<BlockUpload>(transport, std::move(key));
  return std::make_unique<MultipartUpload>(transport, std::move(key));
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
