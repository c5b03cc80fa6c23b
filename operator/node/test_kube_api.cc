// This is one operator's connection to the API server of the tests.
#include <utility>

#include "operator/node/test_kube.h"

namespace kube {

class TestApi::Follower {
 public:
  Follower(WatchRequest asked, WatchHandler told, std::uint64_t from)
      : request(std::move(asked)), handler(std::move(told)), version(from) {}
  const WatchRequest request;
  const WatchHandler handler;
  std::uint64_t version;
  bool ended = false;
};

namespace {
constexpr base::Duration kPulse = std::chrono::milliseconds(8);

class Held final : public Watch {
 public:
  explicit Held(std::shared_ptr<TestApi::Follower> follower) : follower_(std::move(follower)) {}

 private:
  const std::shared_ptr<TestApi::Follower> follower_;
};
}  // namespace

TestApi::TestApi(sim::World& world, sim::SimExecutor& executor, TestServer& server)
    : world_(world), executor_(executor), server_(server) {
  pulse_.on_fire([this] { deliver(); });
  executor_.timers().set(pulse_, executor_.now() + kPulse);
}

void TestApi::call(ApiCall call, Reply reply) {
  if (before_call) before_call();
  if (is_write(call.verb) && !dead_ && dies_before_write) dead_ = dies_before_write();
  ApiResult<Json> result = std::unexpected(ApiError{0, "", "cannot connect"});
  if (!away_ && !dead_) result = server_.serve(call);
  world_.after(latency, [this, reply = std::move(reply), result = std::move(result)]() mutable {
    executor_.post([reply = std::move(reply), result = std::move(result)]() mutable {
      reply(std::move(result));
    });
  });
}

std::unique_ptr<Watch> TestApi::watch(WatchRequest request, WatchHandler handler) {
  ++watches_opened;
  const std::uint64_t from = std::stoull(request.resource_version);
  auto follower = std::make_shared<Follower>(std::move(request), std::move(handler), from);
  followers_.push_back(follower);
  return std::make_unique<Held>(std::move(follower));
}

void TestApi::deliver() {
  executor_.timers().set(pulse_, executor_.now() + kPulse);
  for (const auto& weak : std::vector(followers_)) {
    const auto follower = weak.lock();
    if (!follower || follower->ended || holds_events) continue;
    const auto end = [&](std::optional<ApiError> error) {
      follower->ended = true;
      follower->handler.on_end(std::move(error));
    };
    if (away_ || dead_) {
      end(ApiError{0, "", "cannot connect"});
      continue;
    }
    const auto news = server_.since(follower->request, follower->version);
    if (!news) {
      end(ApiError{410, "Expired", "too old resource version"});
      continue;
    }
    follower->version = server_.version();
    for (const auto& each : *news) follower->handler.on_event({each.type, each.object});
  }
  std::erase_if(followers_, [](const auto& each) { return each.expired(); });
}

void TestApi::cut(bool away) { away_ = away; }

void TestApi::end_watches(std::optional<ApiError> error) {
  for (const auto& weak : std::vector(followers_)) {
    const auto follower = weak.lock();
    if (!follower || std::exchange(follower->ended, true)) continue;
    follower->handler.on_end(error);
  }
}

}  // namespace kube
