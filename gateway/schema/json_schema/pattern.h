// A regular expression of a JSON schema. RE2 matches it in linear time, and therefore lacks
// lookaround and backreferences. Pure.
#pragma once

#include <cstddef>
#include <memory>
#include <string_view>

namespace re2 {
class RE2;
}

namespace schema::json_schema {

class Pattern {
 public:
  // The text must outlive the pattern.
  explicit Pattern(std::string_view text);
  ~Pattern();

  std::string_view text() const { return text_; }
  // It is true if no dialect of regular expressions accepts the text.
  bool is_malformed() const;
  bool is_supported() const;
  // Returns the work of compiling it, as a number of RE2's instructions.
  std::size_t compile_cost() const;

  // Searches anywhere in the subject. A pattern that is not supported matches nothing.
  bool matches(std::string_view subject) const;
  // Returns the steps that `matches` counts as, which reflect its worst case.
  std::size_t steps_for(std::string_view subject) const;

 private:
  std::size_t instruction_count() const;

  std::string_view text_;
  std::unique_ptr<const re2::RE2> program_;
};

}  // namespace schema::json_schema
