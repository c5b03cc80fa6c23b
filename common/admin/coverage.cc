#include "common/admin/coverage.h"

#include <algorithm>
#include <string>

namespace admin {

void Coverage::add(const std::vector<std::int8_t>& listed) {
  is_known_ = is_known_ && !listed.empty();
  if (is_listed_.empty()) is_listed_.resize(listed.size());
  // The names move between the partitions when their number changes.
  has_one_size_ = has_one_size_ && listed.size() == is_listed_.size();
  for (std::size_t i = 0; has_one_size_ && i < listed.size(); ++i) {
    if (listed[i] != 0) is_listed_[i] = true;
  }
}

client::Try<void> Coverage::check(std::string_view topic) const {
  const auto missing = std::ranges::find(is_listed_, false);
  if (!is_known_ || (has_one_size_ && missing == is_listed_.end())) return {};
  const auto index = static_cast<std::int32_t>(has_one_size_ ? missing - is_listed_.begin() : 0);
  return std::unexpected(client::refusal(client::partition_name(std::string(topic), index),
                                         wire::ErrorCode::kCoordinatorNotAvailable));
}

}  // namespace admin
