// Holds the latency and the bandwidth between the hosts of a simulated network.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "common/base/time.h"

namespace sim {

class NetworkPaths {
 public:
  struct Path {
    base::Duration distance{};
    base::Duration time_per_byte{};
  };
  Path& between(const std::string& from, const std::string& to) { return paths_[{from, to}]; }

  // Bytes between the two hosts take so much longer in each direction.
  void set_distance(const std::string& a, const std::string& b, base::Duration extra) {
    between(a, b).distance = between(b, a).distance = extra;
  }
  // Each connection carries at most so many bytes per second in this direction.
  void set_rate(const std::string& from, const std::string& to, std::int64_t bytes_per_second) {
    between(from, to).time_per_byte = base::Duration(std::chrono::seconds(1)) / bytes_per_second;
  }

 private:
  std::map<std::pair<std::string, std::string>, Path> paths_;
};

}  // namespace sim
