// Reads the members of a JSON object in a request. Values stay as they were typed, so no number of
// a record is rounded. As in Confluent's proxy, null is the same as a missing member, and numbers
// and booleans can be quoted. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/time.h"
#include "gateway/api/call.h"

namespace gateway::proxy {

inline constexpr std::int64_t kInt32Max = std::numeric_limits<std::int32_t>::max();

// Returns nothing unless the whole text is a decimal number in the range.
std::optional<std::int64_t> parse_integer(std::string_view text, std::int64_t min,
                                          std::int64_t max);

// Returns whether Kafka allows the name for a topic.
bool is_topic_name(std::string_view name);

// It keeps the first failure of one request, so that a parser checks for failures only once.
class Verdict {
 public:
  // `code` is the code of a failure that names no other.
  explicit Verdict(int code) : code_(code) {}

  void refuse(std::string message) { refuse(code_, std::move(message)); }
  void refuse(int code, std::string message) {
    if (!failure_) failure_ = Failure{.code = code, .message = std::move(message)};
  }
  bool is_refused() const { return failure_.has_value(); }
  template <class T>
  Try<T> on(T value) const {
    if (failure_) return std::unexpected(*failure_);
    return value;
  }

 private:
  const int code_;
  std::optional<Failure> failure_;
};

// The text and the verdict outlive it. An accessor that refuses a value returns nothing.
class Members {
 public:
  // Reads a whole body. It refuses malformed JSON with 400.
  static Members of_body(std::string_view body, Verdict& verdict);
  // Reads a valid JSON value. Messages call it `path`, as in records[2].
  Members(std::string_view json, std::string path, Verdict& verdict);

  std::optional<std::string_view> raw(std::string_view name) const;
  std::optional<std::string> text(std::string_view name) const;
  std::optional<std::int64_t> integer(std::string_view name, std::int64_t min,
                                      std::int64_t max) const;
  std::optional<bool> boolean(std::string_view name) const;
  // Reads a time in ISO 8601, or in seconds or milliseconds since 1970.
  std::optional<base::WallMs> timestamp(std::string_view name) const;
  std::optional<Members> object(std::string_view name) const;
  // Returns the elements of an array, which must not be more than `count_max`.
  std::vector<std::string_view> list(std::string_view name, std::size_t count_max) const;
  // Does the same for objects, but stops once the request has been refused.
  std::vector<Members> objects(std::string_view name, std::size_t count_max) const;

  bool is_refused() const { return verdict_->is_refused(); }
  // Returns a copy whose accessors report to another verdict.
  Members judged_by(Verdict& verdict) const;

  // Unknown members are refused where a misspelt name does harm, as when a value becomes null.
  void allow_only(std::initializer_list<std::string_view> names) const;
  void require(std::string_view name) const;
  // Refuses the request with the sentence "The member NAME `problem`."
  void refuse(std::string_view name, std::string_view problem) const;

 private:
  std::string path_of(std::string_view name) const;

  std::string path_;
  Verdict* verdict_;
  std::vector<std::pair<std::string, std::string_view>> members_;
};

}  // namespace gateway::proxy
