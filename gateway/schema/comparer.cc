#include "gateway/schema/comparer.h"

#include "gateway/schema/limits.h"

namespace schema {

Try<std::vector<Incompatibility>> Comparer::take_result() {
  if (comparison_.step_count != nullptr) *comparison_.step_count += steps_;
  if (!error_.empty()) return std::unexpected(std::move(error_));
  return std::move(reasons_);
}

bool Comparer::spend(std::size_t steps) {
  steps_ += steps;
  if (steps_ > kComparisonStepsMax && error_.empty()) {
    error_ = "The schemas are too complex to compare within the limit of " +
             std::to_string(kComparisonStepsMax) + " steps.";
  }
  return error_.empty();
}

bool Comparer::check_once(const void* reader, const void* writer, const Check& check) {
  if (depth_ == kRecursionDepthMax && error_.empty()) {
    error_ = "The schemas cannot be compared, because their types are nested more than " +
             std::to_string(kRecursionDepthMax) + " levels deep.";
  }
  if (!spend()) return false;
  const auto [entry, is_new] = verdicts_.try_emplace({reader, writer}, Verdict::kCompatible);
  Verdict& verdict = entry->second;
  if (!is_new) {
    if (verdict == Verdict::kCompatible) return true;
    if (verdict == Verdict::kReported || !wants_reasons()) return false;
    verdict = Verdict::kCompatible;
  }
  constexpr std::size_t kStepsPerVerdict = 4;  // Storing it takes longer than a simple step.
  spend(kStepsPerVerdict);
  const std::size_t assumed_before = assumed_.size();
  ++depth_;
  const bool is_compatible = check();
  --depth_;
  if (is_compatible) {
    assumed_.push_back(entry->first);
    return true;
  }
  // What was found compatible during this check may have relied on this pair.
  for (; assumed_.size() > assumed_before; assumed_.pop_back()) verdicts_.erase(assumed_.back());
  verdict = is_quiet_ ? Verdict::kIncompatible : Verdict::kReported;
  return false;
}

bool Comparer::check_quietly(const Check& check) {
  const bool was_quiet = std::exchange(is_quiet_, true);
  const bool is_compatible = check();
  is_quiet_ = was_quiet;
  return is_compatible;
}

bool Comparer::wants_reasons() const {
  return !is_quiet_ && error_.empty() && reasons_.size() < kIncompatibilitiesMax;
}

bool Comparer::report(std::string_view kind, std::string_view path, std::string_view description) {
  if (!wants_reasons()) return false;
  std::string text(description);
  for (const std::string_view role : {"{reader}", "{writer}"}) {
    const bool is_new = (role == "{reader}") == comparison_.is_reader_new;
    for (std::size_t at = text.find(role); at != std::string::npos; at = text.find(role, at))
      text.replace(at, role.size(), is_new ? "the new schema" : "the old schema");
  }
  if (text.starts_with("the ")) text[0] = 'T';
  reasons_.push_back({std::string(kind), std::string(path), std::move(text)});
  return false;
}

}  // namespace schema
