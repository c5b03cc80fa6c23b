#include "broker/shell/security/fetched_keys.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "broker/shell/security/key_set_download.h"
#include "common/host/http/http_client.h"
#include "common/host/secret_file.h"
#include "common/host/system_clock.h"

namespace broker::shell {
namespace {

// Anybody can cause a fetch by naming an unknown key, so fetches are at least this far apart.
constexpr std::chrono::seconds kFetchesApart{1};
constexpr std::chrono::seconds kFetchAgainAfter{10};

std::expected<std::string, std::string> key_set_text(io::HttpClient& client,
                                                     const config::KeySetSettings& from) {
  if (from.url.starts_with("file:"))
    return host::read_small_file(from.url.substr(from.url.starts_with("file://") ? 7 : 5));
  auto token = from.token_file.empty() ? "" : host::read_secret(from.token_file);
  if (!token) return token;
  return download_key_set(client, host::SystemClock(), from.url, *token);
}

}  // namespace

FetchedKeys::FetchedKeys(config::KeySetSettings settings, base::Diag& diag)
    : settings_(std::move(settings)),
      diag_(diag),
      client_(
          host::make_http_client({.tls = {.ca_file = settings_.ca_file}, .escapes_urls = true})) {}

FetchedKeys::~FetchedKeys() {
  {
    const base::Lock lock(mutex_);
    is_ending_ = true;
  }
  wake_.notify_all();
  client_->cancel();
  if (thread_.joinable()) thread_.join();
}

std::expected<void, std::string> FetchedKeys::start() {
  for (const std::string& path : {settings_.ca_file, settings_.token_file}) {
    if (const auto read = host::read_secret(path); !path.empty() && !read)
      return std::unexpected(read.error());
  }
  if (settings_.url.starts_with("file:")) {
    if (auto read = fetch(); !read) return read;
  }
  thread_ = std::thread([this] { run(); });
  return {};
}

std::uint64_t FetchedKeys::fetch_soon() {
  const base::Lock lock(mutex_);
  is_wanted_ = true;
  wake_.notify_all();
  return begun_ + 1;
}

void FetchedKeys::run() {
  for (base::Duration rest{};;) {
    {
      base::Lock lock(mutex_);
      if (begun_ > 0) wake_.wait_for(lock, kFetchesApart, [this] { return is_ending_; });
      wake_.wait_for(lock, rest, [this] { return is_ending_ || is_wanted_; });
      if (is_ending_) return;
      is_wanted_ = false;
      ++begun_;
    }
    const auto fetched = fetch();
    ++fetches_;
    if (const base::Lock lock(mutex_); is_ending_) return;  // A cancelled fetch is no error.
    if (!fetched)
      diag_.error("access", "the JWKS key set cannot be fetched or used",
                  {{"why", fetched.error()}});
    rest = std::chrono::milliseconds(settings_.refresh_ms) - kFetchesApart;
    if (!fetched || settings_.url.starts_with("file:"))
      rest = std::min<base::Duration>(rest, kFetchAgainAfter);
  }
}

std::expected<void, std::string> FetchedKeys::fetch() {
  const auto text = key_set_text(*client_, settings_);
  auto keys = text ? auth::parse_key_set(*text) : std::unexpected(text.error());
  if (!keys) return std::unexpected(settings_.url + ": " + keys.error());
  keys_ = std::make_shared<const auth::KeySet>(*std::move(keys));
  if (!keys_.load()->empty()) return {};
  return std::unexpected(settings_.url +
                         ": the JWKS has no usable signing key (RSA with at least 2048 bits, or "
                         "EC), so every token is refused");
}

}  // namespace broker::shell
