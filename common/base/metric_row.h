// Describes how /metrics shows one counter of a struct. The rows are defined beside the struct, and
// a new counter needs both a member and a row.
#pragma once

#include <cstdint>

namespace base {

template <class Stats, class Value = std::uint64_t>
struct MetricRow {
  const char* name;
  const char* help;
  Value Stats::* field;
};

}  // namespace base
