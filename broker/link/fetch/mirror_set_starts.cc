// MirrorSet: how it follows the source's log start offset. The source's leader tells a new one
// before its followers have it, so the next leader may still have the records below it.
#include <algorithm>
#include <utility>

#include "broker/link/fetch/mirror_set.h"
#include "common/admin/requests.h"
#include "common/client/record_calls.h"

namespace broker {
namespace {

// The followers of one source partition are asked whether their logs start at `start` or later.
struct StartQuestion {
  std::string topic;
  base::Uuid id;
  std::int32_t leader_epoch = 0;
  base::Offset start;
  std::vector<std::int32_t> followers;
};

}  // namespace

void MirrorSet::follow_start(Item& item) {
  const base::Offset told = item.feed->source_start();
  const base::Offset own = item.partition->bounds().start;
  if (told <= own) return;
  item.source_start.on_told(told, home().now());
  // A promoted topic would keep the deleted records for good.
  const bool is_last_chance = item.mirror().state == meta::MirrorState::kPromoting;
  const base::Offset start = is_last_chance ? told : std::min(told, item.source_start.confirmed());
  if (start <= own) return;
  item.partition->mirror.take_from_source({.leader_epoch = item.leader_epoch, .log_start = start});
}

// Returns true, and tries again later, unless the source is known to start here or later.
bool MirrorSet::awaits_start(Items::iterator at, base::Offset start) {
  SourceStart& known = at->second.source_start;
  known.on_told(start, home().now());
  if (known.confirmed() >= start) return false;
  retry(at, proto::MirrorPartitionStatus::UNAVAILABLE,
        "The source's followers have not confirmed its log start offset.");
  return true;
}

// A follower refuses ListOffsets, but its answer to a consumer's Fetch has its log start offset.
io::Task<void> MirrorSet::confirm_starts() {
  std::map<FollowKey, StartQuestion> questions;
  std::map<std::int32_t, client::FetchCall> calls;
  for (const auto& [key, item] : items_) {
    const auto start = item.source_start.unconfirmed(home().now());
    if (!start) continue;
    // A replica that is down causes no delay while a majority is in sync.
    const bool has_majority = 2 * item.source_isr.size() > item.source_replicas.size();
    StartQuestion& question = questions[key];
    question = {item.topic->name, item.mirror().source_topic_id, item.source.leader_epoch, *start,
                has_majority ? item.source_isr : item.source_replicas};
    std::erase(question.followers, item.source.leader);
    // A follower tells its start only for an offset that it has.
    const base::Offset from =
        std::max(item.lag.source_end().value_or(*start), item.partition->bounds().end);
    for (const std::int32_t follower : question.followers) {
      calls[follower].add(question.topic, question.id,
                          {.partition = key.partition,
                           .current_leader_epoch = question.leader_epoch,
                           .fetch_offset = from.value()});
    }
  }
  if (questions.empty()) co_return;
  is_confirming_starts_ = true;
  client::Client& source = parts_.clients->source();
  std::map<std::int32_t, client::Try<client::Reply<wire::FetchResponse>>> replies;
  std::vector<io::Task<void>> tasks;
  tasks.reserve(calls.size());
  for (auto& [follower, call] : calls) {
    tasks.push_back(
        admin::store(source.try_call<wire::FetchResponse>(
                         client::Target::broker_id(follower), std::move(call.request),
                         home().now() + kSourceSilentAfter, call.versions, client::Lane::kWatch),
                     &replies[follower]));
  }
  co_await admin::run_all(std::move(tasks));
  std::map<std::int32_t, client::PartitionAnswers<client::FetchAnswer>> answers;
  for (const auto& [follower, reply] : replies) {
    if (reply) answers[follower] = client::answers_in(reply->body);
  }
  for (auto& [key, question] : questions) {
    for (const std::int32_t follower : question.followers) {
      const auto* answer = answers[follower].find(question.topic, question.id, key.partition);
      question.start =
          std::min(question.start, base::Offset(answer ? answer->log_start_offset : -1));
    }
    const auto at = items_.find(key);
    if (at != items_.end() && at->second.source.leader_epoch == question.leader_epoch)
      at->second.source_start.confirm(question.start);
  }
  step_soon();
  co_await io::pause_for(home(), kStartConfirmationPause);
  is_confirming_starts_ = false;
}

}  // namespace broker
