// Provides the paragraphs, lists and tables of which the texts about links consist. They escape
// what comes from the source. These functions are pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/admin/links.h"

namespace cli {

// A source can have thousands of everything, so a table or a list has this many rows by default.
inline constexpr std::size_t kLinkRowsMax = 30;
// Returns a line that names the option that shows all rows, or an empty text if none is left out.
std::string rows_left_out(std::size_t total, std::string_view noun, std::string_view option);

std::string link_paragraph(const std::string& text, std::string_view indent = "  ");
// Returns "a, b and 3 more", or all names with `wide`.
std::string first_names(std::vector<std::string> names, bool wide = false);

// The keys are a kind of thing and a sentence, and the values are the names to which they apply.
using NamesByReason = std::map<std::pair<std::string, std::string>, std::vector<std::string>>;
std::string reasons_text(const NamesByReason& reasons, bool wide);

using PartitionRows =
    std::vector<std::pair<const admin::MirrorTopic*, const admin::MirrorPartition*>>;
std::string mirror_partition_table(const PartitionRows& rows, bool color);

// These return "-" for an unknown value. A span reads as "0.3 s", "12 min" or "3 h".
std::string count_or_dash(std::optional<std::int64_t> count);
std::string human_span(std::optional<std::int64_t> span_ms);

}  // namespace cli
