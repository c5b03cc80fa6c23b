#include "cli/command/groups/group_seek.h"

#include <fmt/format.h>

#include "cli/command/topics/topic_lookup.h"
#include "cli/text/shared.h"
#include "cli/text/table.h"
#include "common/admin/seek.h"

namespace cli {
namespace {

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

admin::OffsetMoves plan(Context& context, const SeekGroupOptions& options, const OffsetSpec& spec) {
  admin::Seek seek{.group = options.group, .to = spec, .shift_by = options.shift_by};
  for (const std::string& text : options.topics) {
    const auto [name, only] = parse_topic_partition(text);
    const auto count = static_cast<std::int32_t>(find_topic(context, name).partitions.size());
    if (only && *only >= count) {
      throw Failure(fmt::format("topic {} has no partition {}", name, *only));
    }
    for (std::int32_t i = only.value_or(0); i < (only ? *only + 1 : count); ++i) {
      seek.partitions[name].insert(i);
    }
  }
  Cluster& cluster = context.cluster();
  auto moves = cluster.run(admin::plan_seek(cluster.client(), std::move(seek)));
  if (!moves && admin::is_nothing_to_shift(moves.error()))
    moves.error().hint = "use --to, or select partitions with --topic TOPIC:PARTITION";
  return Cluster::value_of(std::move(moves));
}

void commit(Cluster& cluster, const std::string& group, const admin::OffsetMoves& moves) {
  client::Positions offsets;
  for (const auto& [where, move] : moves) offsets[where] = move.to.offset;
  Cluster::value_of(cluster.run(admin::commit_seek(cluster.client(), group, std::move(offsets))));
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
  const admin::OffsetMoves moves = plan(context, options, spec);
  if (moves.empty()) {
    throw Failure(fmt::format("group {} has committed nothing", options.group),
                  "name its topics with --topic");
  }
  if (options.execute) commit(cluster, options.group, moves);
  Table table({{"TOPIC"}, {"PARTITION", true}, {"CURRENT-OFFSET", true}, {"NEW-OFFSET", true}});
  Json partitions = Json::array();
  for (const auto& [where, move] : moves) {
    table.add({where.first, std::to_string(where.second),
               move.from ? std::to_string(*move.from) : "-", std::to_string(move.to.offset)});
    partitions.push_back({{"topic", where.first},
                          {"partition", where.second},
                          {"current_offset", move.from ? Json(*move.from) : Json(nullptr)},
                          {"new_offset", move.to.offset}});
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
