#include "common/config/memory_defaults.h"

#include <algorithm>
#include <string>

#include "common/config/number.h"

namespace config {
namespace {

constexpr std::string_view kOrigin = "the default for this node's memory";
// Smaller budgets would save little beside what a broker needs anyway.
constexpr std::uint64_t kScaledMemoryBytesMin = 128 << 20;
// A reactor may decompress a batch of 32 MiB, which takes twice that at its peak. The cleaner may
// do so too, and counts as one of them.
constexpr std::uint64_t kMemoryPerReactorBytes = 128 << 20;

struct Budget {
  std::string_view key;
  std::size_t ample_bytes;
  std::size_t bytes_min = 0;
};
constexpr Budget kBudgets[] = {
    {"log.cleaner.dedupe.buffer.size", 128 << 20},
    {"moldau.inflight.max.bytes", 512 << 20},
    {"moldau.link.fetch.max.bytes", 4'000'000},
    // The cache never takes more than this, although the config's default is larger.
    {"remote.log.index.file.cache.total.size.bytes", 32 << 20},
    {"replica.fetch.response.max.bytes", 10 << 20, 2 << 20},
};

// Returns 0 if the memory is not configured. The value may not have been validated yet.
std::uint64_t configured_memory(const GivenValues& given) {
  const auto value = given.find(kMemoryKey);
  if (value == given.end()) return 0;
  const auto parsed = parse_value(*find(Resource::kBroker, kMemoryKey), value->second.value);
  return parsed ? static_cast<std::uint64_t>(number<std::int64_t>(*parsed)) : 0;
}

}  // namespace

void add_memory_defaults(GivenValues& given, std::uint64_t usable_bytes) {
  const auto value_of = [](std::uint64_t bytes) {
    return GivenValue{std::to_string(bytes), std::string(kOrigin)};
  };
  if (configured_memory(given) == 0 && usable_bytes < kAmpleMemoryBytes)
    given[std::string(kMemoryKey)] = value_of(usable_bytes);
  if (has_ample_memory(given)) return;
  for (const Budget& each : kBudgets) {
    given.try_emplace(
        std::string(each.key),
        value_of(std::max(each.bytes_min, scaled_to_memory(given, each.ample_bytes))));
  }
}

const std::string* memory_default(const GivenValues* given, std::string_view key) {
  if (given == nullptr) return nullptr;
  const auto value = given->find(key);
  return value != given->end() && value->second.origin == kOrigin ? &value->second.value : nullptr;
}

bool has_ample_memory(const GivenValues& given) {
  const std::uint64_t memory = configured_memory(given);
  return memory == 0 || memory >= kAmpleMemoryBytes;
}

std::size_t scaled_to_memory(const GivenValues& given, std::size_t ample_bytes) {
  if (has_ample_memory(given)) return ample_bytes;
  return ample_bytes * std::max(configured_memory(given), kScaledMemoryBytesMin) /
         kAmpleMemoryBytes;
}

std::size_t default_reactor_count(const GivenValues& given, std::size_t cpu_count) {
  if (has_ample_memory(given)) return cpu_count;
  const std::uint64_t shares = configured_memory(given) / kMemoryPerReactorBytes;
  return std::min(cpu_count, std::max<std::size_t>(shares, 2) - 1);
}

}  // namespace config
