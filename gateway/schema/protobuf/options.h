// The options of a Protobuf schema. Those whose declaration is known are interpreted, so that they
// print alike from both forms of a schema. Any other is kept as text, as Confluent's registry does,
// and as schemas written for a newer protoc need. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "gateway/schema/protobuf/reader.h"

namespace schema::protobuf {

// Prepares a draft from text for `build`. `imports` has the files that it imports.
Try<void> resolve_options(Draft& draft, const pb::DescriptorPool& imports);
// Removes the options that are not interpreted yet.
void drop_uninterpreted_options(Draft& draft);

// Returns each option as `name = value`, which can take several lines.
std::vector<std::string> print_options(const pb::Message& options, const pb::DescriptorPool& pool,
                                       bool is_normalized);
// Orders the results of `print_options` by name.
void sort_options(std::vector<std::string>& options);

// Returns a string literal.
std::string literal(std::string_view bytes);
// Appends each line of `text` after two spaces.
void append_indented(std::string& out, std::string_view text);
// Returns the items between the two brackets, indented and separated by commas and line breaks.
std::string bracketed(char open, const std::vector<std::string>& items, char close);

}  // namespace schema::protobuf
