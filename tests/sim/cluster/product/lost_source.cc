#include "tests/sim/cluster/product/lost_source.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "common/admin/links.h"
#include "common/admin/seek.h"
#include "common/base/return_if_error.h"
#include "common/client/group_offsets.h"
#include "proto/loss_methods.h"
#include "proto/methods.h"
#include "tests/sim/cluster/disk_backup.h"
#include "tests/sim/cluster/link/link_commands.h"
#include "tests/sim/cluster/product/deployment.h"
#include "tests/sim/cluster/stored_batches.h"

namespace sim::product {
namespace {

using client::Client;

class LostSource {
 public:
  explicit LostSource(Deployment& run)
      : run_(run),
        source_(*run.primary),
        target_(run.add_region()),
        link_(source_, target_, {.name = "old", .topics = {kOrders}, .groups = {"*"}}) {
    run.set_regions(source_, &target_);
  }

  void run() {
    run_.await("the topic is not created", [this] {
      return source_.create_topic(kOrders, 1, 3, {{"internal.segment.bytes", "300"}}) ? ""
                                                                                      : kOrders;
    });
    write(copied_);
    run_.await("the link does not catch up",
               [this] { return link_.create() ? progress(copied_) : "it is missing"; });
    run_.await("the link is not paused",
               [this] { return link_.set_paused(true) ? "" : "it runs"; });
    run_.world.run_for(std::chrono::seconds(2));
    // The source fills a gap with one batch for each leader epoch.
    if (run_.random.chance(1, 2)) {
      stop_source();
      for (const auto& broker : source_.cluster.brokers) broker->start();
    }
    write(kRecordCount - copied_);
    lose_segments();
    if (run_.world.failed()) return;
    const std::int64_t position = run_.random.between(start_, end_ - 1);
    run_.insist(source_, "set an offset", [&](Client& kafka) {
      return admin::commit_seek(kafka, kCopierGroup, {{{kOrders, 0}, position}});
    });
    resume();
    run_.await("the loss is not acknowledged", [this] { return acknowledge(); });
    const base::Instant began = run_.world.now();
    run_.await("the topic is not promoted", [&] { return link_.promote(began); });
    const auto offsets = run_.insist(target_, "start the group", [](Client& kafka) {
      return client::fetch_start_offsets(kafka, kCopierGroup, {{kOrders, {0}}});
    });
    run_.await("the group has lost its place", [&] {
      if (!offsets || offsets->empty()) return "it has no offset";
      const std::int64_t offset = offsets->begin()->second.offset;
      return offset <= end_ && target_.fetch(kOrders, offset) == wire::ErrorCode::kNone
                 ? ""
                 : "it skips records";
    });
  }

 private:
  static constexpr std::int64_t kRecordCount = 24;

  Step write_one() {
    CO_RETURN_IF_ERROR(co_await producer_.begin());
    co_return co_await producer_.write(kOrders, std::vector<Write>(1));
  }

  void write(std::int64_t count) {
    for (; count > 0; --count)
      run_.insist(source_, "write", [this](Client&) { return write_one(); });
  }

  void stop_source() {
    for (const auto& broker : source_.cluster.brokers) broker->stop();
    run_.await("the source does not stop", [this] {
      return std::ranges::any_of(source_.cluster.brokers, &BrokerMachine::up) ? "a broker runs"
                                                                              : "";
    });
  }

  void lose_segments() {
    const std::string partition = std::string(kOrders) + "-0";
    const auto first = static_cast<std::size_t>(run_.random.between(0, 2));
    const auto end = first + static_cast<std::size_t>(run_.random.between(1, 2));
    run_.world.run_for(std::chrono::seconds(2));
    stop_source();
    for (const auto& broker : source_.cluster.brokers) {
      const std::vector<std::string> segments = segments_of(broker->disk, partition);
      for (std::size_t at = first; at < end && at + 1 < segments.size(); ++at) {
        for (const std::string& file :
             files_with(broker->disk, segments[at].substr(0, segments[at].rfind('.') + 1)))
          remove_manually(broker->disk, file);
      }
      broker->start();
    }
    run_.await("the source reports no loss", [this] {
      for (const auto& [id, loss] : source_.image().losses()) {
        start_ = loss->start.value();
        end_ = loss->end.value();
      }
      return end_ > 0 && source_.fetch(kOrders, start_) == wire::ErrorCode::kNone ? "" : "it waits";
    });
  }

  std::string progress(std::int64_t end) {
    const auto status = link_.describe(true);
    if (!status || status->topics().empty() || status->topics(0).partitions().empty())
      return "it has no status";
    mirror_ = status->topics(0).partitions(0);
    return mirror_.end_offset() == end ? "" : "it is behind: " + mirror_.message();
  }

  void resume() {
    const bool has_some = start_ < copied_ && copied_ < end_;
    const bool has_faults = run_.random.chance(1, 2);
    if (has_faults) run_.start_faults();
    // This replica misses the resync, and the leader epochs do not show it what was dropped.
    BrokerMachine& absent = *target_.cluster.brokers.back();
    if (!has_faults) absent.stop();
    run_.await("the mirror does not catch up", [&] {
      if (!link_.set_paused(false)) return std::string("it is paused");
      std::string why = progress(kRecordCount);
      if (!admin::has_lasting_problem(mirror_)) return why;
      if (!has_some) run_.facts.wrong("the mirror has stopped without a cause: " + why);
      is_resynced_ = true;
      link_.resync(kOrders);
      return why;
    });
    run_.heal();
    run_.await("a replica of the mirror does not catch up", [&] {
      if (!absent.up()) absent.start();
      return target_.cluster.fully_replicated(kOrders) ? "" : "it is out of sync";
    });
    if (has_some && !is_resynced_) run_.facts.wrong("the mirror has passed the rest of a gap");
    if (start_ < copied_ && !is_resynced_ && mirror_.start_offset() > start_)
      run_.facts.wrong("the mirror has deleted the last copy of records");
    const auto names_gap = [this](const meta::Loss* loss) {
      return loss->kind == meta::LossKind::kSkipped &&
             loss->start.value() <= std::max(start_, copied_) && loss->end.value() == end_;
    };
    run_.await("the mirror has passed a gap without a loss", [&] {
      const meta::Image& image = target_.image();
      const bool is_told =
          start_ == 0 || copied_ >= end_ ||
          std::ranges::any_of(meta::losses_of(image, image.topic(kOrders)->id, 0), names_gap);
      return is_told ? "" : "none is stored";
    });
  }

  // The mirror then deletes its copy of the oldest records too.
  std::string acknowledge() {
    proto::AcknowledgeLossesRequest request;
    for (const auto& [id, loss] : source_.image().losses()) request.add_ids(id);
    source_.call<proto::AlterLossesReply>(std::string(proto::methods::kAcknowledgeLosses.name),
                                          request);
    const std::string why = progress(kRecordCount);
    return !why.empty() || start_ > 0 || mirror_.start_offset() == end_ ? why
                                                                        : "it keeps the records";
  }

  Deployment& run_;
  Region& source_;
  Region& target_;
  LinkCommands link_;
  LedgerProducer producer_{run_.world, source_.kafka, run_.ledger, ""};
  const std::int64_t copied_ = run_.random.between(1, kRecordCount / 2);
  // The source loses the offsets between these two.
  std::int64_t start_ = 0;
  std::int64_t end_ = 0;
  admin::MirrorPartition mirror_;
  bool is_resynced_ = false;
};

}  // namespace
}  // namespace sim::product

void sim::run_lost_source(World& world) {
  const auto run = std::make_unique<product::Deployment>(world);
  product::LostSource(*run).run();
}
