// Works off the metadata's restores of single topics, one at a time, while this broker makes the
// backup. Tiering owns it, and it lives on the home executor. It keeps no state across a restart.
// docs/decisions/0051-restoring-one-topic.md describes the steps.
#pragma once

#include <memory>

#include "broker/node/node.h"
#include "common/base/random.h"

namespace io {
class ObjectStore;
}

namespace broker::tier {

class BucketCalls;
class Ownership;

class TopicRestorer {
 public:
  // All three outlive it. It may be destroyed after the executors were killed.
  TopicRestorer(Node& node, io::ObjectStore& store, const Ownership& ownership,
                base::Random random);
  ~TopicRestorer();
  TopicRestorer(const TopicRestorer&) = delete;
  TopicRestorer& operator=(const TopicRestorer&) = delete;

  // Call this for each change of the metadata.
  void on_change();

 private:
  class Attempt;

  Node& node_;
  io::ObjectStore& store_;
  const Ownership& ownership_;
  base::Random random_;
  std::unique_ptr<BucketCalls> calls_;  // It is null until the first restore.
  std::unique_ptr<Attempt> attempt_;
};

}  // namespace broker::tier
