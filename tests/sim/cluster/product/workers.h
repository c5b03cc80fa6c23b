// The two queue workers of the workload `product`. A job's result lies outside the cluster, so it
// is only a mark in the ledger.
#pragma once

#include <cstdint>
#include <optional>

#include "common/client/share/queue_calls.h"
#include "common/client/share/share_consumer.h"
#include "tests/sim/cluster/product/applications.h"

namespace sim::product {

// Has no session, like a worker behind the gateway. It releases, rejects or forgets some jobs, and
// rejects all whose transaction has not committed.
class Worker final : public Application {
 public:
  explicit Worker(Context context) : Application(context, "worker", 900) {}

  bool has_slow_job() const { return slow_job_.has_value(); }
  // It keeps renewing the lock of one job while this is set.
  bool is_slow = false;
  // It does every committed job at once while this is set.
  bool is_reliable = false;

 private:
  Step step() override;
  Step work_on(client::Queue queue, std::int32_t partition);
  std::optional<client::Acknowledgement> handle(const client::FetchedRecord& record);

  std::optional<client::HeldRange> slow_job_;
  std::size_t subscribed_count_ = 0;  // The topic had so many partitions then.
};

// Is a member of the group, and accepts every job.
class MemberWorker final : public Application {
 public:
  explicit MemberWorker(Context context) : Application(context, "member", 1500) {}

 private:
  Step step() override;
  Step come_to_rest() override;

  std::optional<client::ShareConsumer> consumer_;
};

}  // namespace sim::product
