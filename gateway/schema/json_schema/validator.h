// Checks a value against a JSON schema. `format` is an annotation and is not checked. Pure.
#pragma once

#include "gateway/schema/json_schema/model.h"
#include "gateway/schema/value_error.h"

namespace schema::json_schema {

// If it returns false, `error` has the first violation, or the limit that was reached.
bool validate(const Node& schema, const Json& value, ValueError& error);

}  // namespace schema::json_schema
