// Carries the ISR changes that partitions led here ask for to the controller: those that come
// together go in one Broker/AlterPartition, one call at a time, again after a while when the
// controller could not be asked. Also the clock of the ISR: lets every led partition look for
// followers that lag. Lives on the home executor.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "broker/membership/controller_client.h"
#include "broker/partition/partition.h"
#include "common/base/backoff.h"
#include "common/base/diag.h"
#include "common/base/histogram.h"
#include "common/base/metric_row.h"
#include "common/base/random.h"
#include "common/base/timer_wheel.h"
#include "common/io/executor.h"
#include "common/meta/delta.h"

namespace broker {

class PartitionTable;
class Registrar;

class IsrChanges {
 public:
  struct Options {
    base::BrokerId self;
    base::Duration lag_max = std::chrono::seconds(30);  // replica.lag.time.max.ms
  };
  // All outlive it.
  IsrChanges(io::Executor& home, ControllerClient& controller, Registrar& registrar,
             PartitionTable& partitions, base::Diag& diag, base::Random random, Options options);
  ~IsrChanges();
  IsrChanges(const IsrChanges&) = delete;
  IsrChanges& operator=(const IsrChanges&) = delete;

  // `partition` has something to propose: PartitionIsr::take_proposal(), then on_answer(). May
  // come again for the same one, and for one that has changed its mind. Any thread, no lock held.
  void wanted(std::shared_ptr<Partition> partition);
  // Home.
  void start();
  void stop();
  // Home: counts what became of the in-sync replicas of partitions that are led here.
  void count(const meta::Delta& delta);
  struct Stats {
    base::Counter shrinks;
    base::Counter expands;
  };
  const Stats& stats() const { return stats_; }  // any thread

 private:
  struct Asked {
    std::shared_ptr<Partition> partition;
    IsrProposal proposal;
  };
  // By topic and index, so that requests are the same in every run.
  struct ByName {
    bool operator()(const std::shared_ptr<Partition>& a, const std::shared_ptr<Partition>& b) const;
  };
  void add(std::shared_ptr<Partition> partition);
  void ask_later(std::shared_ptr<Partition> partition);
  void await_comparison(std::shared_ptr<Partition> partition);
  void send_soon();
  void send();
  void on_reply(std::vector<Asked> asked,
                const std::expected<proto::AlterPartitionReply, CallError>& reply);
  void on_one(const Asked& asked, const proto::AlterPartitionReply::Partition& answer);
  void fail_all(const std::vector<Asked>& asked, const CallError& error);
  void check_lag();

  io::Executor& home_;
  ControllerClient& controller_;
  Registrar& registrar_;
  PartitionTable& partitions_;
  base::Diag& diag_;
  base::Random random_;
  const Options options_;
  Stats stats_;
  base::Instant next_warning_at_{};
  std::set<std::shared_ptr<Partition>, ByName> wanted_;
  std::set<std::shared_ptr<Partition>, ByName> delayed_;  // ask again when delay_timer_ fires
  bool sending_ = false;                                  // a call is under way
  bool send_posted_ = false;
  base::Backoff backoff_{std::chrono::milliseconds(10), std::chrono::seconds(1)};
  base::Timer retry_;
  base::Timer delay_timer_;
  base::Timer lag_timer_;
  std::shared_ptr<bool> alive_;
};

inline constexpr base::MetricRow<IsrChanges::Stats, base::Counter> kIsrMetrics[] = {
    {"moldau_isr_shrinks_total", "Times that a partition led here lost an in-sync replica.",
     &IsrChanges::Stats::shrinks},
    {"moldau_isr_expands_total", "Times that a partition led here gained an in-sync replica.",
     &IsrChanges::Stats::expands},
};

}  // namespace broker
