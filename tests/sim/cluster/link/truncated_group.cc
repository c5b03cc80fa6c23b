#include "tests/sim/cluster/link/truncated_group.h"

#include <chrono>
#include <optional>

#include "common/client/group_offsets.h"

namespace sim {

TruncatedGroup::TruncatedGroup(Site& source, Site& target, LogWatch& watch)
    : name_("truncated-from-" + source.name),
      source_(source),
      target_(target),
      watch_(watch),
      random_(source.world.random(name_)),
      has_epochs_(random_.chance(2, 3)) {
  io::spawn(commit_at_source(&source.new_client("truncated-committer")));
  io::spawn(read_at_target(&target.new_client("truncated-reader")));
}

io::Task<void> TruncatedGroup::commit_at_source(client::Client* kafka) {
  while (co_await kafka->pause(std::chrono::milliseconds(random_.between(100, 700)))) {
    const LeadersView& view = watch_.view(source_, kUnclean, 0);
    if (is_stopped_ || !leads_to(last_read_, view.last)) co_return;
    if (is_paused_ || view.last_visible == nullptr || view.last_visible == last_read_) continue;
    last_read_ = view.last_visible;
    const client::CommittedOffsets offsets{
        {{kUnclean, 0},
         {.offset = last_read_->end, .leader_epoch = has_epochs_ ? last_read_->leader_epoch : -1}}};
    is_committing_ = true;
    std::ignore = co_await client::try_commit_with_metadata(*kafka, {.group = name_}, offsets,
                                                            kafka->deadline());
    is_committing_ = false;
  }
}

// A consumer that starts before its coordinator knows of the election is one that runs during it.
const meta::Topic* TruncatedGroup::truncated_topic() {
  const meta::Topic* topic = target_.image().topic(kUnclean);
  if (topic == nullptr || !topic->mirror) return nullptr;
  const base::LeaderEpoch epoch = topic->partitions[0].unclean_leader_epoch;
  for (const auto& machine : target_.cluster.brokers) {
    if (!machine->serving()) continue;
    const auto image = machine->broker()->node().image();
    const meta::Partition* known = image->partition(kUnclean, 0);
    if (known == nullptr || known->unclean_leader_epoch != epoch) return nullptr;
  }
  return epoch.value() > 0 ? topic : nullptr;
}

io::Task<void> TruncatedGroup::read_at_target(client::Client* kafka) {
  // The group had this offset after a resync or an unclean election.
  std::optional<std::int64_t> before;
  while (co_await kafka->pause(std::chrono::milliseconds(random_.between(20, 400)))) {
    if (is_stopped_) co_return;
    const meta::Topic* topic = truncated_topic();
    if (topic == nullptr) continue;
    const bool was_promoted = topic->mirror->is_promoted();
    const auto offsets = co_await client::fetch_committed(*kafka, name_, true);
    if (!offsets || !offsets->contains({kUnclean, 0}) || is_stopped_) continue;
    const std::int64_t offset = offsets->at({kUnclean, 0}).offset;
    const LeadersView& view = watch_.view(target_, kUnclean, 0);
    const auto wrong = [&](const std::string& why) {
      target_.cluster.facts.wrong("the offset " + std::to_string(offset) + " of " + name_ + why);
    };
    if (was_promoted && !view.is_mirror && offset > std::max(view.promoted_at, view.start))
      wrong(" is behind the promotion at " + std::to_string(view.promoted_at));
    // Without a leader epoch, nobody can tell an offset in lost records from one in their
    // replacements.
    const KnownBatch* skipped = cut_at(view.last, offset);
    if (has_epochs_ && before && offset > *before && skipped != nullptr &&
        skipped->end > view.start && !leads_to(skipped, last_read_)) {
      wrong(" was raised past " + name_of(skipped) + ", which the group has not read");
    }
    before = offset;
  }
}

}  // namespace sim
