#include "broker/share/core/acknowledgement.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

namespace broker::share {
namespace {

std::string_view fault_of(const Acknowledgement& each, base::Offset previous_last,
                          AcknowledgeType highest) {
  if (each.first > each.last) return "ends before it starts";
  if (each.first < previous_last) return "does not follow the one before it";
  if (each.last.value() == INT64_MAX) return "ends beyond the largest offset";
  if (each.types.empty()) return "has no type";
  if (each.types.size() > 1 && each.last - (std::ssize(each.types) - 1) != each.first) {
    return "needs either one type or one for each offset";
  }
  const auto [lowest_used, highest_used] = std::ranges::minmax(each.types);
  if (lowest_used >= 0 && highest_used <= std::to_underlying(highest)) return {};
  return highest_used == std::to_underlying(AcknowledgeType::kRenew) && lowest_used >= 0
             ? "renews a lock, which needs IsRenewAck"
             : "has an unknown type";
}

}  // namespace

wire::Error check_form(std::span<const Acknowledgement> acknowledgements, AcknowledgeType highest) {
  base::Offset previous_last(-1);
  for (const Acknowledgement& each : acknowledgements) {
    if (const auto fault = fault_of(each, previous_last, highest); !fault.empty()) {
      return {wire::ErrorCode::kInvalidRequest,
              "The acknowledgement of offsets " + std::to_string(each.first.value()) + " to " +
                  std::to_string(each.last.value()) + " " + std::string(fault) + "."};
    }
    previous_last = each.last;
  }
  return {};
}

}  // namespace broker::share
