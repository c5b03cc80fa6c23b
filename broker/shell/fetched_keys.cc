#include "broker/shell/fetched_keys.h"

#include <httplib.h>

#include "common/host/secret_file.h"

namespace broker::shell {
namespace {

using namespace std::chrono_literals;

// Anybody can name an unknown key: the server hears of it no more often.
constexpr auto kFetchesApart = 1s;
constexpr auto kFetchAgainAfter = 10s;
constexpr auto kFetchPatience = 4s;
constexpr std::size_t kKeySetBytesMax = 1 << 20;

std::expected<std::string, std::string> download(const config::KeySetSettings& from) {
  const std::size_t path = std::min(from.url.find('/', from.url.find("://") + 3), from.url.size());
  httplib::Client client(from.url.substr(0, path));
  if (!client.is_valid()) return std::unexpected("it is no URL");
  client.set_connection_timeout(kFetchPatience);
  client.set_read_timeout(kFetchPatience);
  if (!from.ca_file.empty()) client.set_ca_cert_path(from.ca_file);
  if (!from.token_file.empty()) {
    const auto token = host::read_secret(from.token_file);
    if (!token) return token;
    client.set_bearer_token_auth(*token);
  }
  std::string body;
  const auto until = std::chrono::steady_clock::now() + 2 * kFetchPatience;
  const auto answer = client.Get(path == from.url.size() ? "/" : from.url.substr(path),
                                 [&](const char* bytes, std::size_t size) {
                                   return body.append(bytes, size).size() <= kKeySetBytesMax &&
                                          std::chrono::steady_clock::now() < until;
                                 });
  if (!answer) return std::unexpected("the request failed: " + httplib::to_string(answer.error()));
  if (answer->status != 200)
    return std::unexpected("the answer is HTTP " + std::to_string(answer->status));
  return body;
}

std::expected<std::string, std::string> key_set_text(const config::KeySetSettings& from) {
  if (from.url.starts_with("file:"))
    return host::read_small_file(from.url.substr(from.url.starts_with("file://") ? 7 : 5));
  try {
    return download(from);
  } catch (const std::exception& error) {  // httplib has no other way to tell
    return std::unexpected(error.what());
  }
}

}  // namespace

FetchedKeys::~FetchedKeys() {
  {
    const base::Lock lock(mutex_);
    is_ending_ = true;
  }
  wake_.notify_all();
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
    if (!fetched)
      diag_.error("access", "the key set cannot be fetched", {{"why", fetched.error()}});
    rest = std::chrono::milliseconds(settings_.refresh_ms) - kFetchesApart;
    if (!fetched || settings_.url.starts_with("file:"))
      rest = std::min<base::Duration>(rest, kFetchAgainAfter);
  }
}

std::expected<void, std::string> FetchedKeys::fetch() {
  const auto text = key_set_text(settings_);
  auto keys = text ? auth::parse_key_set(*text) : std::unexpected(text.error());
  if (!keys) return std::unexpected(settings_.url + ": " + keys.error());
  keys_ = std::make_shared<const auth::KeySet>(*std::move(keys));
  return {};
}

}  // namespace broker::shell
