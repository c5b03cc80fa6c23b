#include "controller/shell/tool_session.h"

#include <optional>
#include <utility>

#include "common/control/quorum_description.h"
#include "common/io/handshake_failure.h"
#include "common/meta/api_features.h"
#include "common/wire/frame.h"
#include "common/wire/msg/api_versions_request.h"
#include "common/wire/msg/api_versions_response.h"
#include "common/wire/msg/describe_cluster_request.h"
#include "common/wire/msg/describe_cluster_response.h"
#include "proto/methods.h"

namespace controller::shell {
namespace {

using wire::ErrorCode;

constexpr std::int32_t kRequestBytesMax = 64 << 10;
constexpr std::int8_t kControllerEndpoints = 2;
constexpr std::int16_t kApiVersionsMax = 4;
constexpr std::int16_t kDescribeMax = 2;
// Few tools may be connected at once, so a peer without a certificate must not keep its place.
constexpr std::chrono::seconds kToolHandshakeTimeout{10};
constexpr std::size_t kUnfinishedHandshakesMax = 16;  // beyond that, the oldest is closed

class ToolSession final : public io::ConnectionHandler {
 public:
  ToolSession(std::shared_ptr<io::Connection> connection, std::unique_ptr<io::RpcClient> quorum,
              const Controller& controller, io::Clock& clock)
      : connection_(std::move(connection)),
        quorum_(std::move(quorum)),
        controller_(controller),
        clock_(clock) {}

  void await_handshake(ToolTls tls) {
    tls.executor->timers().set(handshake_timer_, tls.executor->now() + kToolHandshakeTimeout);
    tls_ = std::move(tls);
    auto& unfinished = *tls_.unfinished;
    if (unfinished.size() >= kUnfinishedHandshakesMax) std::exchange(unfinished.front(), nullptr)();
    place_ = unfinished.insert(unfinished.end(),
                               [this] { give_up("too many handshakes are unfinished"); });
  }
  void on_secured(const io::PeerIdentity&) override { end_handshake(); }

  std::size_t on_data(base::MutableBytes in) override {
    const auto frame = wire::parse_frame(in, kRequestBytesMax);
    if (frame.state == wire::FrameState::kIncomplete) return 0;
    connection_->pause_reading();
    if (frame.state == wire::FrameState::kComplete && handle(frame.payload))
      return frame.frame_size;
    connection_->close();
    return in.size();
  }
  void on_closed(const std::string& error) override {
    if (place_ && !error.empty()) tls_.on_failed(error, connection_->peer().host);
    end_handshake();
    quorum_ = nullptr;  // This cancels a call that is under way.
    connection_ = nullptr;
  }

 private:
  void end_handshake() {
    handshake_timer_.cancel();
    if (place_) tls_.unfinished->erase(*place_);
    place_.reset();
  }

  void give_up(const std::string& why) {
    end_handshake();
    tls_.on_failed(io::HandshakeFailure{why}.to_error(), connection_->peer().host);
    connection_->close(/*after_flush=*/false);
  }

  // Returns false if the request is malformed or not served here.
  bool handle(base::BytesView payload) {
    wire::Reader in(payload);
    header_ = {};
    const bool is_read = wire::decode_request_header(in, header_) == wire::HeaderResult::kOk;
    if (header_.api_key == wire::ApiVersionsRequest::kApiKey) {
      answer_api_versions();
      return true;
    }
    const auto decodes = [&](auto& request) {
      return is_read && header_.api_key == request.kApiKey && header_.api_version >= 0 &&
             header_.api_version <= kDescribeMax && request.decode(in, header_.api_version);
    };
    if (wire::DescribeClusterRequest request; decodes(request)) {
      describe(request);
      return true;
    }
    if (wire::DescribeQuorumRequest request; decodes(request)) {
      describe(request);
      return true;
    }
    return false;
  }

  void answer_api_versions() {
    wire::ApiVersionsResponse response;
    if (header_.api_version < 0 || header_.api_version > kApiVersionsMax) {
      response.error_code = ErrorCode::kUnsupportedVersion;
      header_.api_version = 0;
    }
    response.api_keys = {{wire::ApiVersionsRequest::kApiKey, 0, kApiVersionsMax},
                         {wire::DescribeQuorumRequest::kApiKey, 0, kDescribeMax},
                         {wire::DescribeClusterRequest::kApiKey, 0, kDescribeMax}};
    meta::add_features(*controller_.image(), header_.api_version, response);
    answer(response);
  }

  void describe(const wire::DescribeClusterRequest& request) {
    if (request.endpoint_type != kControllerEndpoints) {
      return answer(
          wire::DescribeClusterResponse{.error_code = ErrorCode::kMismatchedEndpointType,
                                        .error_message = "this is a controller, not a broker"});
    }
    ask_leader<wire::DescribeClusterResponse>([this](const auto& quorum, auto& response) {
      response.endpoint_type = kControllerEndpoints;
      response.cluster_id = controller_.image()->cluster_id().to_string();
      response.controller_id = quorum.leader_id();
      for (const auto& voter : quorum.voters()) {
        response.brokers.push_back({.broker_id = voter.id(),
                                    .host = voter.host(),
                                    .port = static_cast<std::int32_t>(voter.port())});
      }
    });
  }

  void describe(const wire::DescribeQuorumRequest& request) {
    if (!control::is_metadata_log(request)) {
      wire::DescribeQuorumResponse response;
      control::refuse_topics(request, response);
      return answer(response);
    }
    ask_leader<wire::DescribeQuorumResponse>([this](const auto& quorum, auto& response) {
      control::describe(quorum, clock_.wall_ms(), response);
    });
  }

  template <class Response>
  void ask_leader(auto fill) {
    quorum_->call(
        proto::methods::kDescribeQuorum, "", std::chrono::seconds(5),
        [this, fill](const io::IoResult<std::string>& reply) {
          proto::DescribeQuorumReply quorum;
          Response response;
          if (reply && quorum.ParseFromString(*reply) && !quorum.has_error()) {
            fill(quorum, response);
          } else {
            response.error_code = ErrorCode::kNotController;
            response.error_message =
                "there is no active controller: a majority of the controllers must be running";
          }
          answer(response);
        });
  }

  void answer(const auto& response) {
    wire::Writer out;
    const auto frame = wire::begin_frame(out);
    wire::encode_response_header(out, header_.api_key, header_.api_version, header_.correlation_id);
    response.encode(out, header_.api_version);
    if (!wire::end_frame(out, frame)) return connection_->close();
    connection_->send(out.take());
    connection_->resume_reading();
  }

  std::shared_ptr<io::Connection> connection_;
  std::unique_ptr<io::RpcClient> quorum_;
  const Controller& controller_;
  io::Clock& clock_;
  wire::RequestHeader header_;  // It belongs to the request that is being answered.
  ToolTls tls_;
  // It is set during the handshake.
  std::optional<std::list<std::function<void()>>::iterator> place_;
  base::Timer handshake_timer_{[this] { give_up("it timed out"); }};
};

}  // namespace

std::shared_ptr<io::ConnectionHandler> tool_session(std::shared_ptr<io::Connection> connection,
                                                    std::unique_ptr<io::RpcClient> quorum,
                                                    const Controller& controller, io::Clock& clock,
                                                    ToolTls tls) {
  auto session =
      std::make_shared<ToolSession>(std::move(connection), std::move(quorum), controller, clock);
  if (tls.executor != nullptr) session->await_handshake(std::move(tls));
  return session;
}

}  // namespace controller::shell
