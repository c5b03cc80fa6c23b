#include "tests/sim/cluster/link/link_workload.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/cluster/link/link_admin.h"
#include "tests/sim/cluster/link/link_groups.h"
#include "tests/sim/cluster/link/link_outcome.h"
#include "tests/sim/cluster/link/two_sites.h"

namespace sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// Runs one link from its creation until its topics are writable. Each step returns false once the
// run has failed.
class Migration {
 public:
  struct Plan {
    bool is_reverse = false;
    bool fails_over = false;
    bool has_short_retention = false;  // The compacted topic keeps tombstones for 10 s at first.
  };

  Migration(TwoSites& sites, Site& source, Site& target, Plan plan)
      : sites_(sites),
        world_(sites.world),
        random_(sites.random),
        watch_(sites.watch),
        faults_(sites.faults),
        source_(source),
        target_(target),
        plan_(plan),
        forwards_(random_.chance(3, 4)),
        admin_(source, target, watch_,
               {.name = "from-" + source.name,
                .topics = {"*"},
                .groups = {"*-from-" + source.name},
                .forward_writes = forwards_,
                .bytes_per_second = random_.chance(1, 5) ? 8192 : 0,
                .reverse = plan.is_reverse}),
        groups_(source, target, watch_) {}

  bool run() {
    const bool has_idle_group =
        !plan_.is_reverse && random_.chance(1, 2) &&
        sites_.insist("no offset is committed", [this] { return add_idle_group(source_, watch_); });
    if (!create_link() || !mirror_under_faults() || !check_mirrors()) return false;
    if (has_idle_group) check_skips_are_losses(target_, watch_);
    if (random_.chance(1, 4)) promote_too_early();
    faults_.start();
    admin_.attend_for(sites_.any_span(3000));
    if (random_.chance(1, 3)) disturb(false);
    return (plan_.fails_over ? fail_over() : promote()) && check_writable() && check_outcome();
  }
  bool delete_link() {
    return sites_.insist("the link is not deleted", [this] { return admin_.remove(); });
  }
  // The link does not copy a new topic that has the name of a promoted one, so it must report it.
  void reuse_promoted_name() {
    const meta::TopicPtr there = source_.image().topic_ptr(kRecreated);
    const meta::TopicPtr here = target_.image().topic_ptr(kRecreated);
    if (!there || !here) return;
    sites_.pause_producers(target_);
    sites_.insist("a topic is not deleted", [&] { return source_.delete_topic(there->id); });
    sites_.insist("a topic is not created",
                  [&] { return source_.create_topic(kRecreated, 1, 3, {}); });
    sites_.insist("the new topic is not reported",
                  [&] { return admin_.skipped_as(kRecreated) == "topic"; });
    sites_.insist("a topic is not deleted", [&] { return target_.delete_topic(here->id); });
    sites_.insist("the new topic is no longer reported",
                  [&] { return admin_.skipped_as(kRecreated) == "promoted-topic"; });
  }

 private:
  bool create_link() {
    if (plan_.has_short_retention) admin_.expect_missed_tombstones();
    for (const std::string& topic : topics_of(target_)) {
      if (plan_.is_reverse) watch_.expect_resync(target_, topic);
    }
    if (random_.chance(1, 2)) faults_.start();
    if (!sites_.insist("the link is not created", [this] { return admin_.create(); })) return false;
    // Until a reverse link has taken the topic over, writes to it would be given up.
    const bool has_begun = sites_.insist("the link does not begin", [this] {
      admin_.attend();
      return watch_.view(target_, kOrders, 0).is_mirror;
    });
    // Without forwarding, the producer gets errors until the topic is writable.
    for (int count = forwards_ ? 2 : 1; count > 0; --count)
      sites_.add_producer(target_, {.topics = {kOrders}, .pause_max = milliseconds(250)});
    return has_begun;
  }

  bool mirror_under_faults() {
    faults_.start();
    for (auto count = random_.between(1, plan_.is_reverse ? 3 : 6); count > 0; --count) {
      admin_.attend_for(sites_.any_span(2500));
      disturb(true);
    }
    if (plan_.has_short_retention) raise_tombstone_retention();
    faults_.heal();
    return !world_.failed();
  }

  // The mirror may be behind, and get a leader that has never seen the short retention.
  void raise_tombstone_retention() {
    faults_.separate_sites();
    world_.run_for(sites_.any_span(30'000));
    sites_.insist("the config is not set", [this] {
      return source_.set_config(kKeyed, "delete.retention.ms", kLongTombstoneRetentionMs);
    });
    faults_.heal();
    world_.run_for(sites_.any_span(8000));
    if (BrokerMachine* leader = target_.leader_of(kKeyed, 0)) leader->crash(false);
  }

  // A failover takes the topics that there are. For a promotion, see grow_at_last_moment().
  void disturb(bool may_change_topics) {
    switch (random_.below(may_change_topics ? 11 : 7)) {
      case 0:
      case 1:
        return faults_.elect_stale_replica(source_, kUnclean);
      case 2:
        return faults_.elect_stale_replica(target_, kUnclean);
      case 3:
        if (random_.chance(1, 2)) return sites_.delete_records(source_);
        return faults_.lose_deletion(source_, kOrders,
                                     watch_.view(source_, kOrders, 0).last_stable);
      case 4:
      case 5:
        return interrupt_link();
      case 6:
        return groups_.visit_target();
      case 7:
        return add_partition();
      case 8:
        return source_.raise_leader_epoch(kOrders, meta::kMirrorEpochMargin + 50);
      default:
        return recreate_topic();
    }
  }

  // The source goes on while the link copies nothing, and may delete what the mirror still needs.
  void interrupt_link() {
    const bool pauses = random_.chance(1, 3);
    if (pauses) admin_.set_paused(true);
    if (!pauses) faults_.separate_sites();
    admin_.attend_for(sites_.any_span(plan_.has_short_retention ? 30'000 : 4000));
    if (random_.chance(2, 3)) sites_.delete_records(source_);
    if (pauses) admin_.set_paused(false);
    if (!pauses) faults_.end_separation();
    // The mirror may meet a later start while it skips that gap, which the source then loses.
    if (!pauses && !random_.chance(1, 3)) return;
    if (!pauses) world_.run_for(sites_.any_span(1000));
    faults_.lose_deletion(source_, kOrders, watch_.view(source_, kOrders, 0).last_stable);
  }

  void add_partition() {
    const auto count = static_cast<std::int32_t>(source_.image().topic(kOrders)->partitions.size());
    sites_.insist("no partition is added",
                  [&] { return source_.add_partitions(kOrders, count + 1); });
  }

  void recreate_topic() {
    if (const meta::TopicPtr topic = source_.image().topic_ptr(kRecreated)) {
      admin_.expect_deletion(topic->id);
      sites_.insist("a topic is not deleted", [&] { return source_.delete_topic(topic->id); });
      if (random_.chance(1, 2)) admin_.attend_for(sites_.any_span(5000));
    }
    sites_.insist("a topic is not created",
                  [this] { return source_.create_topic(kRecreated, 1, 3, {}); });
    LinkProducer& producer = sites_.add_producer(source_, {.topics = {kRecreated}});
    admin_.attend_for(milliseconds(1500));
    producer.set_paused(true);
  }

  std::string busy_client_of_source() const {
    return groups_.is_idle() ? sites_.busy_producer(source_) : "a group is still committing";
  }

  // Pauses all clients, and compares the clusters once the link has caught up.
  bool check_mirrors() {
    std::vector<LinkProducer*> paused = sites_.pause_producers(source_);
    for (LinkProducer* producer : sites_.pause_producers(target_)) paused.push_back(producer);
    groups_.set_paused(true);
    const bool has_caught_up = sites_.await("the mirrors do not catch up", [this] {
      std::string why = admin_.attend();
      if (why.empty()) why = busy_client_of_source();
      if (why.empty()) why = sites_.busy_producer(target_);
      if (why.empty()) why = replication_backlog(source_, watch_);
      if (why.empty()) why = mirror_difference(source_, target_, watch_);
      if (why.empty()) why = replication_backlog(target_, watch_);
      return why.empty() ? groups_.difference() : why;
    });
    if (!has_caught_up) return false;
    check_contents(target_, watch_);
    sites_.await("a good mirror is not verified", [this] { return admin_.verify(); });
    for (LinkProducer* producer : paused) producer->set_paused(false);
    groups_.set_paused(false);
    return !world_.failed();
  }

  // The groups rest, so that only the producers are in the way.
  void promote_too_early() {
    groups_.set_paused(true);
    world_.run_for(seconds(1));
    const base::Instant began = world_.now();
    while (world_.now() < began + seconds(4) && !world_.failed()) {
      if (admin_.promote(began, {kOrders}).empty())
        sites_.facts.wrong("a topic is promoted while producers write to its source");
      world_.run_for(milliseconds(400));
    }
    groups_.set_paused(false);
  }

  bool await_quiet_source() {
    return sites_.await("the source's clients do not finish", [this] {
      admin_.attend();
      return busy_client_of_source();
    });
  }

  bool promote() {
    sites_.pause_producers(source_);
    groups_.set_paused(true);
    faults_.stop_after(sites_.any_span(15'000));
    if (!await_quiet_source()) return false;
    if (random_.chance(1, 3) && !grow_at_last_moment()) return false;
    const base::Instant began = world_.now();
    if (random_.chance(1, 3) && !write_at_last_moment(began)) return false;
    const bool is_done = sites_.await("the topics are not promoted", [&] {
      admin_.attend();
      return admin_.promote(began);
    });
    // Consumers move at this moment, so their offsets must be there already.
    groups_.read_again();
    if (!is_done || !sites_.insist("offsets cannot be read", [&] { return groups_.has_read(); }))
      return false;
    if (!groups_.difference().empty() && admin_.holds_offsets()) groups_.expect_repeats();
    if (const auto why = groups_.difference(); !why.empty()) sites_.facts.wrong(why + " at once");
    return sites_.await("the promotion is incomplete",
                        [this] { return unpromoted_partition(source_, target_); });
  }

  bool await_promotable(base::Instant began) {
    return sites_.await("the topics cannot be promoted", [&] {
      admin_.attend();
      return admin_.try_out_promotion(began);
    });
  }

  // The source gets a topic that the coordinator's last pass has not seen.
  bool grow_at_last_moment() {
    return await_promotable(world_.now()) && sites_.insist("a topic is not created", [this] {
      return source_.create_topic("late-at-" + source_.name, 1, 3, {});
    });
  }

  // The promotion begins after a direct write or a new partition that the link cannot have seen.
  bool write_at_last_moment(base::Instant began) {
    if (!await_promotable(began)) return false;
    if (random_.chance(1, 3)) {
      add_partition();
      return !world_.failed();
    }
    faults_.separate_sites();
    LinkProducer& producer =
        sites_.add_producer(source_, {.topics = {kOrders}, .pause_max = milliseconds(16)});
    world_.run_until([&] { return producer.batch_count() > 0; }, seconds(1));
    producer.set_paused(true);
    if (world_.run_until([&] { return producer.is_idle(); }, seconds(1))) admin_.promote(began);
    world_.run_for(sites_.any_span(2000));
    faults_.end_separation();
    return await_quiet_source();
  }

  // The source lives on, and its producers with it, whether or not the mirror can reach it.
  bool fail_over() {
    if (random_.chance(2, 3)) faults_.separate_before_failover(target_);
    world_.run_for(sites_.any_span(1000));
    sites_.await("the topics do not fail over", [this] { return admin_.fail_over(); });
    groups_.on_failover();
    world_.run_for(sites_.any_span(2000));
    sites_.pause_producers(source_);
    groups_.set_paused(true);
    return !world_.failed();
  }

  // New producers join those that have run through the switch, and all of them make progress.
  bool check_writable() {
    sites_.start_producers(target_);
    world_.run_for(sites_.any_span(3000));
    faults_.heal();
    std::vector<std::pair<const LinkProducer*, std::uint64_t>> counts;
    for (const auto& producer : sites_.producers) {
      if (!producer->is_paused()) counts.emplace_back(producer.get(), producer->batch_count());
    }
    return sites_.await("the topics are not writable", [&]() -> std::string {
      for (const auto& [producer, before] : counts) {
        if (producer->batch_count() == before) return producer->name() + " cannot write";
      }
      return "";
    });
  }

  bool check_outcome() {
    const std::vector<LinkProducer*> paused = sites_.pause_producers(target_);
    const bool is_at_rest = sites_.await("the writable topics do not come to rest", [this] {
      admin_.set_paused(false);  // The last request to resume the link may have been lost.
      std::string why = busy_client_of_source();
      if (why.empty()) why = sites_.busy_producer(target_);
      if (why.empty()) why = replication_backlog(target_, watch_);
      if (why.empty()) why = open_transaction(target_, watch_);
      if (why.empty()) why = groups_.unreported_skip();
      return why.empty() ? groups_.difference() : why;
    });
    if (!is_at_rest) return false;
    groups_.stop();
    check_contents(target_, watch_);
    check_order(target_, watch_, kOrders);
    check_order(target_, watch_, kKeyed);
    for (const auto& producer : sites_.producers) {
      // A failover may lose what was written directly to the source, but nothing that was
      // forwarded.
      if (plan_.fails_over && &producer->site() == &source_) producer->forget_acknowledged();
      check_acknowledged(target_, watch_, *producer);
    }
    for (LinkProducer* producer : paused) producer->set_paused(false);
    return !world_.failed();
  }

  TwoSites& sites_;
  World& world_;
  base::Random& random_;
  LogWatch& watch_;
  LinkFaults& faults_;
  Site& source_;
  Site& target_;
  const Plan plan_;
  const bool forwards_;
  LinkAdmin admin_;
  LinkGroups groups_;
};

}  // namespace

void run_link(World& world) {
  const auto sites = std::make_unique<TwoSites>(world);
  base::Random& random = sites->random;
  const Migration::Plan plan{.fails_over = random.chance(1, 2),
                             .has_short_retention = random.chance(1, 4)};
  std::optional<Migration> there;
  std::optional<Migration> back;
  if (start_sites(*sites, plan.has_short_retention) &&
      there.emplace(*sites, sites->a, sites->b, plan).run() && random.chance(2, 3)) {
    // The first link goes on following groups unless it is deleted.
    if (random.chance(1, 2)) there->delete_link();
    back.emplace(*sites, sites->b, sites->a, Migration::Plan{.is_reverse = true}).run();
  } else if (there && !world.failed()) {
    there->reuse_promoted_name();
  }
  sites->a.shut_down_clients();
  sites->b.shut_down_clients();
}

}  // namespace sim
