// The first error in a record's value, with the path to it, and the bound on the work for that
// value. The path grows as the recursion unwinds, so a valid value costs nothing. Pure.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include "gateway/schema/json_text.h"
#include "gateway/schema/limits.h"

namespace schema {

// The functions that return a bool return false, so that a caller can return their result.
class ValueError {
 public:
  explicit ValueError(std::size_t input_size)
      : steps_max_(std::min(kValueStepsMax, kValueStepsBase + kValueStepsPerByte * input_size)) {}

  // The problem continues a sentence whose subject is the field.
  bool set(std::string problem) {
    if (is_final_) return false;
    problem_ = std::move(problem);
    path_.clear();
    return false;
  }
  // A limit has been reached, so no alternative of the schema is tried any more.
  bool set_final(std::string problem) {
    set(std::move(problem));
    is_final_ = true;
    return false;
  }
  // Goes back to an earlier error, and keeps the count of the work since then.
  bool restore(const ValueError& earlier) {
    set(earlier.problem_);
    return prepend(earlier.path_);
  }
  bool is_final() const { return is_final_; }
  std::size_t steps() const { return steps_; }

  bool in_member(std::string_view name) { return prepend("." + shortened(name)); }
  bool in_item(std::size_t index) { return prepend("[" + std::to_string(index) + "]"); }

  // Unlike the others, it returns true while the work is within its bound.
  bool spend(std::size_t steps = 1) {
    steps_ += steps;
    if (is_final_ || steps_ <= steps_max_) return !is_final_;
    return set_final("needs more than " + std::to_string(steps_max_) +
                     " steps with this schema, which is the limit");
  }

  std::string sentence() const {
    if (path_.empty()) return "The value " + problem_ + ".";
    return "The field " + in_quotes(std::string_view(path_).substr(path_[0] == '.' ? 1 : 0)) + " " +
           problem_ + ".";
  }

 private:
  bool prepend(const std::string& step) {
    if (!is_final_) path_.insert(0, step);
    return false;
  }

  std::string problem_;
  std::string path_;
  bool is_final_ = false;
  std::size_t steps_ = 0;
  std::size_t steps_max_;
};

}  // namespace schema
