#include "broker/link/sync/retention_raises.h"

#include <algorithm>
#include <charconv>
#include <utility>

namespace broker {
namespace {

constexpr const char* kDeleteRetention = "delete.retention.ms";

SourceConfig config_in_force(const meta::Topic& topic, const meta::Configs& defaults,
                             const char* key) {
  const bool is_override = topic.configs.contains(key);
  return {(is_override ? topic.configs : defaults).at(key), is_override};
}

// What is no number counts as 0 here, and followed_configs() reports it.
std::int64_t milliseconds_in(const std::string& value) {
  std::int64_t number = 0;
  std::from_chars(value.data(), value.data() + value.size(), number);
  return number;
}

bool raises_retention(const SourceConfigs& source, const meta::Topic& here,
                      const meta::Configs& defaults) {
  const auto wanted = source.find(kDeleteRetention);
  return wanted != source.end() &&
         config_in_force(here, defaults, "cleanup.policy").value.contains("compact") &&
         milliseconds_in(wanted->second.value) >
             milliseconds_in(config_in_force(here, defaults, kDeleteRetention).value);
}

}  // namespace

io::Task<std::map<std::string, SkippedItem>> RetentionRaises::delay(std::vector<Topic> topics,
                                                                    meta::ImagePtr image,
                                                                    meta::Configs defaults) {
  std::set<std::string> behind;
  std::vector<OffsetQuestion> theirs;
  std::vector<OffsetQuestion> ours;
  for (const auto& [source, configs] : topics) {
    const meta::Topic* here = image->topic(source->name);
    if (here == nullptr || !raises_retention(*configs, *here, defaults)) {
      raises_.erase(source->name);
      continue;
    }
    Raise& raise = raises_[source->name];
    const std::string& value = configs->at(kDeleteRetention).value;
    if (raise.value != value) raise = {.value = value};
    // Until a takeover or a resync has ended, the records here need not be the source's.
    if (!here->is_mirror() || here->mirror->state == meta::MirrorState::kResyncing)
      behind.insert(source->name);
    ask_each_partition(*source, client::kLatest, theirs);
    for (std::int32_t index = 0; const meta::Partition& each : here->partitions)
      ours.push_back({{source->name, index++}, {each.leader.value(), each.leader_epoch.value()}});
  }
  const OffsetAnswers source_ends = co_await read_offsets(host_.source(), std::move(theirs));
  const OffsetAnswers ends = co_await read_offsets(host_.local(), std::move(ours));
  for (const auto& [partition, end] : source_ends) {
    if (!end) continue;
    auto& first = raises_[partition.first].source_ends.try_emplace(partition, *end).first->second;
    first = std::min(first, *end);  // The source may lose records.
  }
  for (const auto& [partition, end] : ends) {
    const auto& needed = raises_[partition.first].source_ends;
    if (!end || !needed.contains(partition) || *end < needed.at(partition))
      behind.insert(partition.first);
  }
  std::map<std::string, SkippedItem> delayed;
  for (const auto& [source, configs] : topics) {
    if (!behind.contains(source->name)) continue;
    configs->at(kDeleteRetention) =
        config_in_force(*image->topic(source->name), defaults, kDeleteRetention);
    delayed[source->name] = {
        "config", source->name + "/" + kDeleteRetention,
        "The longer delete.retention.ms follows when the mirror has caught up."};
  }
  co_return delayed;
}

void RetentionRaises::keep_only(const std::set<std::string>& topics) {
  std::erase_if(raises_, [&](const auto& each) { return !topics.contains(each.first); });
}

}  // namespace broker
