// Computes the header with which a server verifies the body of a request. One thread uses it.
#pragma once

#include <openssl/types.h>

#include <cstdint>
#include <memory>

#include "common/base/bytes.h"
#include "common/host/s3/s3_store.h"
#include "common/s3/signature.h"

namespace host {

class BodyChecksum {
 public:
  static constexpr const char* kCrc32cHeader = "x-amz-checksum-crc32c";
  // OpenSSL has no MD5 if only its FIPS provider is loaded.
  static bool has_md5();
  // Adds the MD5 of `request.body`, which needs has_md5().
  static void add_md5(s3::Request& request);

  // `kind` is kCrc32c, or kMd5 if has_md5().
  explicit BodyChecksum(UploadChecksum kind);
  void take(base::BytesView bytes);
  // Adds the header. It is the last call.
  void finish(s3::Request& request);

 private:
  std::shared_ptr<EVP_MD_CTX> md5_;  // is null for CRC32C
  std::uint32_t crc32c_ = 0;
};

}  // namespace host
