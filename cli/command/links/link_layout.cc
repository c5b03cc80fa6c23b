#include "cli/command/links/link_layout.h"

#include <fmt/format.h>

#include <chrono>

#include "cli/command/context.h"
#include "cli/command/progress.h"
#include "cli/text/shared.h"
#include "cli/text/wrap.h"
#include "common/cli/table.h"

namespace cli {
namespace {

std::string offset_or_dash(const admin::MirrorPartition& partition, std::int64_t offset) {
  return admin::is_reported(partition) && offset >= 0 ? std::to_string(offset) : "-";
}

}  // namespace

std::string rows_left_out(std::size_t total, std::string_view noun, std::string_view option) {
  if (total <= kLinkRowsMax) return "";
  return fmt::format("... and {} more {}, which {} shows\n", total - kLinkRowsMax, noun, option);
}

std::string link_paragraph(const std::string& text, std::string_view indent) {
  constexpr std::size_t kLineWidth = 96;
  return wrap(escape_control(text), kLineWidth, indent);
}

std::string first_names(std::vector<std::string> names, bool wide) {
  constexpr std::size_t kLinkNamesMax = 8;
  if (wide || names.size() <= kLinkNamesMax) return joined(names);
  const std::size_t more = names.size() - kLinkNamesMax;
  names.resize(kLinkNamesMax);
  return fmt::format("{} and {} more", joined(names), more);
}

std::string count_or_dash(std::optional<std::int64_t> count) {
  return count ? human_count(*count) : "-";
}

std::string reasons_text(const NamesByReason& reasons, bool wide) {
  std::string text;
  std::size_t shown = 0;
  for (const auto& [key, names] : reasons) {
    if (++shown > kLinkRowsMax && !wide) break;
    text +=
        link_paragraph(fmt::format("{} {}: {}", key.first, first_names(names, wide), key.second));
  }
  return text + (wide ? "" : rows_left_out(reasons.size(), "reasons", "--json"));
}

std::string mirror_partition_table(const PartitionRows& rows, bool color) {
  Table table({{"TOPIC"},
               {"PARTITION", true},
               {"END-OFFSET", true},
               {"SOURCE-END-OFFSET", true},
               {"LAG", true},
               {"LAG-TIME", true},
               {"LAST-CONTACT", true},
               {"PROBLEM"}});
  bool has_problems = false;
  for (const auto& [topic, partition] : rows) {
    const bool has_problem = partition->problem() != admin::MirrorPartition::NONE;
    has_problems = has_problems || has_problem;
    const auto contact_ms = admin::contact_age_ms(*partition);
    table.add({topic->name(), std::to_string(partition->partition()),
               offset_or_dash(*partition, partition->end_offset()),
               offset_or_dash(*partition, partition->source_end_offset()),
               count_or_dash(admin::lag_records(*partition)),
               admin::is_reported(*partition) ? human_span(partition->lag_ms()) : "-",
               contact_ms ? human_span(contact_ms) + " ago" : "unknown",
               has_problem ? std::string(admin::name_of(partition->problem())) : ""});
  }
  if (!has_problems) table.remove_column("PROBLEM");
  return table.empty() ? "" : table.draw(color);
}

std::string human_span(std::optional<std::int64_t> span_ms) {
  if (!span_ms) return "-";
  if (*span_ms < 9950) return fmt::format("{:.1f} s", static_cast<double>(*span_ms) / 1000);
  return human_duration(std::chrono::seconds((*span_ms + 500) / 1000));
}

}  // namespace cli
