// Adds TLS to the connections of a reactor. The contexts must outlive the reactor.
#pragma once

#include "common/host/reactor/reactor.h"
#include "common/host/reactor/tcp_connection.h"

namespace host {

// Wraps `accept` for Reactor::adopt() or listen(). If a handler gets no on_secured() call, its
// connection is plaintext.
inline io::Net::Accept offering(TlsOffer offer, io::Net::Accept accept) {
  if (offer.clients == nullptr && offer.nodes == nullptr) return accept;
  return [offer, accept = std::move(accept)](std::shared_ptr<io::Connection> connection) {
    static_cast<TcpConnection&>(*connection).offer_tls(offer);
    return accept(std::move(connection));
  };
}

// Connects with TLS. Data is sent only after the server has been verified.
class TlsNet final : public io::Net {
 public:
  // Connections to addresses for which `is_plaintext` returns true do not use TLS.
  using IsPlaintext = std::function<bool(const io::Address&)>;
  TlsNet(Reactor& reactor, const TlsContext& context, IsPlaintext is_plaintext = {})
      : reactor_(reactor), context_(context), is_plaintext_(std::move(is_plaintext)) {}

  io::IoResult<io::Address> listen(const io::Address& address, Accept accept) override {
    return reactor_.listen(address, std::move(accept));
  }
  void stop_listening() override { reactor_.stop_listening(); }
  void connect(const io::Address& address, Connected done) override {
    if (is_plaintext_ && is_plaintext_(address)) return reactor_.connect(address, std::move(done));
    reactor_.connect(address, [&context = context_, server = address.host, done = std::move(done)](
                                  io::IoResult<std::shared_ptr<io::Connection>> made) mutable {
      if (made) static_cast<TcpConnection&>(**made).begin_tls(context, server);
      return done(std::move(made));
    });
  }

 private:
  Reactor& reactor_;
  const TlsContext& context_;
  const IsPlaintext is_plaintext_;
};

}  // namespace host
