// The OpenAPI document of the whole gateway. Each API describes its routes in a file of its own in
// the folder openapi, which the build embeds. Pure.
#pragma once

#include <expected>
#include <span>
#include <string>
#include <string_view>

#include "gateway/json/json.h"

namespace gateway {

// It is a JSON object with any of "tags", "paths" and "components".
struct OpenApiPart {
  std::string_view file;
  std::string_view json;
};

std::span<const OpenApiPart> openapi_parts();

// Each operation gets what it lacks: the first tag of its part, an ID, the parameters of its path,
// a response for success and one for errors. The error names a malformed part, or a name that two
// parts define.
std::expected<Json, std::string> merge_openapi(std::span<const OpenApiPart> parts);

}  // namespace gateway
