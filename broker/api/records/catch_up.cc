#include "broker/api/records/catch_up.h"

namespace broker::api {
namespace {

// A follower that takes longer is about to leave the ISR, and the request should not wait for that.
constexpr std::chrono::milliseconds kFollowersTimeout{250};

class CatchUp final : public PartitionListener, public std::enable_shared_from_this<CatchUp> {
 public:
  enum Stage : std::uint8_t { kFlushed, kCommitted };

  CatchUp(const std::shared_ptr<Partition>& partition, base::Offset end, io::Executor& home,
          std::function<void(wire::ErrorCode)> then)
      : partition_(partition), end_(end), home_(home), then_(std::move(then)) {}

  void on_partition_event(std::uint64_t stage, wire::ErrorCode error) override {
    if (stage == kCommitted) return finish(wire::ErrorCode::kNone);
    const auto partition = partition_.lock();
    if (error != wire::ErrorCode::kNone || !partition ||
        partition->await_committed(end_, home_, shared_from_this(), kCommitted))
      return finish(error);
    followers_timer_.on_fire([this] {
      const auto self = shared_from_this();
      if (const auto held = partition_.lock()) held->stop_waiting(this);
      finish(wire::ErrorCode::kNone);
    });
    home_.timers().set(followers_timer_, home_.now() + kFollowersTimeout);
  }

 private:
  void finish(wire::ErrorCode error) {
    followers_timer_.cancel();
    if (const auto then = std::exchange(then_, nullptr)) then(error);
  }

  const std::weak_ptr<Partition> partition_;
  const base::Offset end_;
  io::Executor& home_;
  std::function<void(wire::ErrorCode)> then_;
  base::Timer followers_timer_;
};

}  // namespace

void catch_up(const std::shared_ptr<Partition>& partition, io::Executor& home,
              std::function<void(wire::ErrorCode)> then) {
  const auto bounds = partition->bounds();
  if (bounds.visible >= bounds.end) return then(wire::ErrorCode::kNone);
  const auto waiter = std::make_shared<CatchUp>(partition, bounds.end, home, std::move(then));
  if (partition->await_flushed(bounds.end, home, waiter, CatchUp::kFlushed))
    waiter->on_partition_event(CatchUp::kFlushed, wire::ErrorCode::kNone);
}

}  // namespace broker::api
