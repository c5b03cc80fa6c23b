#include "tests/sim/cluster/product/moved_groups.h"

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/admin/groups.h"
#include "common/admin/seek.h"
#include "common/base/return_if_error.h"
#include "tests/sim/cluster/link/link_commands.h"
#include "tests/sim/cluster/product/deployment.h"

namespace sim::product {
namespace {

using client::Client;

// At the source, the groups have read both topics up to this offset.
constexpr std::int64_t kFirstUnread = 3;
// The applications do not authenticate, which makes them super users.
constexpr Features kWithoutSecurity;

// It keeps its group from being empty, and checks where it would start in the late partition.
class MovedConsumer final : public Application {
 public:
  MovedConsumer(Context context, client::TopicPartition late)
      : Application(context, "consumer", 200), late_(std::move(late)) {}

  const std::string& client_id() const { return kafka_.options().connection.client_id; }

  bool commits = false;
  std::optional<std::int64_t> first_start;
  std::optional<std::int64_t> start;

 private:
  Step step() override {
    const auto membership = co_await member_.heartbeat();
    if (!membership || *membership != client::Membership::kKept)
      CO_RETURN_IF_ERROR(co_await member_.join());
    const auto topic = co_await kafka_.topic(late_.first);
    if (!topic || std::ssize(topic->partitions) <= late_.second) co_return client::Try<void>();
    const std::map<std::string, std::vector<std::int32_t>> asked{{late_.first, {late_.second}}};
    const auto offsets = co_await client::fetch_start_offsets(kafka_, kCopierGroup, asked);
    CO_RETURN_IF_ERROR(offsets);
    if (offsets->empty() || offsets->at(late_).offset > (late_.first == kJobs ? kFirstUnread : 0)) {
      facts_.wrong("a consumer of a moved group may skip records");
    } else {
      start = offsets->at(late_).offset;
      if (!first_start) first_start = start;
      const client::CommittedOffsets position{{late_, {*first_start}}};
      if (commits) CO_RETURN_IF_ERROR(co_await member_.commit(position));
    }
    co_return client::Try<void>();
  }

  const client::TopicPartition late_;
  client::GroupMember member_{kafka_,
                              kCopierGroup,
                              {kOrders},
                              {.session_timeout = std::chrono::seconds(30),
                               .rebalance_timeout = std::chrono::seconds(2),
                               .heartbeat_interval = std::chrono::seconds(2)}};
};

// It subscribes to the late topic only when that exists, so share.auto.offset.reset could apply.
class MovedWorker final : public Application {
 public:
  explicit MovedWorker(Context context) : Application(context, "worker", 200) {}

  bool wants_jobs = false;
  bool has_first_job = false;

 private:
  Step step() override {
    if (!consumer_)
      consumer_.emplace(kafka_, kWorkerGroup, std::vector<std::string>{kOrders}, [](auto&) {});
    if (wants_jobs && co_await kafka_.topic(kJobs)) consumer_->subscribe({kJobs, kOrders});
    client::Try<void> result = co_await consumer_->wait(std::chrono::milliseconds(100));
    if (result) {
      result = consumer_->read([this](const client::FetchedRecord& record, std::int16_t) {
        if (record.topic == kJobs && record.offset == kFirstUnread) has_first_job = true;
        return true;
      });
      consumer_->accept();
    }
    if (!result) consumer_.reset();
    co_return result;
  }

  std::optional<client::ShareConsumer> consumer_;
};

Step write_backlog(Deployment& run, Client& kafka, std::string topic) {
  LedgerProducer producer(run.world, kafka, run.ledger, "");
  CO_RETURN_IF_ERROR(co_await producer.begin());
  co_return co_await producer.write(std::move(topic), std::vector<Write>(2 * kFirstUnread));
}

void set_up_backlogs(Deployment& run, Region& source) {
  for (const char* topic : {kOrders, kJobs}) {
    run.await("a topic is not created",
              [&] { return source.create_topic(topic, 1, 3, {}) ? "" : topic; });
    run.insist(source, "write", [&](Client& kafka) { return write_backlog(run, kafka, topic); });
    for (const bool is_share : {false, true}) {
      run.insist(source, "set an offset", [&](Client& kafka) {
        return admin::commit_seek(kafka, is_share ? kWorkerGroup : kCopierGroup,
                                  {{{topic, 0}, kFirstUnread}}, is_share);
      });
    }
  }
}

// The source's group gets an offset in a partition that the paused link does not add.
void add_late_partition(Deployment& run, Region& source, LinkCommands& link) {
  run.await("the link is not paused", [&] { return link.set_paused(true) ? "" : "it runs"; });
  run.await("no partition is added",
            [&] { return source.add_partitions(kOrders, 2) ? "" : kOrders; });
  run.insist(source, "set an offset", [](Client& kafka) {
    return admin::commit_seek(kafka, kCopierGroup, {{{kOrders, 1}, 0}});
  });
}

void check_new_group_has_no_offset(Deployment& run, Region& target) {
  const auto offsets = run.insist(target, "start a new group", [](Client& kafka) {
    return client::fetch_start_offsets(kafka, "new", {{kJobs, {0}}, {"absent", {0}}});
  });
  if (offsets && !offsets->empty()) run.facts.wrong("a new group has an offset");
}

// The source does not tell the group's offset until this transaction has ended.
Step commit_without_end(LedgerProducer& producer) {
  CO_RETURN_IF_ERROR(co_await producer.begin());
  client::Committer committer{.group = kCopierGroup};
  client::CommittedOffsets offsets{{{kJobs, 0}, {kFirstUnread}}};
  co_return co_await producer.commit_offsets(std::move(committer), std::move(offsets));
}

// The records that the group has read at the source go, while a slow consumer is still at its
// start.
void pass_consumer(Deployment& run, Region& writable, Region& target,
                   const MovedConsumer& consumer) {
  const std::int64_t start = consumer.first_start.value_or(0);
  // Some applications ask for the offset with one client, and fetch with another.
  const std::string client_id = run.random.chance(1, 2) ? consumer.client_id() : "fetcher";
  const auto fetch = [&] {
    const auto error = target.fetch(kJobs, start, client_id);
    if (error == wire::ErrorCode::kOffsetOutOfRange)
      run.facts.wrong("auto.offset.reset applies to a consumer that the link has set back");
    return error;
  };
  run.await("no records are deleted",
            [&] { return writable.delete_records(kJobs, 0, kFirstUnread) ? "" : kJobs; });
  run.start_faults();
  for (int i = 0; i < 20; ++i) {
    run.run_for_up_to(500);
    fetch();
  }
  run.heal();
  run.await("the consumer is not reported", [&] {
    const auto error = fetch();
    const meta::Image& image = target.image();
    const bool is_reported = !meta::losses_of(image, image.topic(kJobs)->id, 0).empty();
    return error == wire::ErrorCode::kNone && is_reported == (start < kFirstUnread) ? "" : kJobs;
  });
  run.await("a consumer of another group gets no error", [&] {
    run.insist(target, "commit for another group", [](Client& kafka) {
      return admin::commit_seek(kafka, "other", {{{kJobs, 0}, kFirstUnread - 1}});
    });
    const auto error =
        target.fetch(kJobs, kFirstUnread - 1, target.kafka.options().connection.client_id);
    return error == wire::ErrorCode::kOffsetOutOfRange ? "" : kJobs;
  });
}

// A group commits here during a pause, and the source then resets or deletes it. Its repeat must
// cover the records that the source had, and no later ones.
void lose_source_offset(Deployment& run, Region& source, Region& target, LinkCommands& link) {
  const auto commit = [&](Region& region, std::int64_t offset) {
    run.insist(region, "set an offset", [&](Client& kafka) {
      return admin::commit_seek(kafka, "trial", {{{kOrders, 0}, offset}});
    });
  };
  const auto settle = [&] { run.world.run_for(std::chrono::seconds(20)); };
  const auto expect_below = [&](std::int64_t start, wire::ErrorCode wanted) {
    run.await("no records are deleted",
              [&] { return source.delete_records(kOrders, 0, start) ? "" : kOrders; });
    settle();
    run.await("a repeat has the wrong end", [&] {
      return target.fetch(kOrders, kFirstUnread + 1, "trial") == wanted ? "" : kOrders;
    });
  };
  commit(source, kFirstUnread);
  settle();
  run.await("the link is not paused", [&] { return link.set_paused(true) ? "" : "it runs"; });
  settle();
  commit(target, kFirstUnread + 1);
  if (run.random.chance(1, 2))
    commit(source, 1);
  else
    run.insist(source, "delete a group",
               [](Client& kafka) { return admin::delete_group(kafka, "trial"); });
  run.await("the link is not resumed", [&] { return link.set_paused(false) ? "" : "no"; });
  run.start_faults();
  run.run_for_up_to(4000);
  run.heal();
  expect_below(2 * kFirstUnread, wire::ErrorCode::kNone);
  run.insist(source, "write", [&](Client& kafka) { return write_backlog(run, kafka, kOrders); });
  expect_below(3 * kFirstUnread, wire::ErrorCode::kOffsetOutOfRange);
}

void mirror_late_partition(Deployment& run, LinkCommands& link, bool grows) {
  if (run.random.chance(3, 4)) run.start_faults();
  run.run_for_up_to(2000);
  if (!grows) run.await("the link is not updated", [&] { return link.select({"*"}) ? "" : "no"; });
  run.await("the link is not resumed", [&] { return link.set_paused(false) ? "" : "no"; });
  if (run.random.chance(1, 2)) {
    run.run_for_up_to(500);
    run.faults.separate_sites();
    run.run_for_up_to(30'000);
    run.faults.end_separation();
  }
  run.run_for_up_to(4000);
  run.heal();
  run.await("the link is not updated", [&] { return link.select({"*"}) ? "" : "no"; });
}

void move_groups(Deployment& run) {
  Region& source = *run.primary;
  Region& target = run.add_region();
  run.set_regions(source, &target);
  set_up_backlogs(run, source);
  if (run.random.chance(1, 2)) source.delete_records(kJobs, 0, kFirstUnread - 1);
  LinkCommands link(source, target, {.name = "old", .topics = {kOrders}, .groups = {"*"}});
  run.await("the link does not catch up", [&] {
    if (!link.create() || target.image().topic(kOrders) == nullptr) return "it has no mirror";
    return target.image().link("old")->groups_ahead_since == 0 ? "" : "offsets are missing";
  });
  const bool grows = run.random.chance(1, 3);
  if (grows) add_late_partition(run, source, link);

  const Application::Context context{target, kWithoutSecurity, run.ledger};
  MovedConsumer consumer(context, {grows ? kOrders : kJobs, grows ? 1 : 0});
  MovedWorker worker(context);
  run.await_steps(consumer, 2);
  run.await_steps(worker, 10);
  consumer.commits = run.random.chance(1, 2);
  worker.wants_jobs = run.random.chance(1, 2);
  LedgerProducer producer(run.world, source.kafka, run.ledger, "copier");
  if (!grows && run.random.chance(1, 2))
    run.insist(source, "open a transaction", [&](Client&) { return commit_without_end(producer); });
  mirror_late_partition(run, link, grows);
  check_new_group_has_no_offset(run, target);
  run.await("the consumer waits", [&] { return consumer.start ? "" : consumer.to_string(); });
  run.await("the backlog is not copied", [&] {
    return target.fetch(kJobs, 2 * kFirstUnread) == wire::ErrorCode::kNone ? "" : kJobs;
  });
  const bool fails_over = !grows && run.random.chance(1, 3);
  if (fails_over) {
    run.await("offsets are missing",
              [&] { return target.image().link("old")->first_offsets_since == 0 ? "" : kJobs; });
    run.await("the link is not failed over", [&] { return link.fail_over(); });
  }
  if (!grows) pass_consumer(run, fails_over ? target : source, target, consumer);
  run.insist(source, "abort the transaction", [&](Client&) { return producer.begin(); });
  run.await("the consumer does not get the source's offset", [&] {
    return consumer.start == (grows ? 0 : kFirstUnread) ? "" : consumer.to_string();
  });
  if (!grows && !fails_over && run.random.chance(1, 3))
    lose_source_offset(run, source, target, link);
  const base::Instant began = run.world.now();
  if (!fails_over) run.await("the topics are not promoted", [&] { return link.promote(began); });
  worker.wants_jobs = true;
  run.await("the worker skips a job",
            [&] { return worker.has_first_job ? "" : worker.to_string(); });
  consumer.kill();
  worker.kill();
}

}  // namespace
}  // namespace sim::product

void sim::run_moved_groups(World& world) {
  product::move_groups(*std::make_unique<product::Deployment>(world));
}
