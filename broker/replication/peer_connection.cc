#include "broker/replication/peer_connection.h"

#include <algorithm>
#include <utility>

#include "broker/replication/peer_versions.h"
#include "common/base/backoff.h"
#include "common/base/level.h"
#include "common/base/mutant.h"
#include "common/client/connection.h"

namespace broker {
namespace {

constexpr std::size_t kLargeResponseBytes = 64 << 10;
constexpr int kTimeoutFactorMax = 64;

io::IoError io_error_of(const client::Error& error) {
  if (error.system_code != 0) return {.code = error.system_code, .what = error.what};
  return {.code = error.kind == client::Error::Kind::kProtocol ? EBADMSG : ECONNRESET,
          .what = error.what};
}

client::ConnectionOptions connection_options_of(const PeerConnection::Options& options) {
  if (options.foreign) return options.foreign->connection;
  return {.client_id = options.client_id, .response_bytes_max = options.frame_bytes_max};
}

}  // namespace

// What outlives the PeerConnection in late callbacks: those find `over` set and do nothing.
class PeerConnection::Link final : public std::enable_shared_from_this<Link> {
 public:
  Link(io::Executor& runs, io::Net& connects, base::Diag& tells, base::Random draws, Options given)
      : executor(runs),
        net(connects),
        diag(tells),
        random(draws),
        options(std::move(given)),
        connection_options(
            std::make_shared<client::ConnectionOptions>(connection_options_of(options))),
        retry([this] { connect(); }),
        overdue([this] { on_timeout(); }) {}

  void send(std::int16_t key, Encode encode, Answer answer);
  void redirect(const io::Address& to);
  void abort();
  void end();
  void forget_failures();

  io::Executor& executor;
  io::Net& net;
  base::Diag& diag;
  base::Random random;
  const Options options;
  const std::shared_ptr<const client::ConnectionOptions> connection_options;
  io::Address address;
  base::Backoff backoff{options.backoff_first, options.backoff_most};

  bool is_open() const { return stream != nullptr && stream->is_open(); }

 private:
  struct Pending {
    std::int16_t key;
    Encode encode;
    Answer answer;
    base::Instant called_at;
  };
  void connect_when_due();
  void connect();
  void transmit(Pending& call);
  void give_up_soon(io::IoError error);
  void on_response(base::BytesView body, std::int16_t version);
  void watch_front();
  void on_timeout();
  // The stream is of no use any more; every call is answered.
  void fail(const io::IoError& error);
  void drop_stream();

  bool over = false;
  std::deque<Pending> pending;
  // It is connecting or open. Once it is dropped, it calls nothing here.
  std::shared_ptr<client::Connection> stream;
  bool connecting_soon = false;
  std::uint64_t aborts = 0;
  // The factor applies while a large response is arriving. It stays until a response of about the
  // size that timed out arrives in the normal time.
  int timeout_factor = 1;
  std::size_t timed_out_bytes = 0;
  base::Instant rest_until{};
  base::Timer retry;
  base::Timer overdue;
};

void PeerConnection::Link::send(std::int16_t key, Encode encode, Answer answer) {
  Pending& last =
      pending.emplace_back(Pending{key, std::move(encode), std::move(answer), executor.now()});
  if (is_open()) {
    transmit(last);
  } else {
    connect_when_due();
  }
  watch_front();
}

void PeerConnection::Link::transmit(Pending& call) {
  const std::int16_t level = options.level ? options.level() : base::kFirstLevel;
  const auto version = options.foreign ? stream->common_version(call.key, options.foreign->versions)
                                       : agree(call.key, level, stream->capabilities());
  if (!version) {
    return give_up_soon(
        {EPROTONOSUPPORT, address.to_string() + " serves API " + std::to_string(call.key) +
                              " in no version that this release supports at feature version " +
                              std::to_string(level)});
  }
  const auto sent =
      stream->send({.api_key = call.key,
                    .version = *version,
                    .answer =
                        [this, in = *version](const client::Try<base::BytesView>& body) {
                          if (body) on_response(*body, in);
                        }},
                   std::exchange(call.encode, nullptr));
  if (!sent) give_up_soon({EINVAL, sent.error().what});
}

// Nobody is answered from within call().
void PeerConnection::Link::give_up_soon(io::IoError error) {
  executor.post([self = shared_from_this(), of = stream, error = std::move(error)] {
    if (self->stream == of) self->fail(error);
  });
}

void PeerConnection::Link::connect_when_due() {
  if (over || stream != nullptr || retry.is_set() || connecting_soon) return;
  if (rest_until > executor.now()) return executor.timers().set(retry, rest_until);
  // Never from within call(): a refusal may come at once.
  connecting_soon = true;
  executor.post([self = shared_from_this()] {
    self->connecting_soon = false;
    self->connect();
  });
}

void PeerConnection::Link::connect() {
  if (over || stream != nullptr || pending.empty()) return;
  const auto fresh =
      std::make_shared<client::Connection>(executor, net, address, connection_options);
  stream = fresh;
  fresh->when_settled([this] {
    if (!is_open()) return;
    for (Pending& each : pending) transmit(each);
  });
  fresh->when_failed([this](const client::Error& error) { fail(io_error_of(error)); });
  fresh->open(std::nullopt);  // The deadline of the first call limits this too.
}

void PeerConnection::Link::on_response(base::BytesView body, std::int16_t version) {
  const auto self = shared_from_this();  // The caller may destroy the PeerConnection.
  Pending first = std::move(pending.front());
  pending.pop_front();
  backoff.reset();
  rest_until = {};
  if (timeout_factor > 1 && 2 * body.size() >= timed_out_bytes &&
      executor.now() < first.called_at + options.request_timeout)
    timeout_factor = 1;
  watch_front();
  wire::Reader in(body);
  if (first.answer(&in, version, {})) return;
  pending.push_front(std::move(first));
  fail({EBADMSG, address.to_string() + ": a malformed response: " + in.error()});
}

void PeerConnection::Link::watch_front() {
  if (pending.empty()) return overdue.cancel();
  executor.timers().set(overdue, pending.front().called_at + options.request_timeout);
}

void PeerConnection::Link::on_timeout() {
  const std::size_t bytes = stream != nullptr ? stream->arriving_bytes() : 0;
  if (bytes < kLargeResponseBytes || MUTANT("peer-never-waits-longer")) {
    return fail({ETIMEDOUT, "no answer from " + address.to_string()});
  }
  const base::Instant extended =
      pending.front().called_at + options.request_timeout * timeout_factor;
  if (executor.now() < extended) return executor.timers().set(overdue, extended);
  timed_out_bytes = bytes;
  timeout_factor = std::min(2 * timeout_factor, kTimeoutFactorMax);
  const std::string why = "a response of " + std::to_string(bytes) + " bytes from " +
                          address.to_string() + " did not arrive completely before the timeout";
  diag.warn("peer", "the connection to a broker is slow or has stalled", {{"error", why}});
  fail({ETIMEDOUT, why});
}

void PeerConnection::Link::fail(const io::IoError& error) {
  const auto self = shared_from_this();
  const std::uint64_t aborts_before = aborts;
  const bool was_needed = !pending.empty();
  drop_stream();
  if (was_needed) {
    rest_until = executor.now() + backoff.next(random);
    // A broker that restarts is away for a moment; one that stays away is worth a line.
    diag.write(backoff.failures() == 6 ? base::Diag::Level::kWarn : base::Diag::Level::kDebug,
               "peer", "a broker cannot be reached",
               {{"address", address.to_string()}, {"error", error.what}});
  }
  auto lost = std::exchange(pending, {});
  watch_front();
  for (Pending& each : lost) {
    if (aborts != aborts_before) return;
    each.answer(nullptr, 0, error);
  }
}

void PeerConnection::Link::drop_stream() {
  if (const auto gone = std::exchange(stream, nullptr)) gone->close();
}

// Without a stream nothing has been sent, so the calls that wait can go to the new address.
void PeerConnection::Link::redirect(const io::Address& to) {
  address = to;
  if (stream != nullptr) {
    drop_stream();
    executor.post([self = shared_from_this(), lost = std::exchange(pending, {}),
                   aborts_before = aborts, where = to.to_string()]() mutable {
      for (Pending& each : lost) {
        if (self->aborts != aborts_before) return;
        each.answer(nullptr, 0, {ECONNRESET, "the broker has moved to " + where});
      }
    });
    watch_front();
  }
  forget_failures();
}

void PeerConnection::Link::abort() {
  ++aborts;
  drop_stream();
  pending.clear();
  watch_front();
  retry.cancel();
}

void PeerConnection::Link::end() {
  over = true;
  abort();
}

void PeerConnection::Link::forget_failures() {
  backoff.reset();
  rest_until = {};
  if (!retry.is_set()) return;
  retry.cancel();
  connect_when_due();
}

PeerConnection::PeerConnection(io::Executor& executor, io::Net& net, base::Diag& diag,
                               base::Random random, Options options)
    : link_(std::make_shared<Link>(executor, net, diag, random, std::move(options))) {}

PeerConnection::~PeerConnection() { link_->end(); }

void PeerConnection::set_address(const io::Address& address) {
  if (link_->address != address) link_->redirect(address);
}

const io::Address& PeerConnection::address() const { return link_->address; }
void PeerConnection::abort() { link_->abort(); }
void PeerConnection::forget_failures() { link_->forget_failures(); }
bool PeerConnection::is_open() const { return link_->is_open(); }
std::uint32_t PeerConnection::failures() const { return link_->backoff.failures(); }

void PeerConnection::send(std::int16_t key, Encode encode, Answer answer) {
  link_->send(key, std::move(encode), std::move(answer));
}

}  // namespace broker
