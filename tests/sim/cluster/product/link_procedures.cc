#include "tests/sim/cluster/product/link_procedures.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "common/admin/groups.h"
#include "common/admin/links.h"
#include "common/admin/seek.h"
#include "common/base/return_if_error.h"
#include "common/meta/tier/loss.h"
#include "proto/link_check.pb.h"
#include "proto/link_methods.h"
#include "tests/sim/cluster/link/link_commands.h"
#include "tests/sim/cluster/product/audit.h"
#include "tests/sim/cluster/product/procedures.h"
#include "tests/sim/cluster/product/standby.h"

namespace sim::product {
namespace {

using client::Client;
using std::chrono::seconds;

// This group stands for a nightly job, which the operator sets back to have it run again.
constexpr const char* kReportGroup = "report";
constexpr const char* kLocksKey = "share.partition.max.record.locks";

// Runs one link from the primary to the standby, until the two have changed places.
class Switchover {
 public:
  Switchover(Deployment& run, bool is_reverse)
      : run_(run),
        world_(run.world),
        random_(run.random),
        source_(*run.primary),
        target_(*run.standby),
        is_reverse_(is_reverse),
        forwards_(!run.features.transactions && random_.chance(1, 2)),
        link_(source_, target_,
              {.name = "from-" + source_.name,
               .topics = run.features.topics(),
               .groups = {"*"},
               .excluded_groups =
                   is_reverse ? std::vector<std::string>{kPayroll} : std::vector<std::string>(),
               .acls = run.features.security,
               .forward_writes = forwards_,
               .bytes_per_second = random_.chance(1, 4) ? 4096 : 0,
               .reverse = is_reverse}) {}

  void run() {
    create_link();
    for (auto count = random_.below(is_reverse_ ? 2 : 4); count > 0 && !world_.failed(); --count) {
      const std::uint64_t choice = random_.below(5);
      if (choice < 2) run_routine(run_);
      if (choice == 2) interrupt_link();
      if (choice == 3) set_report_back();
      if (choice == 4) verify();
    }
    if (world_.failed()) return;
    if (random_.chance(1, 2)) run_.start_faults();
    random_.chance(1, 2) ? fail_over() : promote();
    run_.set_regions(target_, &source_);
    run_.start_applications();
  }

  void delete_link() {
    run_.await("the link is not deleted", [this] { return link_.remove() ? "" : "it exists"; });
  }

 private:
  void create_link() {
    if (random_.chance(1, 2)) run_.start_faults();
    run_.await("the link is not created", [this] { return link_.create() ? "" : "it is missing"; });
    await_mirrors();
    const base::Instant began = world_.now();
    if (!is_reverse_) set_up_tiering(run_, target_);
    await_groups_read_after(began);
  }

  void await_mirrors() {
    run_.await("the link does not begin", [this]() -> std::string {
      for (const std::string& name : run_.features.topics()) {
        const meta::Topic* topic = target_.image().topic(name);
        if (topic == nullptr || !topic->is_mirror()) return name + " is no mirror";
        if (topic->mirror->state != meta::MirrorState::kMirroring)
          return name + " is being resynced";
      }
      return "";
    });
  }

  void await_groups_read_after(base::Instant time) {
    run_.await("the groups are not read", [&]() -> std::string {
      const base::Duration waited = world_.now() - time;
      const auto status = attend();
      for (int i = 0; status && i < status->sync().skipped_size(); ++i) {
        const auto& skipped = status->sync().skipped(i);
        // A former primary keeps a change that its standby never got, which the link merely names.
        if (skipped.kind() == "group" || skipped.reason().contains("cannot be copied") ||
            (skipped.kind() == "group-config" && !is_reverse_))
          return skipped.name() + ": " + skipped.reason();
      }
      const auto age_ms = status ? admin::groups_age_ms(*status) : std::nullopt;
      if (age_ms && std::chrono::milliseconds(*age_ms) < waited) return "";
      return "no pass has ended " + (status ? status->sync().error() : "");
    });
  }

  bool has_problem() {
    const auto status = link_.describe();
    return status && std::ranges::any_of(status->topics(), [](const auto& topic) {
             return std::ranges::any_of(topic.partitions(), admin::has_lasting_problem);
           });
  }

  // Reads the status. Only missed tombstones may need the operator.
  std::optional<admin::LinkDescription> attend() {
    auto status = link_.describe(true);
    if (!status || !link_.set_paused(false)) return std::nullopt;
    for (const auto& topic : status->topics()) {
      for (const auto& each : topic.partitions()) {
        if (admin::is_promoted(topic) || !admin::has_lasting_problem(each)) continue;
        if (each.problem() != admin::MirrorPartition::MISSED_TOMBSTONES)
          run_.facts.wrong("the mirror of " + topic.name() + " has stopped: " + each.message());
        if (attend_to_health(run_, target_).empty() && has_problem())
          run_.facts.wrong("the cluster is healthy, but a mirror has stopped");
        link_.resync(topic.name());
      }
    }
    return status;
  }

  // The source goes on, and may delete what the mirror still needs.
  void interrupt_link() {
    world_.trace("operator interrupts the link");
    const bool pauses = random_.chance(1, 2);
    if (pauses) link_.set_paused(true);
    if (!pauses) run_.faults.separate_sites();
    run_.run_for_up_to(6000);
    if (random_.chance(1, 2)) purge_orders(run_);
    if (pauses && random_.chance(1, 2)) std::ignore = check_verification();
    run_.faults.end_separation();
    run_.await("the link is not resumed", [this] { return attend() ? "" : "it is paused"; });
  }

  std::int64_t offset_of_report(Region& region) {
    const auto offsets = run_.insist(region, "read the report's offset", [](Client& kafka) {
      return client::fetch_committed(kafka, kReportGroup, false);
    });
    return offsets && !offsets->empty() ? offsets->begin()->second.offset : 0;
  }

  // The group is reset or deleted at the source, perhaps while the link's coordinator restarts.
  void set_report_back() {
    const auto seek = [this](std::int64_t offset) {
      run_.insist(source_, "move the report", [offset](Client& kafka) {
        return admin::commit_seek(kafka, kReportGroup, {{{kKeyed, 0}, offset}});
      });
    };
    seek(2);
    run_.await("a group's offset is not copied",
               [this] { return attend() && offset_of_report(target_) == 2 ? "" : kReportGroup; });
    if (random_.chance(1, 2)) {
      for (const auto& broker : target_.cluster.brokers) broker->crash(false);
    }
    if (random_.chance(1, 2)) {
      seek(1);
    } else {
      std::ignore = run_.attempt(source_.kafka, admin::delete_group(source_.kafka, kReportGroup));
    }
    run_.heal();
    if (random_.chance(1, 2)) verify();
  }

  void check_report(const std::string& when) {
    if (offset_of_report(target_) > offset_of_report(source_))
      run_.facts.wrong(when + ", but a group that was set back would skip records");
  }

  // Returns what `verify` objects to. If that is nothing, the mirrors must have what the source
  // had.
  std::string check_verification() {
    const auto before =
        run_.attempt(source_.kafka, read_topic(source_.kafka, run_.ledger, kOrders, false));
    if (!before) return objection_of(before);
    proto::VerifyLinkRequest request;
    request.set_link(link_.settings().name);
    do {
      const auto reply = target_.call<proto::VerifyLinkReply>(proto::methods::kVerifyLink, request);
      if (!reply) return "the broker does not answer";
      if (reply->error().code() != 0) return "error: " + reply->error().message();
      if (!reply->differences().empty())
        return reply->differences(0).name() + ": " + reply->differences(0).message();
      request.set_cursor(reply->cursor());
    } while (!request.cursor().empty());
    check_report("verify passes");
    run_.insist(target_, "read what verify has called equal",
                [&](Client& kafka) { return read_verified(kafka, &*before); });
    return "";
  }

  Step read_verified(Client& kafka, const Contents* of_source) {
    const auto orders = co_await read_topic(kafka, run_.ledger, kOrders, false);
    CO_RETURN_IF_ERROR(orders);
    // A replaced leader may answer with an earlier end, so this is only a reason to ask again.
    if (!std::ranges::includes(orders->ids, of_source->ids))
      co_return std::unexpected(client::Error{.what = "the mirror lacks orders"});
    const auto keyed = co_await read_topic(kafka, run_.ledger, kKeyed, false);
    CO_RETURN_IF_ERROR(keyed);
    if (const std::string why = run_.ledger.wrong_key(*keyed); !why.empty())
      run_.facts.wrong("verify passes, but " + why);
    co_return client::Try<void>();
  }

  // A reversal does not fill the former primary's gaps. If it has reported one, the operator
  // deletes that mirror, and the link copies it whole.
  void copy_kept_gaps() {
    for (const std::string& name : run_.features.topics()) {
      const meta::Topic* topic = target_.image().topic(name);
      bool has_gap = false;
      for (std::int32_t index = 0; topic && target_.image().partition(name, index); ++index) {
        for (const meta::Loss* loss : meta::losses_of(target_.image(), topic->id, index))
          has_gap = has_gap || loss->message.contains("does not copy them back");
      }
      if (has_gap) target_.delete_topic(topic->id);
    }
    await_mirrors();
  }

  void verify() {
    world_.trace("operator verifies");
    run_.heal();
    run_.await("verify does not pass", [this] {
      world_.run_for(seconds(1));
      std::string why = attend() ? check_verification() : "the status is not available";
      // The failover has undone a deletion that the former primary still has, so it is repeated.
      if (is_reverse_ && why.contains("lacks the source's oldest records")) purge_orders(run_);
      if (is_reverse_ && why.contains("that are missing here")) copy_kept_gaps();
      return why;
    });
  }

  // Like the command, it promotes no topic until each is ready.
  std::string try_promotion(base::Instant began) {
    attend();
    const std::string why = link_.try_out_promotion(began);
    return why.empty() ? link_.promote(began) : why;
  }

  // The operator has overlooked the copier, which commits only after the first attempt to promote.
  void promote_beside_open_transaction() {
    run_.copier->delays_commit = true;
    run_.await("the copier begins no transaction", [this] {
      return run_.copier->is_waiting_to_commit() ? "" : run_.copier->to_string();
    });
    run_.copier->set_paused(true);
    std::vector<Application*> others = run_.applications();
    std::erase(others, run_.copier);
    run_.stop(others);
    const base::Instant began = world_.now();
    run_.await("the first promotion does not end",
               [&] { return world_.now() > began + seconds(7) ? "" : try_promotion(began); });
    run_.copier->delays_commit = false;
  }

  void promote() {
    world_.trace("operator promotes");
    if (run_.features.transactions && random_.chance(1, 3)) promote_beside_open_transaction();
    run_.stop(run_.applications());
    if (forwards_) run_.move_shop(target_);
    const bool changes_queue = run_.features.queues && !is_reverse_;
    if (changes_queue)
      run_.configure(source_, {admin::ConfigResource::Kind::kGroup, kWorkerGroup},
                     {{kLocksKey, "101"}});
    base::Instant began = world_.now();
    bool is_interrupted = random_.chance(1, 3);
    run_.await("the topics are not promoted", [&] {
      const std::string why = try_promotion(began);
      const auto state = target_.image().topic(kOrders)->mirror->state;
      if (state == meta::MirrorState::kPromoting && std::exchange(is_interrupted, false)) {
        run_.start_faults();
        run_.run_for_up_to(4000);
        began = world_.now();
      }
      return why;
    });
    check_report("the promotion has succeeded");
    if (changes_queue && target_.image().group_configs(kWorkerGroup).at(kLocksKey) != "101")
      run_.facts.wrong("the promotion has succeeded, but the queue has an earlier config");
    for (const std::string& topic : run_.features.topics()) {
      for (Write* write : run_.ledger.writes_to(topic)) write->is_at_both_sites = !forwards_;
    }
  }

  // The command shows where each mirror ends. A partition that it does not show is missing.
  void name_losses(const admin::MirrorTopic& topic) {
    const std::string& name = topic.name();
    // A reverse link keeps what both sides have, except in a compacted topic.
    std::vector<Write*> kept = run_.ledger.writes_to(name);
    std::erase_if(kept, [&](const Write* write) {
      return !write->is_at_both_sites || write->is_named_lost || run_.features.is_compacted(name);
    });
    for (const auto& each : topic.partitions()) {
      world_.trace("operator sees the end of " + name, std::to_string(each.end_offset()));
      run_.ledger.name_cut({name, each.partition()}, each.end_offset());
    }
    for (Write* write : run_.ledger.writes_to(name)) {
      // The offset of a restored key is unknown, but it is below the end of a complete mirror.
      const bool may_lack_key = write->offset == kRestoredOffset &&
                                topic.partitions(0).end_offset() < run_.restored_key_count;
      if (write->partition.second >= topic.partition_count() || may_lack_key)
        write->is_named_lost = true;
      write->is_at_both_sites = true;
    }
    for (Write* write : kept) write->is_named_lost = false;
  }

  void fail_over() {
    // One mirror may lag more than the others.
    const char* output = run_.features.queues && random_.chance(1, 3) ? kDeadJobs : kInvoices;
    if (const BrokerMachine* leader = target_.leader_of(output, 0);
        leader && random_.chance(1, 2)) {
      for (const std::string& host : source_.cluster.broker_hosts())
        run_.facts.network.cut(host, leader->host());
    } else if (random_.chance(1, 2)) {
      run_.faults.separate_sites();
    }
    run_.run_for_up_to(is_reverse_ ? 1000 : 7000);
    run_.lose_primary();
    run_.faults.end_separation();
    world_.run_for(seconds(1));
    run_.await("the mirrors' ends are not known", [this] {
      const auto status = link_.describe(true);
      if (!status) return "the status is not available";
      for (const auto& topic : status->topics()) {
        if (!std::ranges::all_of(topic.partitions(), admin::is_reported))
          return "a report is missing";
      }
      if (status->link().reverse() || status->link().groups_ahead_since() != 0)
        run_.expected_losses.insert(meta::LossKind::kApplication);
      for (const auto& topic : status->topics()) name_losses(topic);
      return "";
    });
    run_.await("the topics do not fail over", [this] { return link_.fail_over(); });
    // The old primary may return before the applications start.
    if (!random_.chance(1, 2)) return;
    run_.heal();
    run_.run_for_up_to(7000);
  }

  Deployment& run_;
  World& world_;
  base::Random& random_;
  Region& source_;
  Region& target_;
  const bool is_reverse_;
  const bool forwards_;
  LinkCommands link_;
};

}  // namespace

void switch_regions(Deployment& run) {
  set_up_standby(run);
  Switchover there(run, false);
  there.run();
  if (run.features.security) check_payroll_is_private(run);
  if (run.random.chance(2, 3)) {
    if (run.random.chance(1, 2)) audit(run);
    run.heal();
    there.delete_link();
    match_partition_counts(run);
    Switchover(run, true).run();
  }
  run.set_regions(*run.primary, nullptr);
}

}  // namespace sim::product
