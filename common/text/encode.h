// Bytes in JSON: text as it is when it is UTF-8, else base64 under another name. Pure.
#pragma once

#include <string_view>

#include "common/config/load/text_file.h"

namespace text {

using config::is_utf8;
inline constexpr std::string_view kNotUtf8 =
    "the line is not UTF-8; convert a file from Windows with `iconv -f windows-1252 -t utf-8`";

}  // namespace text
