// Gives the command line the parsers and formats that it shares with the gateway.
#pragma once

#include "common/text/encode.h"
#include "common/text/json_error.h"
#include "common/text/offset_spec.h"
#include "common/text/quantity.h"
#include "common/text/when.h"

namespace cli {

using text::epoch_number_as_ms;
using text::format_when;
using text::human_bytes;
using text::human_count;
using text::is_utf8;
using text::kNotUtf8;
using text::OffsetSpec;
using text::parse_duration;
using text::parse_integer;
using text::parse_offset_spec;
using text::parse_pair;
using text::parse_when;
using text::why_no_json_object;

}  // namespace cli
