// A bucket and a thread for the tests of this folder.
#pragma once

#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <vector>

#include "common/base/diag.h"
#include "tests/sim/sim_clock.h"
#include "tests/sim/sim_net.h"
#include "tests/sim/sim_object_store.h"

namespace broker::transport {

class BucketTest : public testing::Test {
 protected:
  // It keeps the last detail of each warning, which is its cause.
  struct Causes final : base::Diag {
    void write(Level level, std::string_view, std::string_view, const Details& details) override {
      if (level == Level::kWarn) all += details.back().second + "\n";
    }
    std::string all;
  };

  sim::World world{1};
  sim::SimExecutor home{world, "home"};
  sim::SimClock clock{world};
  sim::SimBucket bucket{world};
  sim::SimObjectStore store{bucket, "broker"};
  Causes causes;
};

}  // namespace broker::transport
