#include "controller/cluster/brokers/producer_id_allocator.h"

#include <limits>

#include "common/meta/link.h"

namespace controller::cluster {

std::optional<proto::Record> lift_producer_ids(std::int64_t found, const meta::Image& image) {
  const std::int64_t next = image.next_producer_id();
  const std::int64_t most = std::numeric_limits<std::int64_t>::max() - 3 * meta::kProducerIdBlock;
  if (found < next || found > most) return std::nullopt;
  if (meta::producer_id_range(found) != meta::producer_id_range(next)) return std::nullopt;
  proto::Record record;
  record.mutable_producer_ids()->set_next_id((found / meta::kProducerIdBlock + 2) *
                                             meta::kProducerIdBlock);
  return record;
}

std::optional<proto::Record> move_producer_ids(std::uint64_t entropy, const meta::Image& image,
                                               std::string_view source_cluster_id) {
  if (meta::producer_id_range(image.next_producer_id()) != 0) return std::nullopt;
  // The first range is left out, because an allocator that has used up the shared range enters it.
  std::int64_t first = meta::kFirstOwnProducerIdRange + 1;
  std::int64_t end = meta::kProducerIdRangeCount;
  if (!source_cluster_id.empty()) {
    const bool is_lower = image.cluster_id().to_string() < source_cluster_id;
    (is_lower ? end : first) = meta::kProducerIdRangeCount / 2;
  }
  const std::int64_t range =
      first + static_cast<std::int64_t>(entropy % static_cast<std::uint64_t>(end - first));
  proto::Record record;
  record.mutable_producer_ids()->set_next_id(range << meta::kProducerIdRangeBits);
  record.mutable_producer_ids()->set_shared_range_end(image.next_producer_id());
  return record;
}

}  // namespace controller::cluster
