#include "cli/verify/verdict.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <utility>

namespace cli {

std::string brokers_text(const BrokerIds& brokers) {
  return fmt::format("broker{} {}", brokers.size() == 1 ? "" : "s", fmt::join(brokers, ", "));
}

std::string_view ReplicaDifference::kind_name() const {
  switch (kind) {
    case Kind::kStaleValue:
      return "stale-value";
    case Kind::kAbortedRecord:
      return "aborted-record";
    case Kind::kOpenTransaction:
      return "open-transaction";
    case Kind::kMissingRecord:
      return "missing-record";
    case Kind::kDamaged:
      return "damaged";
    case Kind::kConflict:
      return "conflict";
  }
  std::unreachable();
}

std::string ReplicaDifference::message() const {
  const std::string extent = count == 1 ? fmt::format("at offset {}", offset)
                                        : fmt::format("{} times from offset {} on", count, offset);
  switch (kind) {
    case Kind::kStaleValue:
      return fmt::format("A key has a value that another replica has deleted or aborted ({}).",
                         extent);
    case Kind::kAbortedRecord:
      return fmt::format("A record that the other replicas have aborted counts as committed ({}).",
                         extent);
    case Kind::kOpenTransaction:
      return fmt::format(
          "A transaction that has ended on another replica is still open, so read_committed "
          "consumers stop {}.",
          extent);
    case Kind::kMissingRecord:
      return fmt::format("A record that the other replicas have is missing ({}).", extent);
    case Kind::kDamaged:
    case Kind::kConflict:
      return detail;
  }
  std::unreachable();
}

void PartitionVerdict::add(ReplicaDifference difference) {
  std::ranges::sort(difference.brokers);
  const auto known = std::ranges::find_if(differences, [&](const ReplicaDifference& each) {
    return each.kind == difference.kind && each.brokers == difference.brokers;
  });
  if (known == differences.end()) return differences.push_back(std::move(difference));
  known->offset = std::min(known->offset, difference.offset);
  known->count += difference.count;
  known->keys.insert(known->keys.end(), difference.keys.begin(), difference.keys.end());
}

BrokerIds PartitionVerdict::wrong_replicas() const {
  std::set<std::int32_t> wrong;
  for (const ReplicaDifference& each : differences) {
    if (each.kind == ReplicaDifference::Kind::kConflict) return {};
    wrong.insert(each.brokers.begin(), each.brokers.end());
  }
  return {wrong.begin(), wrong.end()};
}

std::vector<std::string> PartitionVerdict::rebuild_commands(std::string_view options) const {
  const BrokerIds wrong = wrong_replicas();
  BrokerIds right = replicas;
  std::erase_if(right, [&](std::int32_t id) { return std::ranges::binary_search(wrong, id); });
  if (!gaps.empty() || wrong.empty() || right.empty()) return {};
  const auto move_to = [&](const BrokerIds& brokers) {
    return fmt::format("moldau partition move {} {} --to {} --yes{}", topic, partition,
                       fmt::join(brokers, ","), options);
  };
  return {move_to(right), move_to(replicas)};
}

}  // namespace cli
