#include "common/client/exchange.h"

namespace client {

std::shared_ptr<Exchange> Exchange::start_encoded(
    std::shared_ptr<Connection> connection, std::int16_t api_key, Versions versions,
    const std::function<void(wire::Writer&, std::int16_t)>& encode, Options options) {
  auto exchange = std::make_shared<Exchange>();
  exchange->connection_ = std::move(connection);
  exchange->signal_ = options.signal ? std::move(options.signal) : std::make_shared<Signal>();
  exchange->api_key_ = api_key;
  const auto version = exchange->connection_->choose_version(api_key, versions);
  if (!version) {
    exchange->result_ = std::unexpected(version.error());
    return exchange;
  }
  exchange->version_ = *version;
  const auto answer = [weak = std::weak_ptr(exchange)](const Try<base::BytesView>& body) {
    const auto self = weak.lock();
    if (self == nullptr) return;
    if (body) {
      self->result_ = base::Bytes(body->begin(), body->end());
    } else {
      self->result_ = std::unexpected(body.error());
    }
    self->signal_->notify();
  };
  const auto write = [&](wire::Writer& out, std::int16_t in) {
    out.reserve(options.size_hint);
    encode(out, in);
  };
  const auto sent = exchange->connection_->send({.api_key = api_key,
                                                 .version = *version,
                                                 .deadline = options.deadline,
                                                 .expects_response = options.expects_response,
                                                 .answer = answer},
                                                write);
  if (!sent) exchange->result_ = std::unexpected(sent.error());
  return exchange;
}

}  // namespace client
