#include "common/s3/failure.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <string_view>
#include <utility>

namespace s3 {
namespace {

using FailureKind = io::ObjectError::Kind;

constexpr auto kKindsByCode = std::to_array<std::pair<std::string_view, FailureKind>>({
    {"NoSuchKey", FailureKind::kNoSuchKey},
    {"NoSuchBucket", FailureKind::kNoSuchBucket},
    {"InvalidBucketName", FailureKind::kNoSuchBucket},
    {"AccessDenied", FailureKind::kDenied},
    {"InvalidAccessKeyId", FailureKind::kWrongKey},
    {"SignatureDoesNotMatch", FailureKind::kWrongKey},
    {"ExpiredToken", FailureKind::kWrongKey},
    {"InvalidToken", FailureKind::kWrongKey},
    {"InvalidTokenId", FailureKind::kWrongKey},
    {"TokenRefreshRequired", FailureKind::kWrongKey},
    {"RequestTimeTooSkewed", FailureKind::kClockSkew},
    {"AuthorizationHeaderMalformed", FailureKind::kWrongEndpoint},
    {"IllegalLocationConstraintException", FailureKind::kWrongEndpoint},
    {"InvalidRegion", FailureKind::kWrongEndpoint},
    {"InvalidRange", FailureKind::kInvalidRange},
    // The bytes were damaged or delayed on their way.
    {"BadDigest", FailureKind::kUnavailable},
    {"XAmzContentChecksumMismatch", FailureKind::kUnavailable},
    {"XAmzContentSHA256Mismatch", FailureKind::kUnavailable},
    {"IncompleteBody", FailureKind::kUnavailable},
    {"RequestTimeout", FailureKind::kUnavailable},
    // The server has a passing problem, although the status may not say so.
    {"OperationAborted", FailureKind::kUnavailable},
    {"Throttling", FailureKind::kUnavailable},
    {"IDPCommunicationError", FailureKind::kUnavailable},
    // These are Google's.
    {"InvalidSecurity", FailureKind::kWrongKey},
    // These are Azure's. Another upload of the same key discards the blocks of ours.
    {"BlobNotFound", FailureKind::kNoSuchKey},
    {"ContainerNotFound", FailureKind::kNoSuchBucket},
    {"AuthenticationFailed", FailureKind::kWrongKey},
    {"KeyBasedAuthenticationNotPermitted", FailureKind::kWrongKey},
    {"AccountRequiresHttps", FailureKind::kWrongEndpoint},
    {"Md5Mismatch", FailureKind::kUnavailable},
    {"InvalidBlockList", FailureKind::kUnavailable},
});

// A 404 without a code may come from a proxy, so it never means that a key does not exist.
FailureKind kind_of_status(int status, bool has_code) {
  if (status == 301 || status == 302 || status == 308) return FailureKind::kWrongEndpoint;
  if (status == 401) return FailureKind::kWrongKey;
  if (status == 403) return FailureKind::kDenied;
  if (status == 416) return FailureKind::kInvalidRange;
  if (status == 408 || status == 429 || status == 307) return FailureKind::kUnavailable;
  if (status < 300 || (status >= 500 && status != 501)) return FailureKind::kUnavailable;
  return has_code || status != 400 ? FailureKind::kRefused : FailureKind::kWrongEndpoint;
}

std::string_view explanation_of(FailureKind kind) {
  if (kind == FailureKind::kNoSuchKey) return "the object does not exist";
  if (kind == FailureKind::kNoSuchBucket) return "the bucket does not exist";
  if (kind == FailureKind::kDenied) return "access is denied";
  if (kind == FailureKind::kWrongKey) return "the server does not accept the credentials";
  if (kind == FailureKind::kClockSkew) return "this machine's clock differs from the server's";
  if (kind == FailureKind::kWrongEndpoint) return "the endpoint or the region is wrong";
  if (kind == FailureKind::kInvalidRange) return "the range starts after the object's end";
  if (kind == FailureKind::kUnavailable) return "the server could not complete the request";
  return "the server refused the request";
}

}  // namespace

Failure failure_of(const io::HttpError& error) {
  using Kind = io::HttpError::Kind;
  const std::string cause = error.to_string();
  switch (error.kind) {
    case Kind::kInvalidUrl:
    case Kind::kInvalidCa:
    case Kind::kInvalidClientCertificate:
    case Kind::kUntrustedServer:
    case Kind::kRedirect:
      return {.kind = FailureKind::kWrongEndpoint, .cause = cause};
    case Kind::kInvalidHeader:
    case Kind::kTooLarge:
      return {.kind = FailureKind::kRefused, .cause = cause};
    case Kind::kUnreadableFile:
      return {.kind = FailureKind::kLocalFile, .cause = cause, .file_errno = EIO};
    case Kind::kConnect:
    case Kind::kHandshake:
    case Kind::kTimeout:
    case Kind::kClosed:
    case Kind::kMalformedResponse:
    case Kind::kCancelled:
      return {.kind = FailureKind::kUnavailable, .cause = cause};
  }
  std::unreachable();
}

Failure failure_of(const io::HttpResponse& response) {
  ErrorDocument error = parse_error(response.body).value_or(ErrorDocument{});
  if (error.code.empty()) error.code = printable(response.header("x-ms-error-code"));
  if (error.region.empty()) error.region = printable(response.header("x-amz-bucket-region"));
  return failure_of(response.status, error);
}

Failure failure_of(int status, const ErrorDocument& error) {
  const auto known = std::ranges::find(kKindsByCode, std::string_view(error.code),
                                       [](const auto& row) { return row.first; });
  const FailureKind kind =
      known != kKindsByCode.end() ? known->second : kind_of_status(status, !error.code.empty());
  std::string cause(explanation_of(kind));
  if (kind == FailureKind::kWrongEndpoint && !error.region.empty())
    cause += "; the bucket is in the region " + error.region;
  cause += " (HTTP " + std::to_string(status);
  cause += error.code.empty() ? ", not a response of an object store" : " " + error.code;
  if (!error.message.empty()) cause += ": " + error.message;
  return {.kind = kind, .cause = cause + ")", .code = error.code};
}

}  // namespace s3
