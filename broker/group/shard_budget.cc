#include "broker/group/shard_budget.h"

#include <algorithm>

#include "broker/coordination/core/byte_limit.h"

namespace broker::group {
namespace {

// A measurement visits the whole shard. Each admitted request pays for visiting some bytes, so the
// cost of a request does not depend on the shard's size.
constexpr std::size_t kCreditPerRequest = 64 << 10;
constexpr std::size_t kCreditPerByte = 16;
// A full shard notices after this time that groups have shrunk.
constexpr base::Duration kFullShardMeasuredEvery = std::chrono::seconds(1);

}  // namespace

// A shard that an earlier release or a higher limit has filled still needs room to replace members.
ShardBudget::ShardBudget(const GroupCoordinator& shard, std::size_t bytes_max)
    : shard_(shard),
      bytes_max_(bytes_max),
      used_(footprint_of(shard)),
      existing_bytes_max_(std::max(2 * bytes_max, used_ + bytes_max / 4)) {}

std::optional<std::string> ShardBudget::admit(Growth growth, base::Instant now) {
  if (growth.bytes == 0) return std::nullopt;
  const bool is_new = shard_.groups().find(growth.group_id) == nullptr;
  if (is_new) growth.bytes += empty_group_footprint(growth.group_id);
  const std::size_t limit =
      is_new ? limit_for_new_id(growth.group_id, bytes_max_) : existing_bytes_max_;
  const auto fits = [&] { return used_ + growth.bytes <= limit; };
  if (credit_ >= used_ || (!fits() && now - measured_at_ >= kFullShardMeasuredEvery)) {
    used_ = footprint_of(shard_);
    credit_ = 0;
    measured_at_ = now;
  }
  if (!fits()) {
    return "The groups of this partition of __consumer_offsets would take " +
           std::to_string(used_ + growth.bytes) + " bytes, but the limit for " +
           (is_new ? "a new group" : "existing groups") +
           (limit < bytes_max_ ? " with such a long ID is " : " is ") + std::to_string(limit) +
           ". Delete unused groups, or raise " + std::string(kCoordinatorBytesKey) + ".";
  }
  used_ += growth.bytes;
  credit_ += kCreditPerRequest + kCreditPerByte * growth.bytes;
  return std::nullopt;
}

}  // namespace broker::group
