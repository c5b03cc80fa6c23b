// Cuts a stream of concatenated JSON objects into the objects, wherever its parts end. It only
// counts brackets outside of strings, so an object that it returns can still be malformed. It looks
// at each byte once. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "gateway/api/call.h"

namespace gateway::proxy {

class JsonSplitter {
 public:
  explicit JsonSplitter(std::size_t object_bytes_max) : object_bytes_max_(object_bytes_max) {}

  void feed(std::string_view part);
  // Returns the next object, which is valid until feed() is called, or nothing if it needs more
  // bytes. A failure is final, because the start of the next object is then unknown.
  Try<std::optional<std::string_view>> next();
  // Returns how many bytes it holds. feed() drops those of the objects that were returned.
  std::size_t size() const { return buffer_.size(); }
  // Returns whether next() has stopped in the middle of an object.
  bool is_in_object() const { return depth_ > 0; }

 private:
  const std::size_t object_bytes_max_;
  std::string buffer_;
  std::size_t start_ = 0;  // The bytes before it are used up.
  std::size_t at_ = 0;
  std::size_t depth_ = 0;
  bool is_in_string_ = false;
  bool is_escaped_ = false;
};

}  // namespace gateway::proxy
