#include "cli/command/groups/group_seek.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "cli/client/group_offsets.h"
#include "cli/client/offsets.h"
#include "cli/command/topics/topic_lookup.h"
#include "cli/text/shared.h"
#include "cli/text/table.h"

namespace cli {
namespace {

struct Move {
  std::optional<std::int64_t> from;
  std::int64_t to = 0;
};
using Moves = std::map<TopicPartition, Move>;

OffsetSpec parse_target(const std::string& text) {
  const auto spec = parse_offset_spec(text, Context::now());
  using enum OffsetSpec::Kind;
  if (!spec || spec->kind == kStored || spec->kind == kUntil) {
    throw usage_failure(
        fmt::format("--to {} is neither an offset nor a time", text),
        "use beginning, end, an offset, -N (N before the end), a date, or an age such as 2h");
  }
  return *spec;
}

// Which partitions are to move, by topic.
std::map<std::string, std::vector<std::int32_t>> choose(
    Context& context, const SeekGroupOptions& options,
    const std::map<TopicPartition, CommittedOffset>& committed) {
  std::map<std::string, std::vector<std::int32_t>> chosen;
  for (const std::string& text : options.topics) {
    const auto [name, only] = parse_topic_partition(text);
    const auto count = static_cast<std::int32_t>(find_topic(context, name).partitions.size());
    if (only && *only >= count) {
      throw Failure(fmt::format("topic {} has no partition {}", name, *only));
    }
    for (std::int32_t i = only.value_or(0); i < (only ? *only + 1 : count); ++i) {
      chosen[name].push_back(i);
    }
  }
  if (!options.topics.empty()) return chosen;
  for (const auto& [where, offset] : committed) chosen[where.first].push_back(where.second);
  return chosen;
}

// Within the log, as Kafka's tool has it.
std::int64_t shifted(const ResolvedOffset& log, std::int64_t from, std::int64_t by) {
  return from + std::clamp(by, log.log_start - from, log.high_watermark - from);
}

Moves plan(Context& context, const SeekGroupOptions& options, const OffsetSpec& spec) {
  Cluster& cluster = context.cluster();
  const auto committed = fetch_committed(cluster, options.group, true);
  Moves moves;
  for (const auto& [name, partitions] : choose(context, options, committed)) {
    const auto found = resolve_offsets(cluster, cluster.topic(name), partitions, spec);
    for (std::size_t i = 0; i < partitions.size(); ++i) {
      const TopicPartition where{name, partitions[i]};
      Move& move = moves[where] = {.to = found[i].offset};
      if (const auto held = committed.find(where); held != committed.end())
        move.from = held->second.offset;
      if (!options.shift_by) continue;
      if (!move.from) {
        throw Failure(fmt::format("group {} has no committed offset to shift in partition {}-{}",
                                  options.group, name, partitions[i]),
                      "use --to, or select partitions with --topic TOPIC:PARTITION");
      }
      move.to = shifted(found[i], *move.from, *options.shift_by);
    }
  }
  return moves;
}

void commit(Cluster& cluster, const std::string& group, const Moves& moves) {
  std::map<TopicPartition, std::int64_t> offsets;
  for (const auto& [where, move] : moves) offsets[where] = move.to;
  cluster.retry(cluster.deadline(), [&](Deadline until) -> Try<bool> {
    auto trouble = commit_offsets(cluster, {.group = group, .member_id = ""}, offsets, until);
    if (!trouble) return true;
    if (trouble->code == wire::ErrorCode::kUnknownMemberId) {
      trouble->hint = "the group has active members; stop its consumers first";
    }
    return std::unexpected(std::move(*trouble));
  });
}

}  // namespace

// A topic's name has no colon.
std::pair<std::string, std::optional<std::int32_t>> parse_topic_partition(const std::string& text) {
  const std::size_t colon = text.find(':');
  if (colon == std::string::npos) return {text, std::nullopt};
  const auto number = parse_integer(std::string_view(text).substr(colon + 1));
  if (!number || *number < 0 || *number > INT32_MAX) {
    throw usage_failure(fmt::format("--topic {} is not of the form TOPIC:PARTITION", text));
  }
  return {text.substr(0, colon), static_cast<std::int32_t>(*number)};
}

void seek_group(const SeekGroupOptions& options, Context& context) {
  if (options.to.empty() && !options.shift_by)
    throw usage_failure("group seek needs either --to or --shift-by");
  const OffsetSpec spec = options.shift_by ? OffsetSpec() : parse_target(options.to);
  Cluster& cluster = context.cluster();
  const Moves moves = plan(context, options, spec);
  if (moves.empty()) {
    throw Failure(fmt::format("group {} has committed nothing", options.group),
                  "name its topics with --topic");
  }
  if (options.execute) commit(cluster, options.group, moves);
  Table table({{"TOPIC"}, {"PARTITION", true}, {"CURRENT-OFFSET", true}, {"NEW-OFFSET", true}});
  Json partitions = Json::array();
  for (const auto& [where, move] : moves) {
    table.add({where.first, std::to_string(where.second),
               move.from ? std::to_string(*move.from) : "-", std::to_string(move.to)});
    partitions.push_back({{"topic", where.first},
                          {"partition", where.second},
                          {"current_offset", move.from ? Json(*move.from) : Json(nullptr)},
                          {"new_offset", move.to}});
  }
  if (context.json()) {
    return context.print_json({{"group", options.group},
                               {"executed", options.execute},
                               {"partitions", std::move(partitions)}});
  }
  context.print(table.draw(context.color()));
  if (!options.execute)
    context.remark("this was a dry run; add --execute to commit the new offsets");
}

}  // namespace cli
