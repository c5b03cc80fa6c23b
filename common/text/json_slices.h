// Reads and writes JSON without a document in between, so that numbers and spacing stay as they
// were typed. Each function takes linear time and does not recurse. Results that are views point
// into the argument. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace text {

// Returns whether the text is one JSON value in UTF-8, with optional whitespace around it.
bool is_json(std::string_view text);

// Removes the first JSON value and the whitespace before it from `text`, and returns the value. If
// it is malformed, this returns nothing, and `text` then begins near the mistake.
std::optional<std::string_view> take_json_value(std::string_view& text);

// These return the text of each member or element, or nothing if `json` is not a valid object or
// array. They stop after `count_max` of them, and do not check the rest.
using JsonSlices = std::vector<std::pair<std::string, std::string_view>>;
std::optional<JsonSlices> json_object_slices(std::string_view json,
                                             std::size_t count_max = std::string_view::npos);
std::optional<std::vector<std::string_view>> json_array_slices(
    std::string_view json, std::size_t count_max = std::string_view::npos);

// Returns the member with this name or, for "user.id", the member id of the member user. A number
// in the path selects an element of an array. The last of several equal names wins. The time is
// linear for each step of the path.
std::optional<std::string_view> json_slice_at(std::string_view json, std::string_view path);

// Returns the content of a string, nothing for null, and the text of any other value. `slice` is
// one valid value without whitespace around it.
std::optional<std::string> json_content(std::string_view slice);

// Returns valid JSON without the whitespace between its tokens.
std::string compact_json(std::string_view json);

// Appends a JSON string. `content` must be UTF-8.
void append_json_string(std::string_view content, std::string& out);

}  // namespace text
