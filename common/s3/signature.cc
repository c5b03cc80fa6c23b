#include "common/s3/signature.h"

#include <array>
#include <string_view>

#include "common/auth/crypto.h"
#include "common/base/base64.h"
#include "common/base/bytes.h"
#include "common/base/text.h"
#include "common/s3/times.h"

namespace s3 {
namespace {

std::string lower_case_hex(std::string_view bytes) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string text;
  for (const char c : bytes) {
    const auto byte = static_cast<unsigned char>(c);
    text += {kDigits[byte >> 4U], kDigits[byte & 15U]};
  }
  return text;
}

std::string sha256_hex(std::string_view bytes) {
  return lower_case_hex(auth::digest(auth::Hash::kSha256, bytes));
}

}  // namespace

io::HttpRequest sign(const Request& request, const BucketAddress& address,
                     const Credentials& credentials, base::WallMs now) {
  const std::string time = format_signing_time(now);
  const std::string path = address.path_of(request.key);
  const std::string query = encode_query(request.query);
  const std::string payload =
      request.pieces.empty() ? sha256_hex(request.body) : "UNSIGNED-PAYLOAD";
  auto headers = request.headers;
  headers["host"] = address.authority;
  headers["x-amz-content-sha256"] = payload;
  headers["x-amz-date"] = time;
  if (!credentials.token.empty()) headers["x-amz-security-token"] = credentials.token;

  std::string canonical = request.method + "\n" + path + "\n" + query + "\n";
  std::string names;
  for (const auto& [name, value] : headers) {
    canonical.append(name).append(":").append(value).append("\n");
    names.append(names.empty() ? "" : ";").append(name);
  }
  canonical += "\n" + names + "\n" + payload;

  const std::string scope = time.substr(0, 8) + "/" + address.region + "/s3/aws4_request";
  std::string key = "AWS4" + credentials.secret_key;
  for (const std::string_view part : base::split(scope, '/'))
    key = auth::hmac(auth::Hash::kSha256, key, part);
  const std::string text =
      "AWS4-HMAC-SHA256\n" + time + "\n" + scope + "\n" + sha256_hex(canonical);
  headers["authorization"] = "AWS4-HMAC-SHA256 Credential=" + credentials.access_key + "/" + scope +
                             ", SignedHeaders=" + names + ", Signature=" +
                             lower_case_hex(auth::hmac(auth::Hash::kSha256, key, text));
  return {.method = request.method,
          .url = address.origin + path + (query.empty() ? "" : "?" + query),
          .headers = {headers.begin(), headers.end()},
          .body = request.body,
          .body_pieces = request.pieces};
}

std::string format_checksum(std::uint32_t crc32c) {
  std::array<std::byte, 4> bytes{};
  base::store_be(bytes.data(), crc32c);
  return base::to_base64(base::as_text(bytes));
}

}  // namespace s3
