#include "controller/cluster/brokers/producer_id_allocator.h"

#include <limits>

#include "common/meta/link.h"

namespace controller::cluster {
namespace {

// Two clusters may draw the same range, so each also begins somewhere in its first quarter.
std::int64_t start_in_id_range(std::int64_t range, std::uint64_t entropy) {
  constexpr std::uint64_t kQuarter = std::uint64_t{1} << (meta::kProducerIdRangeBits - 2);
  return (range << meta::kProducerIdRangeBits) + static_cast<std::int64_t>(entropy % kQuarter);
}

}  // namespace

std::optional<proto::Record> lift_producer_ids(std::int64_t found, const meta::Image& image) {
  const std::int64_t next = image.next_producer_id();
  // Another cluster may have drawn the same range, and then goes on behind `found`.
  constexpr std::int64_t kBlocksLeftToOthers = 1 << 14;
  const std::int64_t skipped = meta::producer_id_range(next) == 0 ? 2 : kBlocksLeftToOthers;
  const std::int64_t most =
      std::numeric_limits<std::int64_t>::max() - (skipped + 1) * meta::kProducerIdBlock;
  if (found < next || found > most) return std::nullopt;
  if (meta::producer_id_range(found) != meta::producer_id_range(next)) return std::nullopt;
  proto::Record record;
  record.mutable_producer_ids()->set_next_id((found / meta::kProducerIdBlock + skipped) *
                                             meta::kProducerIdBlock);
  return record;
}

std::optional<proto::Record> move_producer_ids(std::uint64_t entropy, const meta::Image& image) {
  if (meta::producer_id_range(image.next_producer_id()) != 0) return std::nullopt;
  // The first range is left out, because an allocator that has used up the shared range enters it.
  constexpr std::int64_t kFirst = meta::kFirstOwnProducerIdRange + 1;
  constexpr auto kCount = static_cast<std::uint64_t>(meta::kProducerIdRangeCount - kFirst);
  const std::int64_t range = kFirst + static_cast<std::int64_t>(entropy % kCount);
  proto::Record record;
  record.mutable_producer_ids()->set_next_id(start_in_id_range(range, entropy / kCount));
  record.mutable_producer_ids()->set_shared_range_end(image.next_producer_id());
  return record;
}

std::optional<proto::Record> leave_start_of_id_range(const meta::Image& image) {
  const std::int64_t range = meta::producer_id_range(image.next_producer_id());
  if (range == 0) return std::nullopt;
  return lift_producer_ids(start_in_id_range(range, image.cluster_id().low), image);
}

}  // namespace controller::cluster
