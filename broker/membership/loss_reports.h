// Tells the controller of records that this broker gives up or cannot find
// (common/meta/tier/loss.h). Whoever gives up records calls record() first, and goes on only once
// that returns true, so no crash can hide a loss. Broker owns it, and any thread may call it unless
// a function says otherwise.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <utility>
#include <vector>

#include "broker/membership/controller_client.h"
#include "common/base/diag.h"
#include "common/base/mutex.h"
#include "common/io/clock.h"
#include "common/io/task_scope.h"
#include "common/meta/image.h"
#include "common/meta/tier/loss.h"

namespace broker {

class LossReports {
 public:
  // All of it outlives the reports.
  struct Services {
    io::Executor& home;
    const io::Clock& clock;
    base::Diag& diag;
    ControllerClient& controller;
    base::BrokerId self;
    std::function<base::BrokerEpoch()> epoch;
    std::function<meta::ImagePtr()> image;
  };
  explicit LossReports(Services services) : services_(std::move(services)) {}

  // Returns true if the metadata has the loss. Otherwise it logs the loss once and sends it until
  // the metadata has it. Below base::kLossLevel it returns true at once, and sends the loss later.
  bool record(meta::Loss loss);
  // Does the same, and returns whether somebody has acknowledged the loss.
  bool is_acknowledged(const meta::Loss& loss);
  // Works like record(), but drops the loss unless this broker still leads in `leader_epoch`.
  // Below base::kLossLevel it only returns true, so call record() once the change is committed.
  bool record_as_leader(meta::Loss loss, base::LeaderEpoch leader_epoch);
  // Withdraws the partition's gaps that `is_closed` selects, even if they are acknowledged.
  void close_gaps(const base::Uuid& topic_id, std::int32_t partition,
                  const std::function<bool(const meta::Loss&)>& is_closed);
  // Withdraws a loss of the kind kUnverified.
  void withdraw(const meta::Loss& loss);
  // Marks the unrecorded losses that a resync has resolved. The controller marks the others.
  void note_resync(const base::Uuid& topic_id, std::int32_t partition);
  // Returns the partition's losses, including those for which record() returns true at once.
  std::vector<meta::Loss> of(const base::Uuid& topic_id, std::int32_t partition) const;
  // Returns the losses that the metadata does not have yet.
  std::vector<meta::Loss> unrecorded() const;

  // Ends the sending. Call it on the home executor, or after that was killed.
  void stop() { scope_.cancel(); }

 private:
  void withdraw_if(const std::function<bool(const meta::Loss&)>& goes);
  void send_soon() MOLDAU_REQUIRES(mutex_);
  io::Task<void> send();

  const Services services_;
  mutable base::Mutex mutex_;
  std::vector<meta::Loss> waiting_ MOLDAU_GUARDED_BY(mutex_);
  std::vector<std::pair<meta::Loss, base::LeaderEpoch>> as_leader_ MOLDAU_GUARDED_BY(mutex_);
  std::set<std::int64_t> closed_ MOLDAU_GUARDED_BY(mutex_);
  bool is_sending_ MOLDAU_GUARDED_BY(mutex_) = false;
  io::TaskScope scope_;
};

}  // namespace broker
