#include "broker/membership/loss_reports.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "common/base/backoff.h"
#include "common/base/level.h"
#include "common/meta/reportable_text.h"
#include "proto/loss_methods.h"

namespace broker {
namespace {

constexpr int kLossesPerRequest = 500;
constexpr std::chrono::seconds kLossReportTimeout{10};

void log_loss(base::Diag& diag, const meta::Loss& loss) {
  diag.error("loss", loss.message,
             {{"kind", std::string(meta::name_of(loss.kind))}, {"of", loss.subject()}});
}

}  // namespace

bool LossReports::record(meta::Loss loss) {
  loss.message = meta::reportable_text(loss.message, meta::kLossTextBytesMax);
  loss.application = meta::reportable_text(loss.application, meta::kLossTextBytesMax);
  const meta::ImagePtr image = services_.image();
  if (meta::find_loss(*image, loss) != nullptr) return true;
  const bool is_kept_here = image->level() < base::kLossLevel;
  const base::Lock lock(mutex_);
  if (std::ranges::any_of(waiting_, [&](const auto& each) { return each.covers(loss); }))
    return is_kept_here;
  const auto earlier =
      std::ranges::find_if(waiting_, [&](const auto& each) { return each.continues_with(loss); });
  if (earlier == waiting_.end() && waiting_.size() >= meta::kLossesMax) return false;
  log_loss(services_.diag, loss);
  if (loss.time_ms == 0) loss.time_ms = services_.clock.wall_ms();
  if (earlier != waiting_.end()) {
    earlier->end = loss.end;
  } else {
    waiting_.push_back(std::move(loss));
  }
  send_soon();
  return is_kept_here;
}

bool LossReports::is_acknowledged(const meta::Loss& loss) {
  record(loss);
  const meta::ImagePtr image = services_.image();
  const meta::Loss* known = meta::find_loss(*image, loss);
  return known != nullptr && known->is_acknowledged;
}

bool LossReports::record_as_leader(meta::Loss loss, base::LeaderEpoch leader_epoch) {
  const meta::ImagePtr image = services_.image();
  if (image->level() < base::kLossLevel || meta::find_loss(*image, loss) != nullptr) return true;
  const base::Lock lock(mutex_);
  const auto covers = [&](const auto& each) {
    return each.second == leader_epoch && each.first.covers(loss);
  };
  if (as_leader_.size() >= kLossesPerRequest || std::ranges::any_of(as_leader_, covers))
    return false;
  log_loss(services_.diag, loss);
  loss.time_ms = services_.clock.wall_ms();
  as_leader_.emplace_back(std::move(loss), leader_epoch);
  send_soon();
  return false;
}

void LossReports::close_gaps(const base::Uuid& topic_id, std::int32_t partition,
                             const std::function<bool(const meta::Loss&)>& is_closed) {
  withdraw_if([&](const meta::Loss& loss) {
    return loss.topic_id == topic_id && loss.partition == partition &&
           loss.kind == meta::LossKind::kGap && is_closed(loss);
  });
}

void LossReports::withdraw(const meta::Loss& loss) {
  withdraw_if([&](const meta::Loss& known) { return loss.covers(known); });
}

void LossReports::withdraw_if(const std::function<bool(const meta::Loss&)>& goes) {
  const meta::ImagePtr image = services_.image();
  const base::Lock lock(mutex_);
  std::erase_if(waiting_, goes);
  for (const auto& [id, loss] : image->losses()) {
    if (goes(*loss)) closed_.insert(id);
  }
  if (!closed_.empty()) send_soon();
}

void LossReports::note_resync(const base::Uuid& topic_id, std::int32_t partition) {
  const base::Lock lock(mutex_);
  for (meta::Loss& loss : waiting_) {
    if (loss.topic_id == topic_id && loss.partition == partition && loss.stops_mirror())
      loss.message += meta::kResyncedSentence;
  }
}

std::vector<meta::Loss> LossReports::of(const base::Uuid& topic_id, std::int32_t partition) const {
  const meta::ImagePtr image = services_.image();
  std::vector<meta::Loss> all;
  if (image->level() < base::kLossLevel) all = unrecorded();
  std::erase_if(all, [&](const meta::Loss& loss) {
    return loss.topic_id != topic_id || loss.partition != partition;
  });
  const base::Lock lock(mutex_);
  for (const meta::Loss* loss : meta::losses_of(*image, topic_id, partition)) {
    // A gap that is being withdrawn permits nothing.
    if (!loss->is_acknowledged || !closed_.contains(loss->id)) all.push_back(*loss);
  }
  return all;
}

std::vector<meta::Loss> LossReports::unrecorded() const {
  const base::Lock lock(mutex_);
  return waiting_;
}

void LossReports::send_soon() {
  if (std::exchange(is_sending_, true)) return;
  services_.home.post(scope_.guard([this] { scope_.spawn(send()); }));
}

io::Task<void> LossReports::send() {
  base::Backoff backoff(std::chrono::milliseconds(20), std::chrono::seconds(1));
  while (true) {
    const meta::ImagePtr image = services_.image();
    proto::ReportLossesRequest request;
    request.set_broker_id(services_.self.value());
    request.set_broker_epoch(services_.epoch().value());
    {
      const base::Lock lock(mutex_);
      std::erase_if(waiting_, [&](const auto& loss) { return find_loss(*image, loss) != nullptr; });
      std::erase_if(closed_, [&](std::int64_t id) { return image->losses().find(id) == nullptr; });
      std::erase_if(as_leader_, [&](const auto& each) {
        const auto& [loss, leader_epoch] = each;
        const meta::Partition* partition = image->partition(loss.topic, loss.partition);
        return partition == nullptr || partition->leader != services_.self ||
               partition->leader_epoch > leader_epoch || find_loss(*image, loss) != nullptr;
      });
      is_sending_ = !waiting_.empty() || !as_leader_.empty() || !closed_.empty();
      if (!is_sending_) co_return;
      for (const meta::Loss& loss : waiting_) {
        if (request.losses_size() < kLossesPerRequest) *request.add_losses() = record_of(loss);
      }
      for (const auto& [loss, leader_epoch] : as_leader_) {
        *request.add_losses_as_leader() = record_of(loss);
        request.add_leader_epochs(leader_epoch.value());
      }
      request.mutable_closed_gaps()->Add(closed_.begin(), closed_.end());
    }
    if (image->level() >= base::kLossLevel) {
      using Reply = std::expected<proto::AlterLossesReply, CallError>;
      const Reply reply = co_await io::wait_for<Reply>([&](auto done) {
        services_.controller.call(proto::methods::kReportLosses, request, kLossReportTimeout,
                                  services_.home, std::move(done));
      });
      if (reply && reply->offset() >= 0) backoff.reset();
    }
    co_await io::pause_for(services_.home, backoff.next());
  }
}

}  // namespace broker
