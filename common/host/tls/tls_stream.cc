#include "common/host/tls/tls_stream.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/socket.h>

#include <algorithm>
#include <system_error>
#include <tuple>
#include <utility>

#include "common/auth/acl.h"
#include "common/base/check.h"
#include "common/host/tls/certificate.h"
#include "common/host/tls/tls_context.h"

namespace host {
namespace {

// Of one recv: it stays in the processor's cache until it is decrypted.
constexpr std::size_t kReceiveBytes = 256 << 10;
constexpr std::size_t kHandshakeReceiveBytes = 16 << 10;
// In one read(), so that records without content do not hold the thread.
constexpr int kReceivesMax = 8;
constexpr std::size_t kRecordBytes = 16 << 10;
constexpr std::size_t kRefusedSubjectBytesMax = 1 << 10;

thread_local std::string received;
thread_local std::string spare_output;

io::TlsError::Kind kind_of(unsigned long error, long verdict) {
  using enum io::TlsError::Kind;
  if (ERR_GET_LIB(error) == ERR_LIB_SSL && ERR_GET_REASON(error) >= SSL_AD_REASON_OFFSET)
    return kAlert;
  if (ERR_GET_REASON(error) != SSL_R_CERTIFICATE_VERIFY_FAILED && verdict == X509_V_OK)
    return kProtocol;
  const bool is_wrong_host =
      verdict == X509_V_ERR_HOSTNAME_MISMATCH || verdict == X509_V_ERR_IP_ADDRESS_MISMATCH;
  return is_wrong_host ? kWrongHost : kUntrusted;
}

}  // namespace

TlsStream::TlsStream(int socket, const TlsContext& context)
    : ssl_(SSL_new(context.current().get())), context_(&context), socket_(socket) {
  static const BIO_METHOD* const kMethod = [] {
    BIO_METHOD* method = BIO_meth_new(BIO_TYPE_SOURCE_SINK, "moldau");
    BIO_meth_set_read(method, give_input);
    BIO_meth_set_write(method, take_output);
    BIO_meth_set_ctrl(method,
                      [](BIO*, int what, long, void*) { return what == BIO_CTRL_FLUSH ? 1L : 0L; });
    return method;
  }();
  BIO* bio = BIO_new(kMethod);
  CHECK(ssl_ != nullptr && bio != nullptr);
  BIO_set_data(bio, this);
  BIO_set_init(bio, 1);
  SSL_set_bio(ssl_, bio, bio);
  SSL_set_mode(ssl_, SSL_MODE_RELEASE_BUFFERS);
  SSL_set_verify(ssl_, SSL_get_verify_mode(ssl_), on_verified);
}

TlsStream::TlsStream(int socket, TlsOffer offer)
    : TlsStream(socket, offer.clients != nullptr ? *offer.clients : *offer.nodes) {
  nodes_ = offer.nodes;
  SSL_set_accept_state(ssl_);
}

TlsStream::TlsStream(int socket, const TlsContext& context, const std::string& server)
    : TlsStream(socket, context) {
  SSL_set_connect_state(ssl_);
  if (context.node()) {
    SSL_set_tlsext_host_name(ssl_, kNodeServerName);
  } else if (!auth::canonical_address(server)) {
    SSL_set_tlsext_host_name(ssl_, server.c_str());
  }
  if (context.checks_host())
    has_failed_ = server.empty() || SSL_set1_host(ssl_, server.c_str()) != 1;
}

TlsStream::~TlsStream() { SSL_free(ssl_); }

int TlsStream::on_hello(SSL* ssl, int*, void*) {
  auto& self = *static_cast<TlsStream*>(BIO_get_data(SSL_get_rbio(ssl)));
  const unsigned char* names = nullptr;
  std::size_t size = 0;
  if (self.nodes_ == nullptr ||
      SSL_client_hello_get0_ext(ssl, TLSEXT_TYPE_server_name, &names, &size) != 1 ||
      !std::string_view(reinterpret_cast<const char*>(names), size).ends_with(kNodeServerName)) {
    return SSL_CLIENT_HELLO_SUCCESS;
  }
  if (SSL_set_SSL_CTX(ssl, self.nodes_->current().get()) == nullptr) return SSL_CLIENT_HELLO_ERROR;
  SSL_set_verify(ssl, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  self.context_ = self.nodes_;
  return SSL_CLIENT_HELLO_SUCCESS;
}

// OpenSSL keeps no certificate that it has refused.
int TlsStream::on_verified(int is_good, X509_STORE_CTX* check) {
  if (is_good != 0) return is_good;
  const auto* ssl =
      static_cast<SSL*>(X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx()));
  static_cast<TlsStream*>(BIO_get_data(SSL_get_rbio(ssl)))->refused_subject_ =
      subject_of(*X509_STORE_CTX_get0_cert(check)).substr(0, kRefusedSubjectBytesMax);
  return is_good;
}

std::expected<void, io::TlsError> TlsStream::handshake() {
  using enum io::TlsError::Kind;
  if (has_failed_) {
    return std::unexpected(io::TlsError{
        kWrongHost, "the server's host name cannot be used to verify its certificate"});
  }
  Read outcome;
  receive(kHandshakeReceiveBytes, outcome);
  if (outcome.ended) return std::unexpected(io::TlsError{kClosed, ""});
  ERR_clear_error();
  const int result = SSL_do_handshake(ssl_);
  keep_input();
  if (result != 1) {
    if (SSL_get_error(ssl_, result) == SSL_ERROR_WANT_READ) return {};
    return std::unexpected(failure());
  }
  if (const auto& own = context_->node()) {
    const auto other = peer().node;
    if (!other || other->cluster != own->cluster ||
        (SSL_is_server(ssl_) == 0 && other->role != base::NodeRole::kBroker)) {
      if (const X509* shown = SSL_get0_peer_certificate(ssl_))
        refused_subject_ = subject_of(*shown).substr(0, kRefusedSubjectBytesMax);
      return std::unexpected(io::TlsError{
          kUntrusted, "the certificate does not belong to a broker of moldau://" + own->cluster});
    }
  }
  // Connections between nodes are few and busy, so they keep OpenSSL's two buffers.
  if (context_->node()) SSL_clear_mode(ssl_, SSL_MODE_RELEASE_BUFFERS);
  is_secured_ = true;
  return {};
}

io::PeerIdentity TlsStream::peer() const {
  const X509* certificate = SSL_get0_peer_certificate(ssl_);
  if (certificate == nullptr) return {};
  // What the clients' authority has signed makes no node.
  return {subject_of(*certificate), context_->node() ? node_of(*certificate) : std::nullopt};
}

// True when the socket may have more.
bool TlsStream::receive(std::size_t bytes, Read& outcome) {
  if (!input_.empty()) return true;
  received.resize(kReceiveBytes);
  const ssize_t count = recv(socket_, received.data(), bytes, MSG_DONTWAIT);
  if (count > 0) input_ = {received.data(), static_cast<std::size_t>(count)};
  if (count < 0 && errno != EAGAIN && errno != EINTR)
    outcome.error = "recv: " + std::generic_category().message(errno);
  outcome.ended = count == 0 || !outcome.error.empty();
  return input_.size() == bytes;
}

void TlsStream::keep_input() {
  if (input_.empty() && kept_.empty()) return;
  std::string(input_).swap(kept_);
  input_ = kept_;
}

TlsStream::Read TlsStream::read(base::MutableBytes to) {
  Read outcome;
  if (ERR_peek_error() != 0) ERR_clear_error();  // Clearing an empty queue is not cheap.
  for (int receives = kReceivesMax; outcome.bytes < to.size();) {
    const std::size_t room = to.size() - outcome.bytes;
    if (!has_input()) {
      if (receives-- == 0) break;
      // Little more than fits, headers of records counted: what is left over is copied.
      if (!receive(std::min(room + room / 512 + 1024, kReceiveBytes), outcome)) receives = 0;
      if (input_.empty()) break;
    }
    std::size_t count = 0;
    if (SSL_read_ex(ssl_, to.data() + outcome.bytes, room, &count) == 1) {
      outcome.bytes += count;
    } else if (const int why = SSL_get_error(ssl_, 0); why != SSL_ERROR_WANT_READ) {
      if (why != SSL_ERROR_ZERO_RETURN) {
        io::TlsError error = failure();
        outcome.error = std::move(error.what);
        outcome.error_kind = error.kind;
      }
      outcome.ended = true;
      break;
    }
  }
  keep_input();
  return outcome;
}

bool TlsStream::has_input() const { return !input_.empty() || SSL_pending(ssl_) > 0; }

std::expected<void, std::string> TlsStream::write(base::BytesView bytes) {
  std::size_t count = 0;
  if (bytes.empty() || SSL_write_ex(ssl_, bytes.data(), bytes.size(), &count) == 1) return {};
  return std::unexpected(failure().what);
}

std::expected<bool, std::string> TlsStream::flush() {
  if (output_.empty()) return true;
  const ssize_t count = send(socket_, output_.data(), output_.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
  if (count < 0 && errno != EAGAIN && errno != EINTR)
    return std::unexpected("send: " + std::generic_category().message(errno));
  std::string used = output_.substr(static_cast<std::size_t>(std::max<ssize_t>(count, 0)));
  used.swap(output_);
  used.clear();
  if (used.capacity() > spare_output.capacity()) used.swap(spare_output);
  return output_.empty();
}

void TlsStream::shutdown() {
  if (is_secured_ && !std::exchange(has_failed_, true)) SSL_shutdown(ssl_);
  ERR_clear_error();
  std::ignore = flush();
}

int TlsStream::give_input(BIO* bio, char* to, int size) {
  std::string_view& input = static_cast<TlsStream*>(BIO_get_data(bio))->input_;
  BIO_clear_retry_flags(bio);
  if (input.empty()) {
    BIO_set_retry_read(bio);
    return -1;
  }
  const std::size_t count = input.copy(to, static_cast<std::size_t>(size));
  input.remove_prefix(count);
  return static_cast<int>(count);
}

int TlsStream::take_output(BIO* bio, const char* from, int size) {
  std::string& output = static_cast<TlsStream*>(BIO_get_data(bio))->output_;
  const auto bytes = static_cast<std::size_t>(size);
  // A peer can ask for alerts and never read them.
  if (output.size() > 4 * kReceiveBytes) return -1;
  if (output.empty() && bytes >= kRecordBytes) output.swap(spare_output);
  output.append(from, bytes);
  return size;
}

io::TlsError TlsStream::failure() {
  has_failed_ = true;
  const long verdict = SSL_get_verify_result(ssl_);
  io::TlsError error{.kind = kind_of(ERR_peek_error(), verdict), .what = openssl_error()};
  if (verdict != X509_V_OK)
    error.what += std::string(": ") + X509_verify_cert_error_string(verdict);
  return error;
}

}  // namespace host
