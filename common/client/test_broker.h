// A broker for tests of clients, on any network. It answers each API as a test has scripted it, and
// ignores the others. Only the executor that accepts its connections may use it while that runs.
#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "common/io/net.h"
#include "common/wire/frame.h"
#include "common/wire/msg/api_versions_request.h"
#include "common/wire/msg/api_versions_response.h"
#include "common/wire/reader.h"
#include "common/wire/writer.h"

namespace client {

class ScriptedBroker {
 public:
  ScriptedBroker() {
    serve<wire::ApiVersionsRequest>([this](const auto&) { return capabilities; });
  }

  // Returns the argument for io::Net::listen().
  io::Net::Accept acceptor() {
    return [this](std::shared_ptr<io::Connection> made) {
      ++connection_count;
      return std::make_shared<Handler>(*this, std::move(made));
    };
  }

  // Advertises the API, and answers its requests with what `respond` returns.
  template <class Request, class Respond>
  void serve(Respond respond) {
    if (!scripts.contains(Request::kApiKey))
      capabilities.api_keys.push_back(
          {Request::kApiKey, Request::kVersionMin, Request::kVersionMax});
    scripts[Request::kApiKey] = [respond](std::int16_t version, wire::Reader& in,
                                          wire::Writer& out) mutable {
      Request request;
      EXPECT_TRUE(request.decode(in, version));
      respond(request).encode(out, version);
    };
  }

  enum class Fault : std::uint8_t { kNone, kSilence, kClose, kTlsAlert };
  Fault fault = Fault::kNone;  // It replaces the next response. A script may set it.
  std::map<std::int16_t, std::function<void(std::int16_t, wire::Reader&, wire::Writer&)>> scripts;
  wire::ApiVersionsResponse capabilities;
  std::vector<int> received;  // The API key of each request.
  int connection_count = 0;

 private:
  class Handler final : public io::ConnectionHandler {
   public:
    Handler(ScriptedBroker& broker, std::shared_ptr<io::Connection> connection)
        : broker_(broker), connection_(std::move(connection)) {}
    std::size_t on_data(base::MutableBytes in) override {
      for (std::size_t used = 0;;) {
        const auto frame = wire::parse_frame(in.subspan(used), 1 << 20);
        if (frame.state != wire::FrameState::kComplete) return used;
        used += frame.frame_size;
        broker_.answer(frame.payload, *connection_);
      }
    }
    void on_closed(const std::string&) override { connection_ = nullptr; }

   private:
    ScriptedBroker& broker_;
    std::shared_ptr<io::Connection> connection_;
  };

  void answer(base::BytesView payload, io::Connection& connection) {
    wire::Reader in(payload);
    wire::RequestHeader header;
    ASSERT_EQ(wire::decode_request_header(in, header), wire::HeaderResult::kOk);
    received.push_back(header.api_key);
    wire::Writer out;
    const std::size_t frame = wire::begin_frame(out);
    wire::encode_response_header(out, header.api_key, header.api_version, header.correlation_id);
    scripts.at(header.api_key)(header.api_version, in, out);
    ASSERT_TRUE(wire::end_frame(out, frame));
    const Fault now = std::exchange(fault, Fault::kNone);
    if (now == Fault::kTlsAlert) out.patch_int32(0, 0x15030300);
    if (now == Fault::kClose) connection.close();
    if (now != Fault::kSilence) connection.send(out.take());
  }
};

}  // namespace client
