// The phase of a verification that compares batches. It works in rounds, each of which fetches a
// bounded share of many partitions from both sides at once, and compares them away from the
// reactor.
#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "broker/link/check/verification.h"
#include "broker/link/core/limits.h"
#include "broker/link/core/verified_range.h"
#include "common/admin/requests.h"
#include "common/wire/msg/fetch_request.h"
#include "common/wire/msg/fetch_response.h"

namespace broker {
namespace {

using client::Try;
using std::chrono::milliseconds;

constexpr const char* kUndecidedRecords =
    "The two sides are compacted so differently that some records could not be checked. Repeat the "
    "verification once both have been compacted, or check less with --topics or --last.";

// One side's answer for a partition.
struct VerifyAnswer {
  FetchedBatches batches;
  std::optional<client::Error> error;
  bool was_first = false;  // A broker sends the first batch of a response whatever its size.
};

// A partition in progress, with what this call knows about it.
struct VerifySlot {
  VerifiedPartition state;
  std::string topic;
  std::optional<PairedPartition> leaders;  // Without them, they must be looked up.
  std::optional<client::Error> error;      // It is from the present round.
  bool is_gone = false;                    // The phase that compares topics names that.
  bool has_advanced = false;

  std::string name() const { return topic + "-" + std::to_string(state.index); }
};

// The thread that compares owns this, because the call may be cancelled meanwhile.
struct VerifyRound {
  struct Item {
    std::size_t slot = 0;
    std::int32_t bytes = 0;
    LogComparison log;
    VerifyAnswer source;
    VerifyAnswer mirror;
    ComparisonStep step;
  };
  std::vector<Item> items;
  std::vector<base::Bytes> responses;
  std::size_t unexplained_room = 0;
  bool was_throttled = false;

  void compare() {
    ComparisonBudget budget{.decompressed_bytes = kVerifyDecompressedBytesMax,
                            .unexplained_count = unexplained_room};
    for (Item& item : items) {
      if (item.source.error || item.mirror.error) continue;
      item.step = compare_logs(item.log, item.source.batches, item.mirror.batches, budget);
    }
  }
};

bool is_verified_topic(const Verification& verification, const meta::Topic* topic) {
  return is_topic_of(verification.call.link, topic) && verification.selects(topic->name);
}

bool has_compaction(std::string_view policy) { return policy.contains("compact"); }

class BatchVerifier {
 public:
  explicit BatchVerifier(Verification& verification)
      : all_(verification), call_(verification.call) {}

  io::Task<Try<void>> run() {
    take_from_cursor();
    do {
      const base::Instant started = call_.source().now();
      admit_partitions();
      if (slots_.empty()) {
        all_.cursor.begin_next_phase();
        co_return Try<void>();
      }
      if (auto found = co_await locate(); !found) co_return found;
      co_await fetch_and_compare();
      if (std::ranges::none_of(slots_, &VerifySlot::has_advanced))
        std::ignore = co_await call_.source().pause(kVerifyRetryPause);
      if (call_.is_cancelled()) co_return std::unexpected(client::cancelled());
      end_round(std::chrono::ceil<milliseconds>(call_.source().now() - started));
    } while (call_.source().now() < all_.slice_end);
    for (VerifySlot& slot : slots_) all_.cursor.partitions.push_back(std::move(slot.state));
    co_return Try<void>();
  }

 private:
  // The cursor may name anything, but only the link's own partitions are read.
  void take_from_cursor() {
    const auto image = call_.node.image();
    for (VerifiedPartition& each : std::exchange(all_.cursor.partitions, {})) {
      const meta::Topic* topic = image->topic(each.topic_id);
      if (is_verified_topic(all_, topic)) add_slot(topic->name, std::move(each));
    }
  }

  void add_slot(const std::string& topic, VerifiedPartition state) {
    const auto is_same = [&](const VerifySlot& slot) {
      return slot.state.index == state.index && slot.topic == topic;
    };
    if (std::ranges::none_of(slots_, is_same))
      slots_.push_back({.state = std::move(state), .topic = topic});
  }

  // Partitions are admitted many at once, because their offsets take several round trips to read.
  void admit_partitions() {
    if (slots_.size() > kVerifyPartitionsAtOnce / 2) return;
    VerifyCursor& cursor = all_.cursor;
    const auto image = call_.node.image();
    for (const auto& [name, topic] : image->topics()) {
      if (name < cursor.name || !is_verified_topic(all_, topic.get())) continue;
      if (name != cursor.name) cursor.partition = 0;
      cursor.name = name;
      for (; std::cmp_less(cursor.partition, topic->partitions.size()); ++cursor.partition) {
        if (slots_.size() == kVerifyPartitionsAtOnce) return;
        add_slot(name, {.topic_id = topic->id, .index = cursor.partition});
      }
    }
  }

  // Finds the leaders and the offsets of the partitions that are new to this call, or have failed.
  io::Task<Try<void>> locate() {
    std::set<std::string> topics;
    for (const VerifySlot& slot : slots_) {
      if (!slot.leaders) topics.insert(slot.topic);
    }
    if (topics.empty()) co_return Try<void>();
    const std::vector<std::string> names(topics.begin(), topics.end());
    const auto listing = co_await all_.read_source_topics(names);
    if (!listing) co_return std::unexpected(listing.error());
    const auto image = call_.node.image();
    std::vector<VerifySlot*> located;
    std::vector<PairedPartition> paired;
    for (VerifySlot& slot : slots_) {
      if (slot.leaders) continue;
      find_leaders(slot, image->topic(slot.state.topic_id), listing->find(slot.topic));
      if (!slot.leaders) continue;
      located.push_back(&slot);
      paired.push_back(*slot.leaders);
    }
    const auto bounds = co_await read_bounds(call_, std::move(paired));
    if (std::ranges::any_of(located, [](const VerifySlot* slot) { return !slot->state.has_range; }))
      co_await learn_policies(names);
    for (std::size_t i = 0; i < located.size(); ++i) take_bounds(*located[i], bounds[i]);
    co_return Try<void>();
  }

  void find_leaders(VerifySlot& slot, const meta::Topic* topic, const ListedTopic* source) const {
    const auto code = source == nullptr ? wire::ErrorCode::kUnknownTopicOrPartition : source->error;
    if (is_topic_of(call_.link, topic) && code == wire::ErrorCode::kNone &&
        is_same_topic(*topic->mirror, source->id)) {
      slot.leaders = pair_partition(*topic, *source, slot.state.index);
    }
    slot.is_gone = !slot.leaders && code != wire::ErrorCode::kLeaderNotAvailable;
    if (!slot.leaders) slot.error = client::refusal("at the source, topic " + slot.topic, code);
  }

  // A topic counts as compacted if either side says so, because the config follows with a delay.
  io::Task<void> learn_policies(std::vector<std::string> names) {
    const auto configs = co_await read_topic_configs(call_.source(), names);
    const auto image = call_.node.image();
    const std::string policy = topic_defaults(call_.node.config, *image)["cleanup.policy"];
    for (std::size_t i = 0; i < names.size(); ++i) {
      const meta::Topic* topic = image->topic(names[i]);
      if (topic == nullptr) continue;
      const auto here = topic->configs.find("cleanup.policy");
      if (has_compaction(here == topic->configs.end() ? policy : here->second))
        compacted_.insert(names[i]);
      if (!configs[i]) continue;
      const auto there = configs[i]->find("cleanup.policy");
      if (there != configs[i]->end() && has_compaction(there->second.value))
        compacted_.insert(names[i]);
    }
  }

  void take_bounds(VerifySlot& slot, const Try<PartitionBounds>& bounds) const {
    if (!bounds) {
      slot.error = bounds.error();
      return;
    }
    const LogComparison& log = slot.state.log;
    const std::int64_t before = log.next;
    const RangeOptions options{all_.last_records, compacted_.contains(slot.topic),
                               call_.link.paused};
    const auto change = update_range(slot.state, *bounds, options, all_.cursor.recheck.waited_ms);
    all_.uncompared_offset_count += change.uncompared_count;
    if (!change.difference.empty())
      all_.differences.push_back({"offsets", slot.name(), change.difference});
    slot.has_advanced = log.is_done() || log.next > before;
  }

  // Takes partitions from the front until the round has its bytes.
  std::shared_ptr<VerifyRound> plan_round() {
    const auto is_ready = [](const VerifySlot& slot) {
      return slot.leaders && !slot.error && slot.state.has_range && !slot.state.log.is_done();
    };
    const auto ready = std::max<std::int32_t>(
        1, static_cast<std::int32_t>(std::ranges::count_if(slots_, is_ready)));
    const std::int32_t share = std::max(kVerifyPartitionBytesMin, kVerifyRoundBytes / ready);
    auto round = std::make_shared<VerifyRound>();
    round->unexplained_room = kVerifyUnexplainedMax;
    std::int32_t left = kVerifyRoundBytes;
    std::set<std::int32_t> sources;
    std::set<std::int32_t> mirrors;
    const auto has_room = [](const std::set<std::int32_t>& brokers, std::int32_t leader) {
      return brokers.size() < kVerifyRoundBrokersMax || brokers.contains(leader);
    };
    for (std::size_t i = 0; i < slots_.size(); ++i) {
      VerifySlot& slot = slots_[i];
      round->unexplained_room -=
          std::min(round->unexplained_room, slot.state.log.unexplained.size());
      const std::int32_t bytes = std::max(share, slot.state.wanted_bytes);
      if (!is_ready(slot) || bytes > left || !has_room(sources, slot.leaders->at_source.leader) ||
          !has_room(mirrors, slot.leaders->here.leader)) {
        continue;
      }
      left -= bytes;
      sources.insert(slot.leaders->at_source.leader);
      mirrors.insert(slot.leaders->here.leader);
      round->items.push_back({.slot = i, .bytes = bytes, .log = std::move(slot.state.log)});
    }
    return round;
  }

  io::Task<void> fetch_and_compare() {
    const std::shared_ptr<VerifyRound> round = plan_round();
    if (round->items.empty()) co_return;
    std::map<std::pair<bool, std::int32_t>, std::vector<VerifyRound::Item*>> by_leader;
    for (VerifyRound::Item& item : round->items) {
      const PairedPartition& leaders = *slots_[item.slot].leaders;
      if (item.log.needs(true)) by_leader[{true, leaders.at_source.leader}].push_back(&item);
      if (item.log.needs(false)) by_leader[{false, leaders.here.leader}].push_back(&item);
    }
    std::vector<io::Task<void>> fetches;
    fetches.reserve(by_leader.size());
    for (auto& [leader, items] : by_leader)
      fetches.push_back(fetch(*round, leader.first, leader.second, std::move(items)));
    co_await admin::run_all(std::move(fetches));
    for (VerifyRound::Item& item : round->items) judge_answers(item, *round);
    if (!co_await compute_aside(call_, [round] { round->compare(); })) co_return;
    for (VerifyRound::Item& item : round->items) {
      VerifySlot& slot = slots_[item.slot];
      slot.state.log = std::move(item.log);
      all_.batch_count += item.step.batch_count;
      all_.byte_count += item.step.byte_count;
      all_.offset_count += item.step.offset_count;
      all_.undecided_count += item.step.undecided_count;
      if (item.step.has_reached_limit) item.step.differences.emplace_back(kUndecidedRecords);
      for (std::string& message : item.step.differences)
        all_.differences.push_back({"batch", slot.name(), std::move(message)});
    }
  }

  io::Task<void> fetch(VerifyRound& round, bool is_source, std::int32_t leader,
                       std::vector<VerifyRound::Item*> items) {
    wire::FetchRequest request{.max_wait_ms = 100, .min_bytes = 1, .max_bytes = kVerifyRoundBytes};
    std::map<client::TopicPartition, VerifyAnswer*> answers;
    for (VerifyRound::Item* item : items) {
      const client::TopicPartition& name = slots_[item->slot].leaders->name;
      auto topic =
          std::ranges::find(request.topics, name.first, &wire::FetchRequest::FetchTopic::topic);
      if (topic == request.topics.end())
        topic = request.topics.insert(topic, {.topic = name.first});
      topic->partitions.push_back({.partition = name.second,
                                   .fetch_offset = item->log.next,
                                   .partition_max_bytes = item->bytes});
      VerifyAnswer& answer = is_source ? item->source : item->mirror;
      answer = {
          .error = admin::missing_from_response(client::partition_name(name.first, name.second)),
          .was_first = item == items.front()};
      answers[name] = &answer;
    }
    client::Client& side = is_source ? call_.source() : call_.local();
    // Later versions name topics only by their IDs, which a source may not have.
    auto reply = co_await side.try_call<wire::FetchResponse>(client::Target::broker_id(leader),
                                                             std::move(request), side.deadline(),
                                                             {.max = 12}, client::Lane::kFetch);
    if (!reply) {
      for (const auto& [name, answer] : answers) answer->error = reply.error();
      co_return;
    }
    round.was_throttled = round.was_throttled || reply->body.throttle_time_ms > 0;
    for (const auto& topic : reply->body.responses) {
      for (const auto& partition : topic.partitions) {
        const auto asked = answers.find({topic.topic, partition.partition_index});
        if (asked == answers.end()) continue;
        asked->second->batches = {partition.records.bytes, partition.high_watermark};
        asked->second->error.reset();
        if (partition.error_code == wire::ErrorCode::kNone) continue;
        asked->second->error = client::refusal(
            client::partition_name(topic.topic, partition.partition_index), partition.error_code);
      }
    }
    round.responses.push_back(std::move(reply->bytes));
  }

  void judge_answers(VerifyRound::Item& item, const VerifyRound& round) {
    VerifySlot& slot = slots_[item.slot];
    bool is_usable = true;
    for (const bool is_source : {true, false}) {
      if (!item.log.needs(is_source)) continue;
      VerifyAnswer& answer = is_source ? item.source : item.mirror;
      if (!answer.error && item.log.can_use(answer.batches)) continue;
      // A broker with tiered storage answers without batches while it downloads them. So only an
      // answer that stays empty shows that a log has none below its high watermark.
      const bool is_empty = !answer.error && answer.was_first && !round.was_throttled;
      answer.batches.is_unlimited = is_empty && answer.batches.high_watermark > item.log.next &&
                                    slot.state.failing_ms >= kVerifyGracePeriod.count() / 2;
      if (answer.batches.is_unlimited) continue;
      is_usable = false;
      if (is_empty)
        answer.error = {.what = "no batch arrives at offset " + std::to_string(item.log.next)};
      // A throttled response leaves its partitions out.
      if (round.was_throttled && (!answer.error || answer.error->code == wire::ErrorCode::kNone))
        continue;
      slot.state.wanted_bytes = std::min(kVerifyRoundBytes, 4 * item.bytes);
      if (!answer.error) continue;
      slot.state.wanted_bytes = 0;
      slot.error = answer.error;
      slot.error->what = (is_source ? "at the source, " : "in this cluster, ") + slot.error->what;
    }
    slot.has_advanced = slot.has_advanced || is_usable || (!slot.error && !round.was_throttled);
    if (is_usable) slot.state.failing_ms = 0;
  }

  void end_round(milliseconds elapsed) {
    std::erase_if(slots_, [&](VerifySlot& slot) {
      const bool has_advanced = std::exchange(slot.has_advanced, false);
      const auto error = std::exchange(slot.error, std::nullopt);
      if (!error && slot.state.has_range) {
        all_.partition_count += slot.state.log.is_done() ? 1 : 0;
        return slot.state.log.is_done();
      }
      slot.leaders.reset();
      slot.state.failing_ms = has_advanced ? 0 : slot.state.failing_ms + elapsed.count();
      if (!error) return false;  // The mirror is given time to catch up.
      if (slot.is_gone) return slot.state.failing_ms >= kVerifyShortGracePeriod.count();
      if (!is_denied(*error) && slot.state.failing_ms < kVerifyGracePeriod.count()) return false;
      if (const LogComparison& log = slot.state.log; log.stage == LogComparison::Stage::kComparing)
        all_.uncompared_offset_count += slot.state.has_range ? log.end - log.next : 0;
      all_.differences.push_back(
          unreadable_item("batch", slot.name(), cause_of(*error), true).difference);
      return true;
    });
  }

  Verification& all_;
  const CheckCall& call_;
  std::vector<VerifySlot> slots_;
  std::set<std::string> compacted_;
};

}  // namespace

io::Task<Try<void>> verify_batches(Verification& verification) {
  BatchVerifier verifier(verification);
  co_return co_await verifier.run();
}

std::int32_t count_partitions_left(const Verification& verification) {
  const VerifyCursor& cursor = verification.cursor;
  if (cursor.phase != VerifyCursor::Phase::kBatches) return 0;
  auto count = std::ssize(cursor.partitions);
  const auto image = verification.call.node.image();
  for (const auto& [name, topic] : image->topics()) {
    if (name < cursor.name || !is_verified_topic(verification, topic.get())) continue;
    const std::ptrdiff_t taken = name == cursor.name ? cursor.partition : 0;
    count +=
        std::max<std::ptrdiff_t>(0, static_cast<std::ptrdiff_t>(topic->partitions.size()) - taken);
  }
  return static_cast<std::int32_t>(count);
}

}  // namespace broker
