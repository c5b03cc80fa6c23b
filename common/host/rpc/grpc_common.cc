#include "common/host/rpc/grpc_common.h"

#include <grpc/support/log.h>
#include <openssl/crypto.h>
#include <unistd.h>
#if __has_feature(address_sanitizer)
#include <sanitizer/lsan_interface.h>
#endif

#include <algorithm>
#include <atomic>
#include <charconv>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <utility>
#include <vector>

namespace host::grpc_detail {
namespace {

// gRPC's threads are never joined, and may be in a TLS handshake while the process exits. So
// OpenSSL must not free its global state at exit. It accepts this option only before its first use.
[[maybe_unused]] const int kOpenSslOutlivesMain =
    OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);

// That option comes too late if a shared library has used OpenSSL while it was loaded, as
// cpp-httplib does. So the process ends after our own static destructors, and before those of the
// shared libraries.
[[gnu::constructor(101)]] void skip_library_destructors() {
  on_exit(
      [](int status, void*) {
        std::fflush(nullptr);
#if __has_feature(address_sanitizer)
        __lsan_do_leak_check();
#endif
        _exit(status);
      },
      nullptr);
}

thread_local LogCapture* capture = nullptr;

using TellFailure = std::function<void(const std::string&)>;

// Never destroyed, because gRPC's threads may log while the process exits.
std::atomic<std::shared_ptr<const TellFailure>>& handshake_watcher() {
  static auto* const kWatcher = new std::atomic<std::shared_ptr<const TellFailure>>();
  return *kWatcher;
}

// What follows `start`, without the attributes that gRPC appends. Empty if there is no `start`.
std::string_view text_after(std::string_view text, std::string_view start) {
  const std::size_t at = text.find(start);
  if (at == std::string_view::npos) return {};
  text.remove_prefix(at + start.size());
  return text.substr(0, text.find(" {"));
}

// OpenSSL's reason is in one line. A later one, which only servers write, gives up the connection.
void find_failed_handshake(std::string_view message) {
  thread_local std::string of_openssl;
  if (message.starts_with("Handshake failed with fatal error")) {
    message.remove_suffix(message.ends_with('.') ? 1 : 0);
    of_openssl = message.substr(message.rfind(':') + 1);
  }
  const auto tell = handshake_watcher().load();
  if (tell == nullptr || !message.starts_with("Handshaking failed: ")) return;
  const std::string reason = std::exchange(of_openssl, {});
  const std::string_view own = text_after(message, "Custom verification check failed with error: ");
  if (!own.empty()) {
    (*tell)(std::string(own.starts_with("UNAUTHENTICATED: ") ? own.substr(17) : own));
  } else if (message.contains("tsi_error")) {  // otherwise the peer just left
    (*tell)(reason.empty() ? "the TLS library refused it" : reason);
  }
}

void log_line(gpr_log_func_args* line) {
  find_failed_handshake(line->message);
  if (capture != nullptr && line->severity == GPR_LOG_SEVERITY_ERROR) capture->add(line->message);
}

int code_of(const grpc::Status& status, bool left) {
  switch (status.error_code()) {
    case grpc::StatusCode::UNAVAILABLE:
      return left ? ECONNRESET : ECONNREFUSED;
    case grpc::StatusCode::DEADLINE_EXCEEDED:
      return ETIMEDOUT;
    case grpc::StatusCode::CANCELLED:
      return left ? ECONNRESET : ECANCELED;
    case grpc::StatusCode::ABORTED:
      return ECONNRESET;
    case grpc::StatusCode::UNIMPLEMENTED:
      return ENOSYS;
    case grpc::StatusCode::RESOURCE_EXHAUSTED:
      return EMSGSIZE;
    default:
      return EIO;
  }
}

}  // namespace

grpc::ByteBuffer to_buffer(const std::string& bytes) {
  const grpc::Slice slice(bytes.data(), bytes.size());
  return grpc::ByteBuffer(&slice, 1);
}

std::optional<std::string> to_string(const grpc::ByteBuffer& buffer) {
  std::vector<grpc::Slice> slices;
  if (!buffer.Dump(&slices).ok()) return std::nullopt;
  std::string out;
  out.reserve(buffer.Length());
  for (const auto& each : slices) {
    out.append(reinterpret_cast<const char*>(each.begin()), each.size());
  }
  return out;
}

grpc::Status to_status(const io::IoError& error) {
  const auto code =
      error.code == ENOSYS ? grpc::StatusCode::UNIMPLEMENTED : grpc::StatusCode::UNKNOWN;
  return {code, error.what, std::to_string(error.code)};
}

io::IoError to_error(const grpc::Status& status, bool left, const std::string& what) {
  const std::string& details = status.error_details();
  int code = 0;
  std::from_chars(details.data(), details.data() + details.size(), code);
  if (code > 0 && code < 4096) return {code, status.error_message()};
  return {code_of(status, left), what + ": " + status.error_message()};
}

LogCapture::LogCapture() { capture = this; }
LogCapture::~LogCapture() { capture = nullptr; }
void LogCapture::add(const char* message) {
  if (text_.size() > 2000) return;
  if (!text_.empty()) text_ += "; ";
  text_ += message;
}

void silence_grpc_log() { gpr_set_log_function(log_line); }

void watch_handshakes(TellFailure tell) {
  handshake_watcher() = std::make_shared<const TellFailure>(std::move(tell));
  gpr_set_log_verbosity(GPR_LOG_SEVERITY_DEBUG);
}

std::string host_of(std::string peer) {
  peer.erase(0, peer.find(':') + 1);
  peer.erase(std::min(peer.rfind(':'), peer.size()));
  for (const std::string_view bracket : {"%5B", "%5D", "[", "]"}) {
    if (const std::size_t at = peer.find(bracket); at != std::string::npos)
      peer.erase(at, bracket.size());
  }
  return peer;
}

}  // namespace host::grpc_detail
