#include "broker/tier/core/connect_tables.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

namespace broker::tier {
namespace {

// The key is an array of the connector's name and its source partition, which may be null.
bool is_source_offset(const proto::BackupTable::Row& row) {
  const std::string_view key = row.key();
  return key.starts_with("[\"") && row.value().starts_with('{') &&
         ((key.contains("\",{") && key.ends_with("}]")) || key.ends_with("\",null]"));
}

bool is_connect_config(const proto::BackupTable::Row& row) {
  // A key and its value begin with these.
  static constexpr auto kForms = std::to_array<std::pair<std::string_view, std::string_view>>(
      {{"connector-", "{\"properties\":{"},
       {"task-", "{\"properties\":{"},
       {"commit-", "{\"tasks\":"},
       {"session-key", "{\"key\":"}});
  return std::ranges::any_of(kForms, [&](const auto& form) {
    return row.key().starts_with(form.first) && row.value().starts_with(form.second);
  });
}

}  // namespace

// People also write to this topic by hand, and Connect passes over what it cannot read.
bool has_source_offsets(const proto::BackupTable& table) {
  const auto count = std::ranges::count_if(table.rows(), is_source_offset);
  return count > 0 &&
         2 * count >= std::ranges::count_if(table.rows(), &proto::BackupTable::Row::has_value);
}

bool is_of_connect(const proto::BackupTable& table) {
  return has_source_offsets(table) || std::ranges::any_of(table.rows(), is_connect_config);
}

}  // namespace broker::tier
