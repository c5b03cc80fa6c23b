// MirrorSet: what it asks the source besides fetching, which is its metadata and its offsets.
#include <algorithm>
#include <tuple>
#include <utility>

#include "broker/link/core/followed_topics.h"
#include "broker/link/fetch/mirror_set.h"
#include "broker/membership/loss_reports.h"
#include "broker/replication/replica_read.h"
#include "common/base/mutant.h"
#include "common/wire/msg/metadata_request.h"

namespace broker {
namespace {

using ProblemOf = proto::MirrorPartitionStatus;

// Each member costs a request in a promotion.
constexpr std::size_t kSourceIsrMax = 32;
// The client does not pause after a failure of TLS or of authentication.
constexpr std::chrono::milliseconds kConfirmationRetry{500};

template <class AllAsked>
std::vector<OffsetQuestion> questions_in(const AllAsked& asked, std::int64_t what) {
  std::vector<OffsetQuestion> questions;
  for (const auto& each : asked) {
    questions.push_back(each.question);
    questions.back().what = what;
  }
  return questions;
}

}  // namespace

io::Task<void> MirrorSet::read_metadata() {
  is_reading_metadata_ = true;
  const base::Instant asked_at = home().now();
  std::set<std::string> names;
  for (const auto& [key, item] : items_) names.insert(item.topic->name);
  auto response = co_await parts_.clients->source().metadata(
      std::vector<std::string>(names.begin(), names.end()));
  if (response) co_await complete_metadata(&*response);
  is_reading_metadata_ = false;
  metadata_read_at_ = home().now();
  std::optional<std::string> error;
  if (response) {
    error = why_wrong_source(link_, response->cluster_id.value_or(""), node_.cluster_id);
  } else {
    error = "The source cannot be reached: " + response.error().what;
  }
  error_ = meta::reportable_text(error.value_or(""));
  if (!error) take_metadata(*response, asked_at);
  const bool is_refused =
      !response && (response.error().kind == client::Error::Kind::kAuthentication);
  for (auto at = items_.begin(); error && at != items_.end(); ++at) {
    // A partition that is being fetched needs no metadata, unless the cluster is another one.
    if (at->second.phase != Phase::kWaiting && !response) continue;
    retry(at, is_refused ? ProblemOf::DENIED : ProblemOf::UNAVAILABLE, *error);
    set_problem(at->second, is_refused ? ProblemOf::DENIED : ProblemOf::UNAVAILABLE, *error);
  }
  step_soon();
}

// A broker that is cut off from its controllers does not learn of new topics and partitions, which
// would look deleted. The other brokers are therefore asked for those in turn.
io::Task<void> MirrorSet::complete_metadata(wire::MetadataResponse* response) {
  std::map<std::string, std::size_t> counts;
  for (const auto& [key, item] : items_) counts[item.topic->name] = item.topic->partitions.size();
  std::map<std::string, wire::MetadataResponse::MetadataResponseTopic*> lacking;
  wire::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  request.topics.emplace();
  for (auto& each : response->topics) {
    const std::string name = each.name.value_or("");
    if (is_denied(each.error_code) || each.partitions.size() >= counts[name]) continue;
    lacking[name] = &each;
    request.topics->push_back({.name = name});
  }
  if (lacking.empty() || response->brokers.empty()) co_return;
  const std::int32_t other =
      response->brokers[++completion_count_ % response->brokers.size()].node_id;
  const auto second = co_await parts_.clients->source().try_call<wire::MetadataResponse>(
      client::Target::broker_id(other), std::move(request), home().now() + kMirrorPauseMax);
  if (!second || second->body.cluster_id != response->cluster_id) co_return;
  for (const auto& each : second->body.topics) {
    const auto first = lacking.find(each.name.value_or(""));
    if (first != lacking.end() && each.partitions.size() > first->second->partitions.size())
      *first->second = each;
  }
}

// A leader that is cut off from its controllers does not learn that it was replaced, and reports an
// old end. Its successor is one of its in-sync followers, and knows. The leader is asked too,
// so that a partition with one replica also learns of partitions that the topic has just got.
std::vector<std::int32_t> MirrorSet::unconfirmed_replicas(const Item& item) const {
  std::vector<std::int32_t> replicas;
  if (!item.is_in(meta::MirrorState::kPromoting) || !item.idle_since) return replicas;
  for (const std::int32_t id : item.source_isr) {
    const auto found = confirmed_at_.find(id);
    const bool has_confirmed = found != confirmed_at_.end() && found->second >= *item.idle_since;
    if (!has_confirmed) replicas.push_back(id);
  }
  return replicas;
}

io::Task<void> MirrorSet::confirm_leaders(std::int32_t replica) {
  asked_replicas_.insert(replica);
  const base::Instant asked_at = home().now();
  std::set<std::string> names;
  for (const auto& [key, item] : items_) names.insert(item.topic->name);
  wire::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  request.topics.emplace();
  for (const std::string& name : names) request.topics->push_back({.name = name});
  const auto response = co_await parts_.clients->source().call<wire::MetadataResponse>(
      client::Target::broker_id(replica), std::move(request));
  const bool is_usable =
      response && !why_wrong_source(link_, response->cluster_id.value_or(""), node_.cluster_id);
  if (!is_usable) {
    std::ignore = co_await parts_.clients->source().pause(kConfirmationRetry);
  }
  asked_replicas_.erase(replica);
  if (!is_usable) co_return;
  confirmed_at_[replica] = asked_at;
  take_metadata(*response, asked_at);
  step_soon();
}

void MirrorSet::take_metadata(const wire::MetadataResponse& response, base::Instant asked_at) {
  std::map<std::int32_t, io::Address> brokers;
  for (const auto& each : response.brokers) {
    brokers[each.node_id] = {.host = each.host, .port = static_cast<std::uint16_t>(each.port)};
  }
  // The partitions are in no particular order there.
  std::map<std::string, wire::MetadataResponse::MetadataResponseTopic> topics;
  for (const auto& each : response.topics) {
    auto& topic = topics[each.name.value_or("")] = each;
    std::ranges::sort(topic.partitions, {}, [](const auto& one) { return one.partition_index; });
  }
  for (auto at = items_.begin(); at != items_.end(); ++at) {
    const Item& item = at->second;
    if (item.phase == Phase::kRanging || item.phase == Phase::kCutting) continue;
    if (item.phase == Phase::kWaiting && item.retry_at > asked_at) continue;
    const auto found = topics.find(item.topic->name);
    take_topic(at, found == topics.end() ? nullptr : &found->second, brokers);
  }
}

void MirrorSet::take_topic(Items::iterator at,
                           const wire::MetadataResponse::MetadataResponseTopic* topic,
                           const std::map<std::int32_t, io::Address>& brokers) {
  Item& item = at->second;
  if (topic == nullptr) {
    // It was added while the request was under way.
    if (item.phase == Phase::kWaiting) retry(at, ProblemOf::UNAVAILABLE, "The source is silent.");
    return;
  }
  if (topic->error_code != wire::ErrorCode::kNone) return on_refusal(at, topic->error_code, "");
  if (!is_same_topic(item.mirror(), topic->topic_id)) {
    return halt(
        at, ProblemOf::RECREATED,
        "The source has deleted the topic and created it again. Run `moldau link failover` "
        "to keep the old records, or delete the mirror to lose them and copy the new topic.");
  }
  const auto index = static_cast<std::size_t>(at->first.partition);
  if (index >= topic->partitions.size() ||
      topic->partitions[index].partition_index != at->first.partition) {
    return on_refusal(at, wire::ErrorCode::kUnknownTopicOrPartition, "");
  }
  item.source_partition_count = std::max(item.source_partition_count, topic->partitions.size());
  const auto& partition = topic->partitions[index];
  if (item.phase == Phase::kWaiting || partition.leader_epoch >= item.source.leader_epoch) {
    item.source_isr = partition.isr_nodes;
    if (item.source_isr.size() > kSourceIsrMax) item.source_isr.resize(kSourceIsrMax);
    item.source_replicas = partition.replica_nodes;
    if (item.source_replicas.size() > kSourceIsrMax) item.source_replicas.resize(kSourceIsrMax);
  }
  if (item.phase != Phase::kWaiting && partition.leader_epoch <= item.source.leader_epoch) return;
  const auto address = brokers.find(partition.leader_id);
  if (address == brokers.end()) {
    return retry(at, ProblemOf::UNAVAILABLE, "The source's partition has no leader.");
  }
  if (item.source.leader_epoch != partition.leader_epoch) {
    item.checked_tail = nullptr;  // Each replica of the source compacts at its own pace.
    item.lag.distrust_source(home().now());
    item.source_start = {};
  }
  item.source = {.leader = partition.leader_id, .leader_epoch = partition.leader_epoch};
  if (!is_source_behind(at)) start_fetching(at, address->second);
}

void MirrorSet::start_fetching(Items::iterator at, const io::Address& address) {
  Item& item = at->second;
  item.idle_since.reset();  // An end that another leader has reported finishes no promotion.
  // The first observation of the source's end does not wait for the next second.
  if (!item.lag.observed_at()) ends_due_at_ = {};
  if (link_.paused && !item.is_in(meta::MirrorState::kResyncing)) {
    item.compared_end.reset();
    enter(at, Phase::kPaused);
    return;
  }
  // Nothing is discarded before the bucket has answered, and nothing appended before it has the
  // cut.
  if (item.is_in(meta::MirrorState::kResyncing) && item.partition->tiers.state().awaits_cut)
    return retry(at, item.problem, item.message);
  const Partition::Bounds bounds = item.partition->bounds();
  // A lost segment is copied again with all that follows it.
  if (const auto gap = next_gap_of(*item.partition);
      gap && item.is_in(meta::MirrorState::kResyncing)) {
    if (item.partition->config()->compacts || gap->from == bounds.local_start)
      return drop(at, bounds.start, StartsOver{bounds.start});
    return drop(at, gap->from, BatchDiffers{gap->from});
  }
  // An empty log has no last epoch by which the source could find that it diverges.
  if (item.is_in(meta::MirrorState::kResyncing) && item.ranged_attempt != item.mirror().attempt &&
      bounds.start == bounds.end && bounds.start.value() > 0) {
    enter(at, Phase::kRanging);
    item.needs_range = true;
    return;
  }
  // An empty log may begin with a batch that the source has partly deleted.
  if (bounds.start == bounds.end)
    item.source_start.confirm(item.partition->mirror.state().fetch_offset);
  start_feed(at, address);
}

void MirrorSet::start_feed(Items::iterator at, const io::Address& address) {
  Item& item = at->second;
  enter(at, Phase::kFetching);
  auto take =
      scope_.guard(std::bind_front(&MirrorSet::on_feed_stopped, this, at->first, item.turn));
  const auto stopped = [&home = home(), take](FeedStop stop) {
    home.post(std::bind_front(take, std::move(stop)));
  };
  const base::BrokerId leader(item.source.leader);
  item.feed = std::make_shared<MirrorFeed>(MirrorFeed::Options{
      .partition = item.partition,
      .leader_epoch = item.leader_epoch,
      .source_leader = leader,
      .source_leader_epoch = base::LeaderEpoch(item.source.leader_epoch),
      .is_throttled = link_.bytes_per_second > 0,
      .needs_last_batch =
          item.partition->config()->compacts &&
          (item.is_in(meta::MirrorState::kResyncing) ||
           (item.checked_tail == nullptr && !MUTANT("link-trusts-compacted-epochs"))),
      .comparison = comparison_for(at),
      .start_max = item.source_start.confirmed(),
      .checked_tail = item.checked_tail,
      .gap = std::exchange(item.gap, std::nullopt),
      .mirrored_bytes = parts_.mirrored_bytes,
      .record_loss =
          std::bind_front(record_source_loss, std::ref(*node_.loss_reports), item.partition),
      .stopped = stopped});
  item.feed->refuse_compacted(may_have_missed_tombstones(item));
  loops_.assign(leader, address,
                {.key = at->first,
                 .follower = item.feed,
                 .source_topic = {item.topic->name, item.mirror().source_topic_id}});
}

MirrorSet::Asked MirrorSet::question_for(Items::iterator at) {
  return {.key = at->first,
          .turn = at->second.turn,
          .question = {.partition = {at->second.topic->name, at->first.partition},
                       .leader = at->second.source}};
}

// Each leader of the source is asked by itself, so that one that hangs delays no other.
void MirrorSet::ask_for_offsets(bool all) {
  std::map<std::int32_t, std::vector<Asked>> ends;
  std::map<std::int32_t, std::vector<Asked>> ranges;
  std::set<std::int32_t> replicas;
  for (auto at = items_.begin(); at != items_.end(); ++at) {
    Item& item = at->second;
    if (item.phase == Phase::kRanging && std::exchange(item.needs_range, false)) {
      ranges[item.source.leader].push_back(question_for(at));
    }
    // The end of a topic that was created again says nothing about this one.
    if (item.source.leader < 0 || item.problem == ProblemOf::RECREATED) continue;
    for (const std::int32_t id : unconfirmed_replicas(item)) {
      if (!asked_replicas_.contains(id)) replicas.insert(id);
    }
    const bool is_promoting =
        item.is_in(meta::MirrorState::kPromoting) && item.lag.observed_at() < item.idle_since;
    if ((all || is_promoting) && !asked_leaders_.contains(item.source.leader)) {
      ends[item.source.leader].push_back(question_for(at));
    }
  }
  for (const std::int32_t id : replicas) scope_.spawn(confirm_leaders(id));
  for (auto& [leader, asked] : ranges) scope_.spawn(read_ranges(std::move(asked)));
  for (auto& [leader, asked] : ends) {
    scope_.spawn(read_ends(leader, std::move(asked)));
  }
}

io::Task<void> MirrorSet::read_ends(std::int32_t leader, std::vector<Asked> asked) {
  asked_leaders_.insert(leader);
  const base::Instant asked_at = home().now();
  const OffsetAnswers answers =
      co_await read_offsets(parts_.clients->source(), questions_in(asked, client::kLatest));
  asked_leaders_.erase(leader);
  for (const Asked& each : asked) {
    const auto at = items_.find(each.key);
    if (at != items_.end()) {
      take_end(at, each.turn, answers.at(each.question.partition), asked_at);
    }
  }
  step_soon();
}

void MirrorSet::take_end(Items::iterator at, std::uint64_t turn,
                         const client::Try<std::int64_t>& end, base::Instant asked_at) {
  Item& item = at->second;
  if (end && *end >= 0) {
    item.lag.observe(base::Offset(*end), asked_at);
    parts_.forwarder->on_source_end(*item.partition, base::Offset(*end), asked_at);
    if (item.phase != Phase::kPaused) return;
    item.backoff.reset();
    // Only fetching can show that another problem has ended.
    if (item.problem == ProblemOf::UNAVAILABLE || item.problem == ProblemOf::DELETED) {
      set_problem(item, ProblemOf::NONE, "");
    }
    return;
  }
  // A new leader knows its high watermark only once its replicas have fetched.
  const bool is_early = !end && (end.error().code == wire::ErrorCode::kOffsetNotAvailable);
  const bool is_active = item.phase == Phase::kFetching || item.phase == Phase::kPaused;
  if (end || is_early || !is_active || item.turn != turn) return;
  on_refusal(at, end.error().code, end.error().what);
}

io::Task<void> MirrorSet::read_ranges(std::vector<Asked> asked) {
  client::Client& source = parts_.clients->source();
  const OffsetAnswers starts =
      co_await read_offsets(source, questions_in(asked, client::kEarliest));
  const OffsetAnswers ends = co_await read_offsets(source, questions_in(asked, client::kLatest));
  for (const Asked& each : asked) {
    const auto at = find(each.key, each.turn);
    if (at == items_.end()) continue;
    const auto& start = starts.at(each.question.partition);
    const auto& end = ends.at(each.question.partition);
    if (!start || !end) {
      const client::Error& error = start ? end.error() : start.error();
      on_refusal(at, error.code, error.what);
    } else if (*start < 0 || *end < *start || *end > INT64_MAX / 2) {
      retry(at, ProblemOf::UNAVAILABLE, "The source reports impossible offsets.");
    } else {
      on_range(at, {base::Offset(*start), base::Offset(*end)});
    }
  }
  step_soon();
}

}  // namespace broker
