// Says why a line is not a JSON object, naming the mistakes that people make most. This code is
// pure.
#pragma once

#include <string>
#include <string_view>

namespace text {

// Returns a sentence without a full stop, with a remedy if there is one.
std::string why_no_json_object(std::string_view line);

}  // namespace text
