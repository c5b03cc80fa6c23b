// The requests that upload one object, which differ between S3 and Azure. The calls block. Several
// threads may send different parts at the same time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "common/host/s3/s3_transport.h"

namespace host {

class UploadProtocol {
 public:
  virtual ~UploadProtocol() = default;

  // Here and for a part, `call` is a PUT that has the key, the bytes and their checksum.
  virtual S3Result<void> send_whole(S3Call call) = 0;

  virtual S3Result<void> begin_parts(std::size_t count) = 0;
  virtual S3Result<void> send_part(std::size_t index, S3Call call) = 0;
  virtual S3Result<void> complete_parts(std::uint64_t object_size) = 0;
  virtual void abandon_parts() = 0;
};

std::unique_ptr<UploadProtocol> make_upload_protocol(S3Transport& transport, std::string key);

// An upload that does not exist is no error.
S3Result<void> abort_s3_upload(S3Transport& transport, const std::string& key,
                               const std::string& upload_id);

}  // namespace host
