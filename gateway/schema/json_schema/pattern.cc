#include "gateway/schema/json_schema/pattern.h"

#include <re2/re2.h>

#include <cstdint>
#include <string>

#include "gateway/schema/limits.h"

namespace schema::json_schema {
namespace {

// Rewrites what ECMAScript and RE2 both have but spell differently.
std::string in_re2_syntax(std::string_view text) {
  std::string result;
  while (!text.empty()) {
    std::size_t size = text.front() == '\\' && text.size() > 1 ? 2 : 1;
    if (text.starts_with("\\u{")) {
      result += "\\x";
    } else if (text.starts_with("\\u") && text.size() >= 6) {
      result.append("\\x{").append(text.substr(2, 4)).append("}");
      size = 6;
    } else if (text.starts_with("(?<") && !text.starts_with("(?<=") && !text.starts_with("(?<!")) {
      result += "(?P<";
      size = 3;
    } else if (text.starts_with("[^]")) {
      result += "(?s:.)";
      size = 3;
    } else {
      result += text.substr(0, size);
    }
    text.remove_prefix(size);
  }
  return result;
}

}  // namespace

Pattern::Pattern(std::string_view text) : text_(text) {
  RE2::Options options;
  options.set_log_errors(false);
  options.set_never_capture(true);
  options.set_max_mem(kPatternMemoryMax);
  // Parsing a class such as \pL takes kilobytes, which the bound on the program does not cover.
  if (text.size() > kPatternSizeMax) return;
  const std::string rewritten = in_re2_syntax(text);
  program_ = std::make_unique<RE2>(rewritten, options);
  // The size of the program is known only now, and RE2 takes its budget only when it compiles.
  const std::size_t memory =
      kPatternMemoryBase + kPatternMemoryPerInstruction * instruction_count();
  if (!is_supported() || memory >= kPatternMemoryMax) return;
  options.set_max_mem(static_cast<std::int64_t>(memory));
  program_ = std::make_unique<RE2>(rewritten, options);
}

Pattern::~Pattern() = default;

bool Pattern::is_malformed() const {
  const RE2::ErrorCode code = program_ ? program_->error_code() : RE2::NoError;
  return code == RE2::ErrorMissingBracket || code == RE2::ErrorMissingParen ||
         code == RE2::ErrorUnexpectedParen || code == RE2::ErrorTrailingBackslash ||
         code == RE2::ErrorRepeatArgument;
}

bool Pattern::is_supported() const { return program_ && program_->ok(); }

std::size_t Pattern::compile_cost() const {
  constexpr std::size_t kInstructionSize = 8;
  constexpr std::size_t kUnicodeClassCost = 1000;  // It is parsed even if the program drops it.
  if (!program_) return 0;
  std::size_t cost = text_.size();
  for (std::size_t at = 1; at < text_.size(); ++at) {
    if (text_[at - 1] == '\\' && (text_[at] == 'p' || text_[at] == 'P')) cost += kUnicodeClassCost;
  }
  if (program_->error_code() == RE2::ErrorPatternTooLarge)
    return cost + kPatternMemoryMax / kInstructionSize;
  return cost + instruction_count();
}

std::size_t Pattern::instruction_count() const {
  return is_supported() ? static_cast<std::size_t>(program_->ProgramSize()) : 0;
}

bool Pattern::matches(std::string_view subject) const {
  return is_supported() &&
         RE2::PartialMatch(re2::StringPiece(subject.data(), subject.size()), *program_);
}

std::size_t Pattern::steps_for(std::string_view subject) const {
  constexpr std::size_t kInstructionsPerStep = 128;
  return 1 + subject.size() * instruction_count() / kInstructionsPerStep;
}

}  // namespace schema::json_schema
