#include "cli/command/records/consume_plan.h"

#include <fmt/format.h>

namespace cli {
namespace {

base::WallMs time_of(const std::string& option, const std::string& text) {
  auto when = parse_when(text, Context::now());
  if (when) return *when;
  throw usage_failure(
      fmt::format("{} {} is not a time", option, text),
      "write it as 2026-01-31T12:00:00Z, as 15m (ago), or as seconds or milliseconds since 1970");
}

// A time, or one of the words of --offset.
OffsetSpec place_of(const std::string& text) {
  if (auto when = parse_when(text, Context::now())) {
    return {OffsetSpec::Kind::kTimestamp, *when};
  }
  auto spec = parse_offset_spec(text, Context::now());
  if (spec && spec->kind != OffsetSpec::Kind::kUntil) return *spec;
  return {OffsetSpec::Kind::kTimestamp, time_of("--from", text)};
}

}  // namespace

Span span_of(const ConsumeOptions& options) {
  Span span;
  for (const std::string& text : options.offsets) {
    auto spec = parse_offset_spec(text, Context::now());
    if (!spec) {
      throw usage_failure(fmt::format("--offset {} is neither an offset nor a time", text),
                          "use beginning, end, stored, N, -N, s@TIME or e@TIME");
    }
    if (spec->kind == OffsetSpec::Kind::kUntil) {
      span.until = spec->value;
    } else if (span.start) {
      throw usage_failure("--offset gives two start positions");
    } else {
      span.start = *spec;
    }
  }
  if (!options.from.empty()) {
    if (span.start) throw usage_failure("--from and --offset both give a start position");
    span.start = place_of(options.from);
  }
  if (!options.to.empty()) {
    if (span.until) throw usage_failure("--to and --offset e@ both give an end position");
    span.until = time_of("--to", options.to);
  }
  bool stored = span.start && span.start->kind == OffsetSpec::Kind::kStored;
  if (stored && options.group.empty()) {
    throw usage_failure("--offset stored needs a consumer group", "add --group");
  }
  return span;
}

}  // namespace cli
