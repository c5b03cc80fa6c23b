#include "broker/link/core/mirror_write.h"

#include <optional>
#include <utility>

#include "common/base/level.h"
#include "common/record/batch_view.h"
#include "common/wire/mirror_messages.h"

namespace broker {
namespace {

// The schema registries of all gateways write with this ID, whatever their topic is called
// (docs/decisions/0032-schemas-without-a-leader.md).
constexpr base::ProducerId kRegistryProducerId{0x4d6f6c6461750000};

// Returns what keeps the link from forwarding this batch for as long as the topic is a mirror.
std::optional<MirrorRefusal> lasting_mirror_refusal(const meta::Image& image,
                                                    const meta::Topic& topic,
                                                    const MirrorWrite& write) {
  const std::string& name = topic.mirror->link;
  const meta::Link* link = image.link(name);
  const bool is_schemas = topic.name == "_schemas" || write.producer_id == kRegistryProducerId;
  const bool has_shared_id = write.producer_id.value() != record::kNoProducerId &&
                             write.producer_id.value() < image.shared_range_end();
  const bool forwards = link != nullptr && link->forward_writes;
  if (forwards && !is_schemas && !write.is_transactional && !has_shared_id) return std::nullopt;
  const std::string subject =
      "Topic " + topic.name + " is a read-only mirror of the cluster link " + name + ". ";
  const std::string promote = "run 'moldau link promote " + name + " --topics " + topic.name + "'";
  // A registry assumes that it is the only writer of its topic, and the source has its own.
  if (is_schemas) {
    return MirrorRefusal{wire::ErrorCode::kPolicyViolation,
                         subject + "Change schemas in the source's registry, or " + promote + "."};
  }
  if (!forwards) {
    return MirrorRefusal{wire::ErrorCode::kPolicyViolation,
                         subject + "Write to the source cluster, " + promote +
                             ", or run 'moldau link update " + name + " --forward-writes'."};
  }
  if (write.is_transactional) {
    // Java and librdkafka retry this error without aborting the transaction, and Java logs the
    // message with each attempt.
    return MirrorRefusal{
        wire::ErrorCode::kNotEnoughReplicas,
        subject + "The link cannot forward transactions. They succeed once you " + promote + ".",
        true};
  }
  // Before feature version 11, the next leader may not know forwarded_producer_id(). No error makes
  // Java or librdkafka ask for another ID; they only raise their epoch.
  return MirrorRefusal{wire::ErrorCode::kPolicyViolation,
                       subject + "The link cannot forward batches with the producer ID " +
                           std::to_string(write.producer_id.value()) +
                           ", which both clusters may have handed out. " +
                           std::string(wire::kNeedsNewProducerId) + ".",
                       true};
}

}  // namespace

std::optional<base::ProducerId> forwarded_producer_id(const meta::Image& image,
                                                      base::ProducerId id) {
  if (id.value() < 0 || id.value() >= image.shared_range_end() || image.level() < base::kLossLevel)
    return std::nullopt;
  // An ID in this cluster's own range would lift its allocator, so this takes the upper half of the
  // neighbouring range. The cluster ID selects a place there, in case two clusters share a range.
  const std::int64_t range = meta::producer_id_range(image.next_producer_id()) ^ 1;
  constexpr std::int64_t kHalf = std::int64_t{1} << (meta::kProducerIdRangeBits - 1);
  const auto start = static_cast<std::int64_t>(image.cluster_id().low % (kHalf / 2));
  return base::ProducerId((((2 * range) + 1) * kHalf) + start + id.value());
}

std::expected<std::string, MirrorRefusal> link_for_write(const meta::Image& image,
                                                         const MirrorWrite& write) {
  const meta::Topic* topic = image.topic(write.topic_id);
  const auto index = static_cast<std::size_t>(write.partition);
  if (topic == nullptr || !topic->mirror || index >= topic->partitions.size() ||
      topic->partitions[index].leader != write.receiver) {
    return std::unexpected(MirrorRefusal{wire::ErrorCode::kNotLeaderOrFollower});
  }
  auto refusal = lasting_mirror_refusal(image, *topic, write);
  if (!refusal) return topic->mirror->link;
  if (topic->mirror->state == meta::MirrorState::kPromoting || topic->mirror->is_promoted()) {
    refusal = {wire::ErrorCode::kNotEnoughReplicas,
               "Topic " + topic->name + " is being promoted, and will take writes in a moment."};
  }
  return std::unexpected(std::move(*refusal));
}

}  // namespace broker
