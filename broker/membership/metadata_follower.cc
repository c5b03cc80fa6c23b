#include "broker/membership/metadata_follower.h"

#include <algorithm>
#include <utility>

#include "common/base/check.h"
#include "common/base/crc32c.h"
#include "common/base/mutant.h"
#include "common/meta/apply.h"
#include "proto/controller.pb.h"
#include "proto/methods.h"

namespace broker {
MetadataFollower::MetadataFollower(io::Executor& executor, io::RpcClient& rpc, base::Diag& diag,
                                   base::Random random)
    : executor_(executor),
      rpc_(rpc),
      diag_(diag),
      random_(random),
      alive_(std::make_shared<bool>(false)),
      image_(std::make_shared<const meta::Image>()) {}

MetadataFollower::~MetadataFollower() { *alive_ = false; }

void MetadataFollower::start(base::BrokerId id, OnChange on_change, OnBroken on_broken) {
  CHECK(!*alive_);
  *alive_ = true;
  id_ = id;
  on_change_ = std::move(on_change);
  on_broken_ = std::move(on_broken);
  subscribe();
}

void MetadataFollower::stop() {
  *alive_ = false;
  retry_.cancel();
  stream_ = nullptr;
  for (auto& [offset, waiter] : std::exchange(waiters_, {})) {
    waiter.back->post(std::move(waiter.work));
  }
}

void MetadataFollower::subscribe() {
  proto::MetadataRequest request;
  request.set_broker_id(id_.value());
  request.set_have_offset(image()->offset().value() + (MUTANT("follower-asks-too-far") ? 1 : 0));
  // Entries of another history would fit by their offsets. Only a snapshot can be compared.
  if (older_snapshots_ > 0) request.set_have_offset(-1);
  request.mutable_cursor()->set_offset(download_.offset);
  request.mutable_cursor()->set_checksum(download_.checksum);
  request.mutable_cursor()->set_position(download_.bytes.size());
  const auto is_current = [this, alive = alive_, number = ++stream_count_] {
    return *alive && number == stream_count_;
  };
  // The last stream may be on the stack.
  if (stream_) executor_.post([stream = std::move(stream_)] {});
  io::RpcStreamHandler handler;
  handler.on_message = [this, is_current](std::string bytes) {
    if (is_current()) on_message(bytes);
  };
  handler.on_broken = [this, is_current](io::IoError error) {
    if (is_current()) retry_later(error.what);
  };
  stream_ =
      rpc_.subscribe(proto::methods::kMetadata, request.SerializeAsString(), std::move(handler));
}

// The stream may be on the stack: it goes with the next turn.
void MetadataFollower::retry_later(const std::string& why) {
  const base::Duration delay = backoff_.next(random_);
  if (MUTANT("follower-follows-once")) return;
  // While a node starts together with its controller, the first few are to be expected.
  const auto level = backoff_.failures() > 8 ? base::Diag::Level::kWarn : base::Diag::Level::kDebug;
  diag_.write(
      level, "metadata", "the metadata cannot be fetched from a controller; trying again",
      {{"error", why},
       {"delay_ms",
        std::to_string(std::chrono::duration_cast<std::chrono::milliseconds>(delay).count())}});
  retry_.on_fire([this] {
    stream_ = nullptr;
    subscribe();
  });
  executor_.timers().set(retry_, executor_.now() + delay);
  if (on_broken_) on_broken_();
}

void MetadataFollower::on_invalid_metadata(const std::string& why) {
  if (too_old_ && meta::is_of_later_release(why)) {
    *alive_ = false;
    return too_old_("the metadata log cannot be applied: " + why);
  }
  diag_.error("metadata", "an entry of the metadata log cannot be applied", {{"error", why}});
  retry_later(why);
}

// Applying older metadata would delete every topic that was created since. A controller that has
// lost the leadership without knowing it yet sends such metadata too, but only of an earlier epoch
// and only for a moment.
void MetadataFollower::on_older(const meta::Image& theirs) {
  constexpr int kSnapshotsMax = 5;
  constexpr base::Duration kDeposedMax = std::chrono::seconds(10);
  if (older_snapshots_++ == 0) older_since_ = executor_.now();
  const std::string why =
      "the controllers' metadata (offset " + std::to_string(theirs.offset().value()) +
      ") is older than this broker's (offset " + std::to_string(image()->offset().value()) + ")";
  const bool lasts =
      older_snapshots_ > kSnapshotsMax && executor_.now() - older_since_ > kDeposedMax;
  if (!too_old_ || (theirs.epoch() < image()->epoch() && !lasts)) return retry_later(why);
  *alive_ = false;
  too_old_(why +
           ". They were probably restored from a backup. Start the broker again, so that it "
           "compares its logs with their metadata.");
}

void MetadataFollower::on_message(const std::string& bytes) {
  if (retry_.is_set()) return;  // of a stream that is being given up
  proto::MetadataMessage message;
  if (!message.ParseFromString(bytes))
    return retry_later("the controller sent a malformed message");
  if (message.has_piece()) return on_piece(message);
  download_ = {};
  if (message.has_snapshot()) {
    auto next = meta::from_snapshot(message.snapshot());
    if (!next) return on_invalid_metadata(next.error());
    if (!install(std::move(*next))) return;
  }
  for (const auto& entry : message.entries()) {
    if (!*alive_) return;
    const base::Offset have = image()->offset();
    const base::Offset offset(entry.offset());
    if (offset <= have) continue;
    const bool skips_entries = MUTANT("follower-passes-over-entries");
    if (skips_entries && random_.chance(1, 50)) continue;
    const bool is_gap = have >= base::Offset(0) && offset != have + 1;
    if (is_gap && !skips_entries) return retry_later("entries of the metadata log are missing");
    auto step = meta::apply_entry(image(), offset, entry.epoch(), entry.batch());
    if (!step) return on_invalid_metadata(step.error());
    advance(std::move(step->image), step->delta);
  }
  backoff_.reset();
}

void MetadataFollower::on_piece(const proto::MetadataMessage& message) {
  const proto::SnapshotPiece& piece = message.piece();
  const proto::SnapshotCursor& start = piece.start();
  Download download = std::exchange(download_, {});
  const bool has_data = !piece.data().empty();
  if (has_data && start.position() == 0) download = {start.offset(), start.checksum(), {}, {}};
  const bool has_all_bytes = piece.last() || !message.entries().empty();
  if (has_data ? start.position() != download.bytes.size() : !download.image || !has_all_bytes)
    return retry_later("a piece of the snapshot is missing");
  if (download.bytes.size() + piece.data().size() > meta::kSnapshotBytesMax)
    return on_invalid_metadata("the snapshot is larger than 1 GiB");
  download.bytes += piece.data();
  if (!has_all_bytes) {
    download_ = std::move(download);
    return subscribe();
  }
  if (has_data && base::crc32c(base::as_bytes(download.bytes)) != download.checksum)
    return retry_later("the snapshot does not match its checksum");
  auto next = has_data ? meta::decode_snapshot(download.bytes) : download.image;
  if (!next) return on_invalid_metadata(next.error());
  // Nobody may see the snapshot alone, because it can lack topics whose logs this broker has.
  for (const auto& entry : message.entries()) {
    const base::Offset offset(entry.offset());
    if (offset != (*next)->offset() + 1)
      return retry_later("entries of the metadata log are missing");
    auto step = meta::apply_entry(*next, offset, entry.epoch(), entry.batch());
    if (!step) return on_invalid_metadata(step.error());
    next = std::move(step->image);
  }
  if (!piece.last()) {
    download_ = {.offset = (*next)->offset().value(), .image = *next};
    return subscribe();
  }
  if (install(std::move(*next))) backoff_.reset();
}

bool MetadataFollower::install(meta::ImagePtr next) {
  const meta::ImagePtr before = image();
  if (next->offset() < before->offset() || next->epoch() < before->epoch()) {
    on_older(*next);
    return false;
  }
  older_snapshots_ = 0;
  const meta::Delta delta = meta::difference(*before, *next);
  advance(std::move(next), delta);
  return true;
}

void MetadataFollower::advance(meta::ImagePtr next, const meta::Delta& delta) {
  const auto alive = alive_;
  const meta::ImagePtr before = image();
  image_.store(next);
  const bool is_small = delta.topics.size() == 1;
  if (MUTANT("follower-tells-nobody-of-leaders") && is_small && random_.chance(1, 20)) return;
  if (on_change_) on_change_(before, next, delta);
  if (!*alive) return;
  while (!waiters_.empty() && waiters_.begin()->first <= next->offset()) {
    auto waiter = waiters_.extract(waiters_.begin());
    waiter.mapped().back->post(std::move(waiter.mapped().work));
  }
}

void MetadataFollower::when_reached(base::Offset offset, io::Executor& back,
                                    io::Executor::Work work) {
  if (image()->offset() >= offset) {
    // OnChange of that very entry may still be running on another thread: go behind it.
    executor_.post([&back, work = std::move(work)]() mutable { back.post(std::move(work)); });
    return;
  }
  executor_.post([this, alive = alive_, offset, &back, work = std::move(work)]() mutable {
    if (!*alive || image()->offset() >= offset) return back.post(std::move(work));
    waiters_.emplace(offset, Waiter{&back, std::move(work)});
  });
}

}  // namespace broker
