#include "cli/command/cluster/cluster_verify.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "cli/client/interrupt.h"
#include "cli/command/leaf.h"
#include "cli/command/links/link_settings.h"
#include "cli/command/progress.h"
#include "cli/command/security/quota_setting.h"
#include "cli/command/topics/topic_lookup.h"
#include "cli/text/shared.h"
#include "cli/verify/partition_check.h"
#include "common/base/base64.h"
#include "common/cli/table.h"

namespace cli {
namespace {

struct ClusterVerifyOptions {
  std::vector<std::string> topics;
  std::string throttle = "50MiB";
};

struct VerifyReport {
  std::int64_t equal_partitions = 0;
  std::int64_t unreplicated_partitions = 0;
  std::int64_t bytes = 0;
  std::int64_t compared_offsets = 0;
  std::int64_t retired_offsets = 0;
  std::int64_t unstable_offsets = 0;
  std::vector<PartitionVerdict> different;
  // These are the topics and partitions that were not compared completely, by the reason.
  std::map<std::string, std::vector<std::string>> gaps;

  bool is_equal() const { return different.empty() && gaps.empty() && equal_partitions > 0; }

  void add(PartitionVerdict verdict) {
    compared_offsets += verdict.compared_offsets;
    retired_offsets += verdict.retired_offsets;
    unstable_offsets += verdict.unstable_offsets;
    for (const std::string& why : verdict.gaps) gaps[why].push_back(verdict.name());
    if (!verdict.differences.empty()) return different.push_back(std::move(verdict));
    if (verdict.gaps.empty())
      ++(verdict.replicas.size() > 1 ? equal_partitions : unreplicated_partitions);
  }
};

// The number of partitions of each topic, or 0 if the user may not describe it.
using VerifiedTopics = std::map<std::string, std::int64_t>;

// Metadata omits the topics that the user may not describe, but the log directories show them.
void add_hidden_topics(Cluster& cluster, std::int32_t broker, VerifiedTopics& topics,
                       VerifyReport& report) {
  const auto disks = cluster
                         .run(admin::describe_log_dirs(cluster.client(), {broker}, std::nullopt,
                                                       cluster.deadline().left()))
                         .at(broker);
  if (!disks) {
    const bool is_denied = disks.error().code == wire::ErrorCode::kClusterAuthorizationFailed;
    report
        .gaps[is_denied
                  ? "the user must name the topics, or have the permission Describe on the cluster"
                  : disks.error().what] = {"any topics that the user cannot see"};
    return;
  }
  for (const admin::Disk& disk : *disks) {
    for (const auto& [partition, size] : disk.replicas) topics.try_emplace(partition.first);
  }
}

VerifiedTopics select_verified_topics(const std::vector<std::string>& words, Context& context,
                                      VerifyReport& report) {
  const auto is_pattern = [](const std::string& word) {
    return word.find_first_of("*?[") != std::string::npos;
  };
  const auto metadata = context.cluster().metadata(std::nullopt);
  VerifiedTopics topics;
  for (const auto& topic : metadata.topics)
    topics[topic.name.value_or("")] = std::ssize(topic.partitions);
  if (words.empty() || std::ranges::any_of(words, is_pattern)) {
    for (const auto& broker : metadata.brokers)
      add_hidden_topics(context.cluster(), broker.node_id, topics, report);
  }
  std::erase_if(topics, [&](const auto& topic) { return !matches_any(words, topic.first); });
  for (const std::string& word : words) {
    if (!is_pattern(word)) {
      if (topics.try_emplace(word).second) require_topic(context, word);
    } else if (std::ranges::none_of(
                   topics, [&](const auto& topic) { return matches_any({word}, topic.first); })) {
      report.gaps["no topic matches"].push_back(word);
    }
  }
  return topics;
}

void verify_topics(const VerifiedTopics& topics, std::int64_t bytes_per_second, Context& context,
                   VerifyReport& report) {
  std::int64_t left = 0;
  for (const auto& [name, count] : topics) left += count;
  Progress progress(context, "comparing partitions");
  const auto show_progress = [&] { progress.update(left, human_bytes(report.bytes) + " read"); };
  auto due = Deadline::Clock::now();
  PartitionCheck check(context.cluster(), [&](std::int64_t bytes) {
    report.bytes += bytes;
    if (left > 0) show_progress();
    if (bytes_per_second == 0) return;
    const auto now = Deadline::Clock::now();
    due = std::max(now, due + std::chrono::microseconds(bytes * 1'000'000 / bytes_per_second));
    pause_for(std::chrono::floor<std::chrono::milliseconds>(due - now));
  });
  catch_interrupts();
  show_progress();
  for (const auto& [name, listed_count] : topics) {
    const std::int64_t left_after = left - listed_count;
    try {
      if (interrupted()) throw Interrupted{};
      const std::int32_t count = check.open_topic(name);
      for (std::int32_t partition = 0; partition < count; ++partition) {
        left = left_after + count - partition;
        report.add(check.run(partition));
      }
    } catch (const Failure& failure) {
      report.gaps[failure.message()].push_back(name);
    } catch (const Interrupted&) {
      report.gaps["the command was interrupted"].push_back(name);
    }
    left = left_after;
  }
  if (!interrupted()) show_progress();
}

Json verdict_json(const PartitionVerdict& verdict, const Context& context) {
  Json differences = Json::array();
  for (const ReplicaDifference& each : verdict.differences) {
    Json keys = Json::array();
    for (const std::string& key : each.keys) keys.push_back(base::to_base64(key));
    differences.push_back({{"kind", each.kind_name()},
                           {"brokers", each.brokers},
                           {"offset", each.offset},
                           {"message", each.message()},
                           {"keys_base64", std::move(keys)}});
  }
  return {{"topic", verdict.topic},
          {"partition", verdict.partition},
          {"replicas", verdict.replicas},
          {"wrong_replicas", verdict.wrong_replicas()},
          {"differences", std::move(differences)},
          {"rebuild", verdict.rebuild_commands(context.connection_words())}};
}

Json verify_report_json(const VerifyReport& report, const Context& context) {
  Json different = Json::array();
  for (const PartitionVerdict& each : report.different)
    different.push_back(verdict_json(each, context));
  Json gaps = Json::array();
  for (const auto& [why, names] : report.gaps) gaps.push_back({{"reason", why}, {"names", names}});
  return {{"equal", report.is_equal()},
          {"equal_partitions", report.equal_partitions},
          {"unreplicated_partitions", report.unreplicated_partitions},
          {"bytes", report.bytes},
          {"compared_offsets", report.compared_offsets},
          {"retired_offsets", report.retired_offsets},
          {"unstable_offsets", report.unstable_offsets},
          {"different", std::move(different)},
          {"not_compared", std::move(gaps)}};
}

std::string verdict_text(const PartitionVerdict& verdict, const Context& context) {
  std::string text = verdict.name() + " differs:\n";
  for (const ReplicaDifference& each : verdict.differences) {
    text += fmt::format("  {} on {}: {}\n", each.kind_name(), brokers_text(each.brokers),
                        each.message());
    for (const std::string& key : each.keys) text += fmt::format("    key {:?}\n", key);
  }
  const auto commands = verdict.rebuild_commands(context.connection_words());
  if (!commands.empty()) {
    return text + fmt::format(
                      "  A rebuild deletes the replica on {}, so check these differences first. "
                      "Then run these commands and verify again:\n    {}\n",
                      brokers_text(verdict.wrong_replicas()), joined(commands, "\n    "));
  }
  return text +
         (verdict.gaps.empty()
              ? "  No replica is known to be right. See \"Replicas differ\" in "
                "docs/operations/recovery.md.\n"
              : "  Verify again when all replicas can be read, to learn which of them to keep.\n");
}

std::string verify_report_text(const VerifyReport& report, const Context& context) {
  constexpr std::ptrdiff_t kNamesMax = 5;
  std::string text;
  for (const PartitionVerdict& each : report.different) text += verdict_text(each, context);
  for (const auto& [why, names] : report.gaps) {
    const std::ptrdiff_t more = std::max<std::ptrdiff_t>(0, std::ssize(names) - kNamesMax);
    text += fmt::format("not compared: {}{}: {}\n",
                        joined(std::vector(names.begin(), names.end() - more)),
                        more > 0 ? fmt::format(" and {} more", more) : "", escape_control(why));
  }
  const auto leave_out = [&](std::int64_t count, std::string_view noun, std::string_view which) {
    if (count > 0) text += fmt::format("left out: {} {}\n", counted(count, noun), which);
  };
  leave_out(report.unreplicated_partitions, "partition", "with only one replica");
  leave_out(report.retired_offsets, "offset",
            "that retention or tiering has removed from a replica");
  leave_out(report.unstable_offsets, "offset", "at or behind open transactions");
  const std::string agreeing = counted(report.equal_partitions, "partition");
  if (report.is_equal())
    return text + fmt::format("the replicas of {} are equal in {}\n", agreeing,
                              counted(report.compared_offsets, "offset"));
  if (!report.different.empty())
    return text + fmt::format("the replicas of {} DIFFER\n",
                              counted(std::ssize(report.different), "partition"));
  return text +
         (report.gaps.empty()
              ? "NOT verified: there are no replicas to compare\n"
              : fmt::format("NOT verified: the comparison is complete for only {}\n", agreeing));
}

void verify_cluster(const ClusterVerifyOptions& options, Context& context) {
  const std::int64_t rate = parse_throttle(options.throttle);
  VerifyReport report;
  verify_topics(select_verified_topics(options.topics, context, report), rate, context, report);
  context.end_with(static_cast<int>(report.is_equal() ? Exit::kOk : Exit::kFailure));
  if (context.json()) return context.print_json(verify_report_json(report, context));
  context.print(verify_report_text(report, context));
}

}  // namespace

void add_verify_command(CLI::App& cluster, Context& context) {
  auto options = std::make_shared<ClusterVerifyOptions>();
  CLI::App* command =
      add_leaf(cluster, context, "verify",
               "Compare the replicas of each partition; exit with status 1 unless all are equal",
               options, verify_cluster);
  command->add_option(
      "TOPIC", options->topics,
      "Names, or patterns with * and ? (default: all topics, including internal ones)");
  command
      ->add_option(
          "--throttle", options->throttle,
          "The bytes per second to read from all brokers together, or none (default: 50MiB)")
      ->type_name("RATE");
}

}  // namespace cli
