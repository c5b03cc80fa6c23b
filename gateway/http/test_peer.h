// An HTTP client for tests on the simulator's network. It sends raw bytes and keeps what arrives.
#pragma once

#include <memory>
#include <string>

#include "common/io/net.h"

namespace http {

class TestPeer final : public io::ConnectionHandler {
 public:
  // `first` is sent as soon as the connection is open.
  static std::shared_ptr<TestPeer> connect(io::Net& net, const io::Address& to, std::string first) {
    auto peer = std::make_shared<TestPeer>();
    net.connect(to, [peer, first = std::move(first)](auto made) {
      peer->stream = made.value();
      peer->send(first);
      return peer;
    });
    return peer;
  }

  void send(std::string_view text) const {
    const base::BytesView bytes = base::as_bytes(text);
    if (!bytes.empty()) stream->send(base::Bytes(bytes.begin(), bytes.end()));
  }
  std::size_t on_data(base::MutableBytes in) override {
    received += base::as_text(in);
    return in.size();
  }
  void on_closed(const std::string& /*error*/) override {
    is_closed = true;
    stream = nullptr;
  }

  std::shared_ptr<io::Connection> stream;
  std::string received;
  bool is_closed = false;
};

}  // namespace http
