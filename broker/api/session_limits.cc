// What a session may take: its place among the connections, the size of its frames, its quotas. Who
// is over a quota is answered at once, and then not read from for as long as it was told (KIP-219).
#include "broker/access/gate.h"
#include "broker/api/session.h"
#include "broker/limits.h"
#include "broker/node/node.h"
#include "common/wire/api_key.h"

namespace broker::api {

void Session::admit() {
  if (caller_.door().is_spared) return login_.start({});
  Gate& gate = *node_.gate;
  const base::Instant now = reactor_.executor.now();
  const auto admission = gate.connections.admit(
      caller_.host(), gate.quotas.of_address(*gate.access(), caller_.host(), now), now);
  is_admitted_ = admission.exceeded.empty();
  if (is_admitted_) login_.start(admission.wait);
  if (is_admitted_ && admission.wait == base::Duration()) return;
  mute(admission.wait);
  paused_ = true;
  connection_->pause_reading();
  if (is_admitted_) return;
  mute_timer_.on_fire([this, limit = admission.exceeded] {
    end("refused: too many connections", std::string(limit));
  });
}

// Nothing when it is not complete, or has ended the connection.
std::optional<wire::Frame> Session::next_frame(base::MutableBytes rest) {
  // What waits behind the last token of a login is judged once that is answered.
  if (!login_.is_in() && !slots_.empty()) return std::nullopt;
  const std::int32_t most =
      login_.is_in() ? node_.config.socket_request_max_bytes : node_.gate->settings.login_bytes_max;
  const wire::Frame frame = wire::parse_frame(rest, most);
  const bool too_long = login_.is_in() && frame.size > limits::kOtherRequestBytesMax &&
                        rest.size() >= wire::kFrameSizeBytes + 2 &&
                        !next_is_produce(rest.subspan(wire::kFrameSizeBytes));
  if (too_long) {
    end("refused: request too long",
        "a request of " + std::to_string(frame.size) + " bytes that is no Produce; at most " +
            std::to_string(limits::kOtherRequestBytesMax) + " are allowed");
  } else if (frame.state == wire::FrameState::kComplete) {
    return frame;
  } else if (frame.state == wire::FrameState::kIncomplete) {
    wanted_ = rest.empty() ? 0 : frame.frame_size;
  } else {
    end("refused: bad frame size",
        "a frame of " + std::to_string(frame.size) + " bytes; at most " + std::to_string(most) +
            " are allowed (" +
            (login_.is_in() ? "socket.request.max.bytes)" : "sasl.server.max.receive.size)"));
  }
  return std::nullopt;
}

void Session::charge(std::uint64_t slot, const ApiEntry& entry, std::size_t bytes) {
  const auto key = static_cast<wire::ApiKey>(entry.key);
  if (ClientTraffic::Counts* counts = caller_.traffic(); counts != nullptr && !use_.replica) {
    ++counts->requests;
    counts->bytes_in += bytes;
  }
  if (const Quota& quota = caller_.quota(auth::QuotaKind::kProduce);
      quota && key == wire::ApiKey::kProduce) {
    throttle(slot,
             quota.bucket->use(static_cast<double>(bytes), quota.limit, reactor_.executor.now()));
  }
  const Quota& quota = caller_.quota(auth::QuotaKind::kRequest);
  if (!quota || use_.replica || !login_.is_in() || key == wire::ApiKey::kSaslHandshake) return;
  if (key == wire::ApiKey::kWriteTxnMarkers && caller_.is_broker(std::nullopt)) return;
  const std::chrono::seconds most(node_.gate->settings.quota_sample_seconds);
  throttle(slot, std::min<base::Duration>(
                     most, quota.bucket->use(0, quota.limit, reactor_.executor.now())));
}

// In hundredths of a second, so that 100 a second are one thread.
void Session::charge_time(base::Instant since) {
  const Quota& quota = caller_.quota(auth::QuotaKind::kRequest);
  if (!quota || use_.replica) return;
  const std::chrono::duration<double, std::centi> took = node_.clock.now() - since;
  quota.bucket->use(took.count(), quota.limit, reactor_.executor.now());
}

std::int32_t Session::throttle(std::uint64_t number, base::Duration wait) {
  Slot* slot = slot_at(number);
  if (slot == nullptr) return 0;
  const auto wait_ms = static_cast<std::int32_t>(wait / std::chrono::milliseconds(1));
  if (wait_ms > slot->throttle_ms) {
    caller_.door().throttled_ms += wait_ms - std::exchange(slot->throttle_ms, wait_ms);
    mute(wait);
  }
  return slot->throttle_ms;
}

void Session::mute(base::Duration wait) {
  muted_until_ = std::max(muted_until_, reactor_.executor.now() + wait);
  mute_timer_.on_fire([this] {
    last_activity_ = reactor_.executor.now();
    go_on();
  });
  reactor_.executor.timers().set(mute_timer_, muted_until_);
}

}  // namespace broker::api
