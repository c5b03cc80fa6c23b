// What the comparisons of Avro schemas and of JSON schemas share: the bound on their work, the
// verdicts for pairs of types that can be recursive, and the list of reasons. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gateway/schema/schema.h"

namespace schema {

class Comparer {
 public:
  using Check = std::function<bool()>;

  explicit Comparer(Comparison comparison) : comparison_(comparison) {}

  Try<std::vector<Incompatibility>> take_result();

 protected:
  // Counts work. Once it has returned false, every check must fail, and the result is an error.
  bool spend(std::size_t steps = 1);

  // Runs the check of a pair unless its verdict is known. While it runs, the pair counts as
  // compatible, which ends a recursion. The reasons of a pair are reported once.
  bool check_once(const void* reader, const void* writer, const Check& check);
  // Runs a check whose failure is not a reason by itself, such as that of one branch of a union.
  bool check_quietly(const Check& check);
  // A check may stop at its first failure if this is false.
  bool wants_reasons() const;

  // Adds a reason and returns false. In the description, {reader} and {writer} become "the new
  // schema" and "the old schema".
  bool report(std::string_view kind, std::string_view path, std::string_view description);

  bool is_lenient() const { return comparison_.is_lenient; }

 private:
  enum class Verdict : std::uint8_t { kCompatible, kIncompatible, kReported };
  using Pair = std::pair<const void*, const void*>;

  Comparison comparison_;
  std::map<Pair, Verdict> verdicts_;
  // These pairs are compatible, provided that the running checks before them succeed.
  std::vector<Pair> assumed_;
  std::vector<Incompatibility> reasons_;
  std::size_t steps_ = 0;
  std::size_t depth_ = 0;
  bool is_quiet_ = false;
  std::string error_;
};

}  // namespace schema
