// The broker's side of the metadata log: follows the committed log and keeps the current image.
// Lives on one executor (start, stop and the callback); image() may be called from any thread.
// After a break it subscribes again from the offset it has: within milliseconds at first, then with
// backoff.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/membership/published.h"
#include "common/base/backoff.h"
#include "common/base/diag.h"
#include "common/base/ids.h"
#include "common/base/random.h"
#include "common/base/timer_wheel.h"
#include "common/io/executor.h"
#include "common/io/rpc.h"
#include "common/meta/delta.h"
#include "common/meta/image.h"

namespace proto {
class MetadataMessage;
}

namespace broker {

class MetadataFollower {
 public:
  // On the executor, for every new image, in order, after image() already answers the new one.
  // `before` is never null: the first is the empty image.
  using OnChange = std::function<void(const meta::ImagePtr& before, const meta::ImagePtr& after,
                                      const meta::Delta& delta)>;
  // On the executor: the stream broke; it is being taken up again.
  using OnBroken = std::function<void()>;

  MetadataFollower(io::Executor& executor, io::RpcClient& rpc, base::Diag& diag,
                   base::Random random);
  ~MetadataFollower();
  MetadataFollower(const MetadataFollower&) = delete;
  MetadataFollower& operator=(const MetadataFollower&) = delete;

  // `id` is this broker's, which the controller knows by now. `on_broken` may be null.
  void start(base::BrokerId id, OnChange on_change, OnBroken on_broken);
  void stop();
  // On the executor, once: the log holds what only a later release can apply, or the controllers
  // were restored to an older state than this broker has applied. Nothing follows.
  void on_too_old(std::function<void(const std::string& why)> told) { too_old_ = std::move(told); }

  // Never null. Any thread.
  meta::ImagePtr image() const { return image_.load(); }
  // Runs `work` on `back` once this broker has applied the entry at `offset` (and OnChange has
  // returned); at once when it already has, or when offset is -1. After stop() it runs soon. Any
  // thread.
  void when_reached(base::Offset offset, io::Executor& back, io::Executor::Work work);

 private:
  void subscribe();
  void on_message(const std::string& bytes);
  void on_piece(const proto::MetadataMessage& message);
  // Takes a whole image in place of this broker's. Returns false if it is older.
  bool install(meta::ImagePtr next);
  void retry_later(const std::string& why);
  void on_invalid_metadata(const std::string& why);
  void on_older(const meta::Image& theirs);
  void advance(meta::ImagePtr next, const meta::Delta& delta);

  io::Executor& executor_;
  io::RpcClient& rpc_;
  base::Diag& diag_;
  base::Random random_;
  base::BrokerId id_;
  OnChange on_change_;
  OnBroken on_broken_;
  std::function<void(const std::string&)> too_old_;
  std::unique_ptr<io::RpcStream> stream_;
  // The part of a large snapshot that has arrived. It outlasts broken streams.
  struct Download {
    std::int64_t offset = 0;
    std::uint32_t checksum = 0;
    std::string bytes;
    meta::ImagePtr image;  // It replaces the bytes once they are complete, and then catches up.
  };
  Download download_;
  std::uint64_t stream_count_ = 0;
  int older_snapshots_ = 0;  // in a row
  base::Instant older_since_{};
  base::Timer retry_;
  struct Waiter {
    io::Executor* back;
    io::Executor::Work work;
  };
  std::multimap<base::Offset, Waiter> waiters_;
  // While controllers elect a leader, each of them ends the stream: asked often enough to be there
  // soon.
  base::Backoff backoff_{std::chrono::milliseconds(5), std::chrono::milliseconds(250)};
  std::shared_ptr<bool> alive_;  // false after stop(): late callbacks do nothing
  Published<meta::Image> image_;
};

}  // namespace broker
