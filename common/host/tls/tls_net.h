// TLS on the connections of a reactor. Contexts outlive it.
#pragma once

#include "common/host/reactor.h"
#include "common/host/tcp_connection.h"

namespace host {

// For Reactor::adopt() or listen(). A handler that is not told on_secured() has a plain connection.
inline io::Net::Accept offering(TlsOffer offer, io::Net::Accept accept) {
  if (offer.clients == nullptr && offer.nodes == nullptr) return accept;
  return [offer, accept = std::move(accept)](std::shared_ptr<io::Connection> connection) {
    static_cast<TcpConnection&>(*connection).offer_tls(offer);
    return accept(std::move(connection));
  };
}

// Connects by TLS. What is sent leaves once the server has proved who it is.
class TlsNet final : public io::Net {
 public:
  TlsNet(Reactor& reactor, const TlsContext& context) : reactor_(reactor), context_(context) {}

  io::IoResult<io::Address> listen(const io::Address& address, Accept accept) override {
    return reactor_.listen(address, std::move(accept));
  }
  void stop_listening() override { reactor_.stop_listening(); }
  void connect(const io::Address& address, Connected done) override {
    reactor_.connect(address, [&context = context_, server = address.host, done = std::move(done)](
                                  io::IoResult<std::shared_ptr<io::Connection>> made) mutable {
      if (made) static_cast<TcpConnection&>(**made).begin_tls(context, server);
      return done(std::move(made));
    });
  }

 private:
  Reactor& reactor_;
  const TlsContext& context_;
};

}  // namespace host
