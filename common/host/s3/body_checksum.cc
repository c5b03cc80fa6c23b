#include "common/host/s3/body_checksum.h"

#include <openssl/evp.h>

#include <array>
#include <span>

#include "common/base/base64.h"
#include "common/base/check.h"
#include "common/base/crc32c.h"

namespace host {
namespace {

// The digest only detects damage, so it need not come from a FIPS provider.
const EVP_MD* md5_algorithm() {
  static const EVP_MD* const algorithm = EVP_MD_fetch(nullptr, "MD5", "-fips");
  return algorithm;
}

}  // namespace

bool BodyChecksum::has_md5() { return md5_algorithm() != nullptr; }

void BodyChecksum::add_md5(s3::Request& request) {
  BodyChecksum checksum(UploadChecksum::kMd5);
  checksum.take(base::as_bytes(request.body));
  checksum.finish(request);
}

BodyChecksum::BodyChecksum(UploadChecksum kind) {
  if (kind != UploadChecksum::kMd5) return;
  md5_.reset(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  CHECK(md5_ && EVP_DigestInit_ex(md5_.get(), md5_algorithm(), nullptr) == 1);
}

void BodyChecksum::take(base::BytesView bytes) {
  if (md5_) {
    CHECK(EVP_DigestUpdate(md5_.get(), bytes.data(), bytes.size()) == 1);
  } else {
    crc32c_ = base::crc32c(bytes, crc32c_);
  }
}

void BodyChecksum::finish(s3::Request& request) {
  if (!md5_) {
    request.headers[kCrc32cHeader] = s3::format_checksum(crc32c_);
    return;
  }
  std::array<unsigned char, 16> md5{};
  CHECK(EVP_DigestFinal_ex(md5_.get(), md5.data(), nullptr) == 1);
  request.headers["content-md5"] = base::to_base64(base::as_text(std::as_bytes(std::span(md5))));
}

}  // namespace host
