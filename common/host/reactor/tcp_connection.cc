#include "common/host/reactor/tcp_connection.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <algorithm>
#include <chrono>
#include <system_error>

#include "common/base/check.h"
#include "common/host/reactor/reactor_core.h"
#include "common/host/reactor/socket_address.h"
#include "common/io/handshake_failure.h"

namespace host {
namespace {

// OpenSSL may hold most of a record that nobody has counted yet.
constexpr std::size_t kRecordBytesMax = 17 << 10;
constexpr std::size_t kLowWaterMin = 16 << 10;
constexpr std::size_t kLowWaterMax = 256 << 10;
constexpr auto kFlushTime = std::chrono::seconds(5);

std::string reason(const char* operation, int code) {
  return std::string(operation) + ": " + std::generic_category().message(code);
}

int pending_error(int socket) {
  int code = 0;
  socklen_t length = sizeof code;
  getsockopt(socket, SOL_SOCKET, SO_ERROR, &code, &length);
  return code;
}

}  // namespace

TcpConnection::TcpConnection(ReactorCore& reactor, Descriptor socket)
    : reactor_(reactor), socket_(std::move(socket)), peer_(peer_address(socket_.get())) {}

const io::Address& TcpConnection::local() const {
  if (!local_) local_ = local_address(socket_.get());
  return *local_;
}

void TcpConnection::start(std::shared_ptr<io::ConnectionHandler> handler) {
  handler_ = std::move(handler);
  if (handler_ == nullptr) {
    close(false);
    return;
  }
  armed_ = EPOLLIN;
  reactor_.add(socket_.get(), armed_, *this);
}

// --- sending

void TcpConnection::send(base::Bytes bytes) {
  if (state_ != State::kOpen) return;
  queue_.push(std::move(bytes));
  queued();
}

void TcpConnection::send(io::FileSlice slice) {
  if (state_ != State::kOpen) return;
  queue_.push(std::move(slice));
  queued();
}

void TcpConnection::queued() {
  if (queue_.queued_bytes() > reactor_.options.queue_high_bytes) congested_ = true;
  reactor_.mark_dirty(*this);
}

void TcpConnection::flush() {
  CHECK(reactor_.here());
  if (state_ == State::kOpen && !blocked_) write_queue();
}

void TcpConnection::write_queue() {
  std::uint64_t sent = 0;
  const std::uint64_t budget = reactor_.options.send_bytes_per_turn;
  const auto outcome =
      tls_ ? queue_.write_to(*tls_, budget, sent) : queue_.write_to(socket_.get(), budget, sent);
  reactor_.stats.bytes_sent.add(sent);
  if (!outcome) {
    end(outcome.error().what);
    return;
  }
  blocked_ = *outcome == SendQueue::Outcome::kBlocked;
  if (*outcome == SendQueue::Outcome::kBudget) reactor_.mark_dirty(*this);  // goes on next turn
}

// TLS may hold ciphertext that the socket has not taken, although the queue is empty. That counts
// as one byte, so that zero means that everything has been sent. A socket that has become writable
// is no longer blocked, but gets the ciphertext only at the end of the turn.
std::uint64_t TcpConnection::queued_bytes() const {
  const bool awaits_write = (blocked_ || marked_dirty) && !ended();
  if (queue_.empty() && awaits_write && tls_ && tls_->has_output()) return 1;
  return queue_.queued_bytes();
}

void TcpConnection::end_of_turn() {
  if (ended()) return;
  if (!blocked_) write_queue();
  if (ended()) return;
  if (state_ == State::kFlushing) {
    end_when_flushed();
  } else if (congested_ && queue_.queued_bytes() < reactor_.options.queue_low_bytes) {
    congested_ = false;
    reactor_.mark_again(*this);
    handler_->on_drained();
  }
  if (!ended()) watch_events();
}

void TcpConnection::end_when_flushed() {
  if (queue_.empty() && !blocked_) {
    if (tls_) tls_->shutdown();
    discard_received();
    end({});
  } else if (flush_limit_ == nullptr) {
    flush_limit_ = std::make_unique<base::Timer>(
        [this] { end("send: timed out, because the peer is not reading"); });
    reactor_.timers.set(*flush_limit_, reactor_.now + kFlushTime);
  }
}

void TcpConnection::watch_events() {
  if (handler_ == nullptr) return;
  // Reading is watched until bytes arrive that nobody wants: a pause that ends before costs
  // nothing.
  const bool watches_input = reading() || (state_ == State::kOpen && (armed_ & EPOLLIN) != 0);
  const std::uint32_t events = (watches_input ? EPOLLIN : 0U) | (blocked_ ? EPOLLOUT : 0U);
  if (events == armed_) return;
  armed_ = events;
  reactor_.change(socket_.get(), events, *this);
}

// --- receiving

void TcpConnection::pause_reading() {
  CHECK(reactor_.here());
  wants_input_ = false;
}

void TcpConnection::resume_reading() {
  CHECK(reactor_.here());
  if (wants_input_) return;
  wants_input_ = true;
  reactor_.mark_again(*this);
}

void TcpConnection::on_events(std::uint32_t events) {
  if (ended()) return;
  if ((events & (EPOLLIN | EPOLLHUP | EPOLLERR)) != 0) {
    if (reading()) {
      receive();
    } else if ((events & (EPOLLHUP | EPOLLERR)) != 0) {
      const int code = pending_error(socket_.get());
      end(code == 0 ? std::string() : reason("socket", code));
    } else {
      armed_ &= ~static_cast<std::uint32_t>(EPOLLIN);
      reactor_.change(socket_.get(), armed_, *this);
    }
  }
  if ((events & EPOLLOUT) != 0) {
    blocked_ = false;
    reactor_.mark_dirty(*this);
  }
}

void TcpConnection::receive() {
  if (!is_past_handshake()) return;
  input_.open(reactor_.receive_pool);
  const base::MutableBytes room = input_.room();
  const std::size_t asked =
      std::max(wanted_ - std::min(wanted_, input_.size()), reactor_.options.unannounced_bytes_max);
  const auto got =
      read(room.first(std::min({room.size(), asked, reactor_.options.receive_bytes_per_turn})));
  input_.received(got.bytes);
  reactor_.stats.bytes_received.add(got.bytes);
  hand_over();
  if (!got.error.empty()) {
    if (got.error_kind != io::TlsError::Kind::kClosed)
      tls_error_ = std::make_unique<io::TlsError>(got.error_kind, got.error);
    end(got.error);
  } else if (got.ended) {
    close(!queue_.empty() || blocked_);
  } else if (tls_ && tls_->has_input()) {
    reactor_.mark_again(*this);  // epoll does not know of it
  }
}

TlsStream::Read TcpConnection::read(base::MutableBytes to) {
  if (to.empty()) return {};
  if (tls_) return tls_->read(to);
  const ssize_t count = recv(socket_.get(), to.data(), to.size(), MSG_DONTWAIT);
  if (count >= 0) return {.bytes = static_cast<std::size_t>(count), .ended = count == 0};
  if (errno == EAGAIN || errno == EINTR) return {};
  return {.ended = true, .error = reason("recv", errno)};
}

void TcpConnection::begin_tls(const TlsContext& context, const std::string& server) {
  tls_ = std::make_unique<TlsStream>(socket_.get(), context, server);
  is_tls_client_ = true;
  input_.trust_frame_lengths();  // The peer is a server that this process has chosen.
  handshake();
}

bool TcpConnection::is_past_handshake() {
  if (!offer_ && (!tls_ || tls_->is_secured())) return true;
  if (offer_) {
    // Only beginnings wait for their turn: what is begun holds memory, and should end soon.
    if (reactor_.handshakes_left == 0) return false;
    std::byte first{};
    if (recv(socket_.get(), &first, 1, MSG_PEEK | MSG_DONTWAIT) < 0 && errno == EAGAIN)
      return false;
    if (first == kTlsHello) tls_ = std::make_unique<TlsStream>(socket_.get(), *offer_);
    offer_.reset();
    if (!tls_) return true;
    --reactor_.handshakes_left;
  }
  handshake();
  if (tls_->is_secured()) handler_->on_secured(tls_->peer());
  return tls_->is_secured() && reading();
}

void TcpConnection::handshake() {
  const auto shaken = tls_->handshake();
  if (shaken) return reactor_.mark_dirty(*this);
  const io::TlsError& error = shaken.error();
  if (error.kind == io::TlsError::Kind::kClosed) return end({});
  tls_error_ = std::make_unique<io::TlsError>(error);
  reactor_.stats.handshakes_failed.add();
  reactor_.log(is_tls_client_ ? base::Diag::Level::kWarn : base::Diag::Level::kDebug,
               "TLS handshake failed", {{"peer", peer_.to_string()}, {"why", error.what}});
  tls_->shutdown();
  discard_received();
  end(io::HandshakeFailure{error.what, is_tls_client_ ? "" : tls_->refused_subject()}.to_error());
}

void TcpConnection::hand_over() {
  const base::MutableBytes bytes = input_.bytes();
  std::size_t consumed = 0;
  if (!bytes.empty() && bytes.size() >= wanted_) {
    consumed = handler_->on_data(bytes);
    wanted_ = handler_->bytes_wanted();
  }
  if (state_ != State::kOpen) {
    input_.drop(reactor_.receive_pool);
    return;
  }
  if (wanted_ > reactor_.options.frame_bytes_max ||
      bytes.size() - consumed > reactor_.options.frame_bytes_max) {
    input_.drop(reactor_.receive_pool);
    refuse("frame longer than " + std::to_string(reactor_.options.frame_bytes_max) + " bytes");
    return;
  }
  if (input_.keep(reactor_.receive_pool, consumed, wanted_) == ReceiveBuffer::Kept::kOverLimit) {
    refuse("the receive buffer memory is exhausted: " +
           std::to_string(reactor_.receive_pool.held_bytes()) +
           " bytes are held by incomplete frames");
  }
  if (input_.size() > 0 && input_.size() < wanted_) acknowledge_now();
  await_rest();
}

// A peer with Nagle's algorithm holds the rest of a frame back until its beginning is acknowledged.
// The kernel would delay that by 40 ms, hoping to send the acknowledgement with a response.
void TcpConnection::acknowledge_now() {
  const int on = 1;
  setsockopt(socket_.get(), IPPROTO_TCP, TCP_QUICKACK, &on, sizeof on);
}

// A long frame comes in many pieces, and none is worth a wake before the last. A TLS client is the
// exception, because it may send each small record in a packet of its own, as librdkafka does. It
// then fills its congestion window with too few bytes for the kernel to acknowledge them at once.
void TcpConnection::await_rest() {
  if (tls_ && !is_tls_client_) return;
  const std::size_t here = input_.size() + (tls_ ? kRecordBytesMax : 0);
  const std::size_t rest = wanted_ - std::min(wanted_, here);
  const int low_water = rest < kLowWaterMin ? 1 : static_cast<int>(std::min(rest, kLowWaterMax));
  if (std::exchange(low_water_, low_water) == low_water) return;
  setsockopt(socket_.get(), SOL_SOCKET, SO_RCVLOWAT, &low_water, sizeof low_water);
}

void TcpConnection::hand_over_again() {
  if (state_ != State::kOpen) return;
  if (reading() && tls_ && tls_->has_input()) {
    receive();
  } else if (reading() && input_.size() > 0 && input_.size() >= wanted_) {
    input_.open(reactor_.receive_pool);
    hand_over();
  }
  if (reading() && (armed_ & EPOLLIN) == 0) reactor_.mark_dirty(*this);  // to be watched again
}

// --- ending

void TcpConnection::close(bool after_flush) {
  CHECK(reactor_.here());
  if (!after_flush) {
    end({});
  } else if (state_ == State::kOpen) {
    state_ = State::kFlushing;
    reactor_.mark_dirty(*this);
  }
}

void TcpConnection::end(std::string error) {
  if (ended()) return;
  state_ = State::kEnding;
  error_ = std::move(error);
  reactor_.mark_ending(*this);
}

// Ended for what the peer did: the log says who.
void TcpConnection::refuse(std::string why) {
  reactor_.log(base::Diag::Level::kWarn, "connection closed",
               {{"peer", peer_.to_string()}, {"why", why}});
  end(std::move(why));
}

// Unread input would make close() a reset, which may overtake what was just sent.
void TcpConnection::discard_received() {
  shutdown(socket_.get(), SHUT_WR);
  std::byte scrap[16 << 10];
  for (int i = 0; i < 64 && recv(socket_.get(), scrap, sizeof scrap, MSG_DONTWAIT) > 0; ++i) {
  }
}

void TcpConnection::finish() {
  CHECK(state_ == State::kEnding);
  state_ = State::kClosed;
  flush_limit_.reset();
  input_.drop(reactor_.receive_pool);
  queue_.clear();
  if (is_tls_client_ && handler_ != nullptr) report_tls_failure(*handler_);
  if (const auto tls = std::move(tls_)) tls->shutdown();
  // Closing does not remove the socket from epoll while a forked child still has a copy of it.
  if (handler_ != nullptr) reactor_.remove(socket_.get());
  socket_.reset();
  if (const auto handler = std::move(handler_)) handler->on_closed(error_);
}

void TcpConnection::report_tls_failure(io::ConnectionHandler& handler) const {
  auto* client = dynamic_cast<io::TlsClientHandler*>(&handler);
  if (client == nullptr) return;
  if (tls_error_ != nullptr) {
    client->on_tls_failed(*tls_error_);
  } else if (!tls_->is_secured()) {
    client->on_tls_failed({.kind = io::TlsError::Kind::kClosed, .what = ""});
  }
}

}  // namespace host
