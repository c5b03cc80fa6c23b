// Decides whether a record matches a search: text anywhere in it, and conditions on its fields,
// such as value.user.id=7. Pure.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/client/record.h"

namespace gateway {

class RecordFilter {
 public:
  // The error is a sentence.
  std::expected<void, std::string> add_condition(std::string_view condition);
  // The text must occur in the key, the value or a header, in any ASCII case.
  std::expected<void, std::string> add_text(std::string_view text);

  bool empty() const { return conditions_.empty(); }
  bool matches(const client::FetchedRecord& record) const;

 private:
  enum class Source : std::uint8_t { kAnywhere, kKey, kValue, kHeader };
  enum class Test : std::uint8_t {
    kExists,
    kEquals,
    kContains,
    kLess,
    kAtMost,
    kGreater,
    kAtLeast
  };
  struct Condition {
    Source source = Source::kAnywhere;
    std::optional<std::string> path;  // For a header, it is the name.
    Test test = Test::kExists;
    bool is_negated = false;
    std::string operand;
  };

  std::expected<void, std::string> add(Condition condition);
  static bool passes(const Condition& condition, std::optional<std::string_view> field);
  static bool holds(const Condition& condition, const client::FetchedRecord& record);

  std::vector<Condition> conditions_;
};

}  // namespace gateway
