#include "tests/sim/cluster/restore/partial_copy.h"

#include <vector>

#include "broker/tier/core/keys.h"
#include "common/meta/tier/loss.h"
#include "proto/loss_methods.h"

namespace sim {

PartialCopy::PartialCopy(SimBucket& bucket, const meta::Image& old, base::Random& random)
    : bucket_(bucket), gives_up_(random.chance(1, 2)) {
  const broker::tier::PartitionKeys keys(kBucketPrefix, kOrders, old.topic(kOrders)->id, 0);
  std::vector<std::string> segments;
  for (const auto& [key, object] : bucket.objects) {
    if (key.starts_with(keys.folder()) && key.ends_with(".log"))
      segments.push_back(key.substr(0, key.rfind('.')));
  }
  const std::vector<std::string> choices{keys.folder(), keys.manifests_folder(),
                                         segments[random.below(segments.size())]};
  const std::string& prefix = choices[random.below(choices.size())];
  for (const auto& each : bucket.objects) {
    if (each.first.starts_with(prefix)) left_out_.insert(each);
  }
  std::erase_if(bucket.objects,
                [this](const auto& each) { return left_out_.contains(each.first); });
}

void PartialCopy::attend(Site& site) {
  proto::AcknowledgeLossesRequest request;
  request.set_give_up_gaps(true);
  for (const auto& [id, loss] : site.image().losses()) {
    if (loss->kind == meta::LossKind::kGap && !loss->is_acknowledged) request.add_ids(id);
  }
  if (request.ids().empty()) return;
  site.world.trace(gives_up_ ? "the gaps are given up" : "the copy is completed", site.name);
  if (!gives_up_) return bucket_.objects.merge(left_out_);
  site.call<proto::AlterLossesReply>(std::string(proto::methods::kAcknowledgeLosses.name), request);
}

}  // namespace sim
