#include "broker/shell/security/key_set_download.h"

#include <chrono>
#include <utility>

#include "common/io/http_redirect.h"

namespace broker::shell {
namespace {

constexpr std::chrono::seconds kKeySetWaitTimeout{4};
constexpr std::chrono::seconds kKeySetTimeout{8};
constexpr std::size_t kKeySetBytesMax = std::size_t{1} << 20U;
constexpr int kKeySetRedirectsMax = 5;

std::string download_error(const io::HttpError& error, const std::string& url) {
  using Kind = io::HttpError::Kind;
  if (error.kind == Kind::kInvalidUrl) return error.to_string();
  if (error.kind == Kind::kRedirect) return error.detail;
  return "the request to " + io::HttpUrl::split(url).origin +
         " failed: " + (error.kind == Kind::kUntrustedServer ? error.detail : error.to_string());
}

}  // namespace

std::expected<std::string, std::string> download_key_set(io::HttpClient& client,
                                                         const io::Clock& clock,
                                                         const std::string& url,
                                                         const std::string& token) {
  io::HttpRequest request{.url = url,
                          .timeout = kKeySetTimeout,
                          .connect_timeout = kKeySetWaitTimeout,
                          .idle_timeout = kKeySetWaitTimeout,
                          .response_bytes_max = kKeySetBytesMax};
  if (!token.empty()) request.headers.emplace_back("Authorization", "Bearer " + token);
  auto response = io::get_with_redirects(client, clock, request, kKeySetRedirectsMax);
  if (!response) return std::unexpected(download_error(response.error(), request.url));
  if (response->status != 200)
    return std::unexpected("the server answered with HTTP status " +
                           std::to_string(response->status));
  return std::move(response->body);
}

}  // namespace broker::shell
