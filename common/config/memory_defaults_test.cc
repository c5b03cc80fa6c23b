#include "common/config/memory_defaults.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "common/config/describe.h"

namespace config {
namespace {

constexpr std::uint64_t kMiB = 1 << 20;
constexpr const char* kInFlight = "moldau.inflight.max.bytes";

GivenValues with_memory(std::uint64_t bytes, GivenValues given = {}) {
  add_memory_defaults(given, bytes);
  return given;
}

// Goal: a broker with ample memory has the configuration that it was given, and nothing else.
TEST(MemoryDefaults, ChangeNothingWithAmpleMemory) {
  EXPECT_TRUE(with_memory(kAmpleMemoryBytes).empty());
  EXPECT_EQ(scaled_to_memory({}, 1000), 1000u);
  EXPECT_EQ(default_reactor_count({}, 96), 96u);
}

// Goal: budgets shrink in proportion, and are valid however little memory there is.
TEST(MemoryDefaults, ShrinkWithTheMemory) {
  const GivenValues given = with_memory(256 * kMiB);
  EXPECT_EQ(given.at(kInFlight).value, std::to_string(32 * kMiB));
  EXPECT_EQ(scaled_to_memory(given, 1600), 100u);
  EXPECT_EQ(default_reactor_count(given, 96), 1u);
  EXPECT_EQ(default_reactor_count(with_memory(1024 * kMiB), 96), 7u);
  EXPECT_EQ(default_reactor_count(with_memory(1024 * kMiB), 2), 2u);
  EXPECT_EQ(default_reactor_count(with_memory(1), 2), 1u);
  for (const std::uint64_t bytes : {std::uint64_t{1}, 64 * kMiB, kAmpleMemoryBytes - 1})
    EXPECT_TRUE(BrokerConfig::from(with_memory(bytes))) << bytes;
}

// Goal: a configured budget wins, and so does configured memory, be it more or less than was found.
TEST(MemoryDefaults, YieldToConfiguredValues) {
  EXPECT_EQ(with_memory(kMiB, {{kInFlight, {"999999999"}}}).at(kInFlight).value, "999999999");
  const std::string key(kMemoryKey);
  EXPECT_FALSE(with_memory(kMiB, {{key, {"8000000000"}}}).contains(kInFlight));
  EXPECT_EQ(with_memory(kAmpleMemoryBytes, {{key, {"800000000"}}}).at(kInFlight).value,
            "100000000");
  EXPECT_TRUE(with_memory(kMiB, {{key, {"0"}}}).contains(kInFlight));
}

// Goal: DescribeConfigs shows the value in force as a default, which a dynamic value overrides.
TEST(MemoryDefaults, AreDescribedAsDefaults) {
  const std::string key = "log.cleaner.dedupe.buffer.size";
  const GivenValues given = with_memory(256 * kMiB);
  const auto described = [&](const Overrides& cluster) {
    const auto entries = describe_broker({.cluster = &cluster, .given = &given});
    return *std::ranges::find(entries, key, &Entry::name);
  };
  const Entry entry = described({});
  EXPECT_EQ(entry.value, "8388608");
  EXPECT_EQ(entry.source, Source::kDefault);
  ASSERT_EQ(entry.synonyms.size(), 1u);
  EXPECT_EQ(entry.synonyms[0].value, "8388608");
  EXPECT_EQ(described({{key, "5000"}}).value, "5000");
}

}  // namespace
}  // namespace config
