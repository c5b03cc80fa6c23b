// One of several clusters that are configured with the same prefix, with a producer and a reader.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "common/meta/tier/bucket.h"
#include "tests/sim/cluster/link/link_producer.h"
#include "tests/sim/cluster/link/site.h"
#include "tests/sim/cluster/tier/record_account.h"

namespace sim {

class Tenant {
 public:
  // It has one controller, and is not started yet.
  Tenant(Facts& facts, SimBucket& bucket, const std::string& name, std::int32_t brokers,
         const config::GivenValues& settings);

  // Gives it what the disks of `original` would have after a loss of power.
  void copy_volumes_of(Tenant& original);
  void kill();
  // Starts the processes that do not run. With `is_moved`, they do not recognize their machines.
  void start(bool is_moved = false);
  void set(const std::string& key, const std::string& value);

  void create_topic();
  void begin_producing();
  // Returns the offset below which the topic is known to be in the bucket.
  std::int64_t copied_offset();
  // Runs the world until the records that have been acknowledged so far are in the bucket.
  void await_uploads();
  // Fails the run unless this cluster has the records below `end` that `source` has acknowledged.
  void check_has_records_of(const Tenant& source, std::int64_t end = INT64_MAX);

  meta::Bucket record();
  bool is_refused();
  // Runs the world until `is_done`, and fails the run if that takes too long.
  void await(const std::string& otherwise, const std::function<bool()>& is_done);

  Site site;

 private:
  io::Task<client::Try<void>> read_until(std::int64_t end);

  client::Client& reader_;
  std::unique_ptr<LinkProducer> producer_;
  RecordAccount::Values read_;
  client::Try<void> read_result_;
  bool is_reading_ = false;
};

}  // namespace sim
