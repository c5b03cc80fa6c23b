#include "common/s3/signature.h"

#include <array>
#include <nlohmann/json.hpp>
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

using SignedHeaders = std::map<std::string, std::string>;

// This is the first version of the Blob API whose listings can carry every name.
constexpr std::string_view kAzureVersion = "2021-02-12";

std::string signature_v4(const std::string& canonical, const std::string& time,
                         const std::string& scope, const Credentials& credentials) {
  std::string key = "AWS4" + credentials.secret_key;
  for (const std::string_view part : base::split(scope, '/'))
    key = auth::hmac(auth::Hash::kSha256, key, part);
  const std::string text =
      "AWS4-HMAC-SHA256\n" + time + "\n" + scope + "\n" + sha256_hex(canonical);
  return lower_case_hex(auth::hmac(auth::Hash::kSha256, key, text));
}

void sign_for_s3(const Request& request, const BucketAddress& address,
                 const Credentials& credentials, base::WallMs now, SignedHeaders& headers) {
  const std::string time = format_signing_time(now);
  const std::string path = address.path_of(request.key);
  const std::string query = encode_query(request.query);
  const std::string payload =
      request.pieces.empty() ? sha256_hex(request.body) : "UNSIGNED-PAYLOAD";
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
  headers["authorization"] = "AWS4-HMAC-SHA256 Credential=" + credentials.access_key + "/" + scope +
                             ", SignedHeaders=" + names +
                             ", Signature=" + signature_v4(canonical, time, scope, credentials);
}

void sign_for_azure(const Request& request, const BucketAddress& address,
                    const Credentials& credentials, std::uint64_t body_size,
                    SignedHeaders& headers) {
  const auto line = [&](const char* name) {
    const auto found = headers.find(name);
    return (found == headers.end() ? "" : found->second) + "\n";
  };
  std::string text = request.method + "\n" + line("content-encoding") + line("content-language") +
                     (body_size == 0 ? "" : std::to_string(body_size)) + "\n";
  for (const char* name : {"content-md5", "content-type", "date", "if-modified-since", "if-match",
                           "if-none-match", "if-unmodified-since", "range"})
    text += line(name);
  for (const auto& [name, value] : headers) {
    if (name.starts_with("x-ms-")) text.append(name).append(":").append(value).append("\n");
  }
  text += "/" + credentials.access_key + address.path_of(request.key);
  for (const auto& [name, value] : request.query)
    text.append("\n").append(name).append(":").append(value);
  const std::string key = base::from_base64(credentials.secret_key).value_or("");
  headers["authorization"] = "SharedKey " + credentials.access_key + ":" +
                             base::to_base64(auth::hmac(auth::Hash::kSha256, key, text));
}

}  // namespace

io::HttpRequest sign(const Request& request, const BucketAddress& address,
                     const Credentials& credentials, base::WallMs now) {
  io::HttpRequest result{.method = request.method,
                         .url = address.url_of(request.key, request.query),
                         .body = request.body,
                         .body_pieces = request.pieces};
  SignedHeaders headers = request.headers;
  const bool is_azure = address.provider == Provider::kAzure;
  if (is_azure) headers["x-ms-version"] = kAzureVersion;
  if (is_azure || credentials.is_bearer())
    headers[is_azure ? "x-ms-date" : "date"] = format_header_time(now);
  if (credentials.is_bearer()) {
    headers["authorization"] = "Bearer " + credentials.token;
  } else if (is_azure) {
    sign_for_azure(request, address, credentials, result.body_size(), headers);
  } else {
    sign_for_s3(request, address, credentials, now, headers);
  }
  result.headers.assign(headers.begin(), headers.end());
  return result;
}

std::string sign_for_msk(const std::string& host, const std::string& region,
                         const Credentials& credentials, base::WallMs now) {
  const std::string time = format_signing_time(now);
  const std::string scope = time.substr(0, 8) + "/" + region + "/kafka-cluster/aws4_request";
  Query query{{"Action", "kafka-cluster:Connect"},
              {"X-Amz-Algorithm", "AWS4-HMAC-SHA256"},
              {"X-Amz-Credential", credentials.access_key + "/" + scope},
              {"X-Amz-Date", time},
              {"X-Amz-Expires", "900"},
              {"X-Amz-SignedHeaders", "host"}};
  if (!credentials.token.empty()) query["X-Amz-Security-Token"] = credentials.token;
  const std::string canonical =
      "GET\n/\n" + encode_query(query) + "\nhost:" + host + "\n\nhost\n" + sha256_hex("");
  nlohmann::json message{{"version", "2020_10_22"},
                         {"host", host},
                         {"user-agent", "moldau"},
                         {"x-amz-signature", signature_v4(canonical, time, scope, credentials)}};
  for (const auto& [name, value] : query) message[base::to_lower(name)] = value;
  return message.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

std::string format_checksum(std::uint32_t crc32c) {
  std::array<std::byte, 4> bytes{};
  base::store_be(bytes.data(), crc32c);
  return base::to_base64(base::as_text(bytes));
}

}  // namespace s3
