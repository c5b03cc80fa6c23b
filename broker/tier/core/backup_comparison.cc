#include "broker/tier/core/backup_comparison.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <string_view>
#include <vector>

#include "common/base/mutant.h"
#include "common/meta/apply.h"
#include "common/meta/link.h"
#include "common/meta/reportable_text.h"

namespace broker::tier {
namespace {

// Stored losses are recognized by this sentence, so it must not change.
constexpr std::string_view kHoldSentence =
    " Until this is acknowledged, tiered records and backups do not expire.";
constexpr std::size_t kDifferencesBytesMax = 150;

bool are_same_messages(const auto& left, const auto& right) {
  return std::ranges::equal(left, right, [](const auto& a, const auto& b) {
    return a.SerializeAsString() == b.SerializeAsString();
  });
}

}  // namespace

meta::Loss holding_loss(const std::string& message) {
  return {.kind = meta::LossKind::kNotRestored,
          .message = meta::reportable_text(message, meta::kLossTextBytesMax - kHoldSentence.size())
                         .append(kHoldSentence)};
}

bool holds_deletions(const meta::Loss& loss) {
  return !loss.is_acknowledged && loss.message.ends_with(kHoldSentence);
}

bool holds_deletions(const meta::Image& image) {
  bool holds = false;
  for (const auto& [id, loss] : image.losses()) holds = holds || holds_deletions(*loss);
  return holds;
}

std::string describe_differences(const proto::BackupMetadata& saved,
                                 const proto::BackupMetadata& present) {
  std::vector<std::string> all;
  if (!are_same_messages(saved.records(), present.records()))
    all.emplace_back("other users, ACLs or defaults");
  std::map<base::Uuid, const proto::BackupMetadata::Topic*> topics;
  for (const auto& topic : present.topics()) topics[meta::from_proto(topic.topic_id())] = &topic;
  for (const auto& topic : saved.topics()) {
    const auto own = topics.extract(meta::from_proto(topic.topic_id()));
    if (own.empty()) {
      all.push_back("the topic " + topic.name());
      continue;
    }
    if (topic.partitions() > own.mapped()->partitions())
      all.push_back(std::to_string(topic.partitions()) + " partitions of " + topic.name());
    if (!are_same_messages(topic.configs(), own.mapped()->configs()))
      all.push_back("other configs of " + topic.name());
  }
  for (const auto& [id, topic] : topics) all.push_back("no topic " + topic->name());
  if (all.empty()) return {};
  std::string text = " That backup has ";
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (i > 0) text += "; ";
    if (text.size() + all[i].size() > kDifferencesBytesMax)
      return text + std::to_string(all.size() - i) + " more differences.";
    text += all[i];
  }
  return text + ".";
}

bool continues_generation(const proto::Backup& backup, std::int64_t generation) {
  if (backup.first_generation() == 0 || generation < backup.first_generation()) return false;
  for (const proto::BucketAncestor& each : backup.ancestors()) {
    // Nothing tells which of that generation's backups a clone has written.
    if (each.until_ms() != 0) return false;
    if (each.generation() == generation) return true;
  }
  return false;
}

void forget_resynced_copies(const meta::Image& image, proto::Backup& backup) {
  std::map<base::Uuid, std::int32_t> epochs;
  for (const auto& saved : backup.metadata().topics())
    epochs[meta::from_proto(saved.topic_id())] = saved.leader_epoch();
  for (proto::BackupProgress& progress : *backup.mutable_progress()) {
    const meta::Topic* topic = image.topic(meta::from_proto(progress.topic_id()));
    if (topic == nullptr || !topic->mirror || MUTANT("tier-backup-ignores-resyncs")) continue;
    // A resync counts as an unclean election of every partition.
    const auto is_later = [epoch = epochs[topic->id]](const meta::Partition& partition) {
      return partition.unclean_leader_epoch.value() > epoch;
    };
    if (topic->mirror->state == meta::MirrorState::kResyncing ||
        std::ranges::any_of(topic->partitions, is_later)) {
      for (auto& partition : *progress.mutable_partitions()) partition.clear_copied();
    }
  }
}

}  // namespace broker::tier
