// A receipt names one delivery of a record. It has all that any gateway needs to acknowledge the
// record, so gateways keep nothing for it. Pure.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/uuid.h"

namespace gateway {

struct Receipt {
  base::Uuid holder;  // It is new for each receive, and only the receiver learns it.
  std::int32_t partition = 0;
  std::int64_t offset = 0;

  friend auto operator<=>(const Receipt&, const Receipt&) = default;
};

// The text is safe in a URL.
std::string format_receipt(const Receipt& receipt, std::string_view group, const base::Uuid& topic);
// Returns nothing if the text is damaged, or is a receipt for another group or topic.
std::optional<Receipt> parse_receipt(std::string_view text, std::string_view group,
                                     const base::Uuid& topic);

}  // namespace gateway
