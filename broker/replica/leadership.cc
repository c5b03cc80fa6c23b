#include "broker/replica/leadership.h"

#include <algorithm>
#include <utility>

#include "common/base/check.h"
#include "common/base/min_in_sync.h"
#include "common/base/mutant.h"

namespace broker {
namespace {

// The reason (a broker fenced, a controller that changes) takes about as long to get here.
constexpr base::Duration kPauseAfterRefusal = std::chrono::milliseconds(500);
// As long as a client waits for an answer, by Kafka's request.timeout.ms.
constexpr base::Duration kNew = std::chrono::seconds(30);

bool contains(const std::vector<base::BrokerId>& brokers, base::BrokerId id) {
  return std::ranges::find(brokers, id) != brokers.end();
}

bool contains(const std::vector<IsrMember>& members, base::BrokerId id) {
  return std::ranges::find(members, id, &IsrMember::id) != members.end();
}

}  // namespace

Leadership::Leadership(const Options& options, ReplicaSet set,
                       std::shared_ptr<const LiveBrokers> live, base::Offset log_end,
                       base::Offset high_watermark, base::Instant now)
    : options_(options),
      live_(std::move(live)),
      epoch_start_(log_end),
      high_watermark_(std::min(high_watermark, log_end)),
      end_(log_end),
      began_(now),
      now_(now) {
  CHECK(live_ != nullptr);
  adopt(set);
  // Who is in sync gets its time to show up before it can be called slow.
  for (auto& [id, follower] : followers_) {
    if (contains(set_.isr, id)) follower.caught_up_at = now;
  }
}

void Leadership::adopt(const ReplicaSet& set) {
  set_ = set;
  doubtful_.clear();
  successor_.reset();  // It may not be eligible any more, and is judged again at its next fetch.
  std::erase_if(followers_, [&](const auto& each) { return !contains(set_.replicas, each.first); });
  for (const base::BrokerId id : set_.replicas) {
    if (id != options_.self) followers_.try_emplace(id);
  }
}

bool Leadership::is_new(base::Instant now) const {
  const bool had_other_leader =
      set_.leader_epoch > base::LeaderEpoch(0) && set_.replicas.size() > 1;
  return (had_other_leader || options_.is_promoted) && now - began_ < kNew;
}

bool Leadership::has_enough_in_sync() const {
  if (MUTANT("replica-needs-nobody-in-sync")) return true;
  return set_.isr.size() >=
         base::min_in_sync(options_.min_in_sync, set_.replicas.size(), set_.adding);
}

// ---- the handover

LogTrust Leadership::trust() const {
  const auto& [trust, wait] = options_.handover;
  return trust == LogTrust::kRecovered && now_ - began_ >= wait ? LogTrust::kUnconfirmed : trust;
}

bool Leadership::is_eligible(base::BrokerId id) const {
  return contains(set_.isr, id) || contains(set_.elr, id);
}

bool Leadership::is_handing_over() const {
  return (successor_ && now_ < successor_until_) ||
         (under_way_ && !contains(under_way_->isr, options_.self));
}

bool Leadership::awaits_eligible() const {
  return trust() == LogTrust::kRecovered && set_.isr.size() + set_.elr.size() > 1 &&
         !MUTANT("leader-waits-for-no-comparison");
}

bool Leadership::awaits_comparison() const { return awaits_eligible() || is_handing_over(); }

// An eligible replica may lead at any time. Another one must have everything that this log has, and
// comes second, because it would not know to wait for the eligible ones.
bool Leadership::on_excess(const Fetch& fetch, Excess excess, base::Instant now) {
  now_ = std::max(now_, now);
  if (excess == Excess::kNone || !followers_.contains(fetch.id)) return false;
  const bool must_wait = awaits_eligible() && !MUTANT("leader-hands-over-to-the-first");
  if (is_handing_over() || (must_wait && !is_eligible(fetch.id))) return true;
  const IsrMember follower{fetch.id, fetch.epoch};
  const bool has_all = excess == Excess::kContinues && fetch.log_start >= required_start_;
  if (trust() == LogTrust::kConfirmed || (successor_ == follower && !must_wait) || fetch.has_gap ||
      (!has_all && !is_eligible(fetch.id)) || MUTANT("leader-hands-nothing-over")) {
    return false;
  }
  successor_ = follower;
  successor_until_ = now_ + kHandoverWait;
  return true;
}

// ---- what happens

void Leadership::on_log(base::Offset end, base::Offset own) {
  CHECK(own <= end);
  end_ = end;
  own_ = own;
  advance();
}

Leadership::Taken Leadership::on_fetch(const Fetch& fetch, base::Instant now) {
  const auto found = followers_.find(fetch.id);
  if (found == followers_.end()) return Taken::kNotReplica;
  Progress& follower = found->second;
  const auto live = live_->find(fetch.id);
  const base::BrokerEpoch known =
      std::max(follower.epoch, live == live_->end() ? base::BrokerEpoch(-1) : live->second);
  if (fetch.epoch.value() >= 0 && fetch.epoch < known && !MUTANT("replica-counts-former-lives")) {
    return Taken::kStale;
  }
  CHECK(fetch.offset <= end_);
  now_ = std::max(now_, now);
  // A restarted follower is behind and may be throttled, so the high watermark must not wait for
  // it.
  if (fetch.epoch > follower.epoch && follower.epoch.value() >= 0 &&
      !contains(set_.isr, fetch.id)) {
    follower.caught_up_at.reset();
    follower.fetched_at.reset();
  }
  // Caught up now, or it was when it fetched last: it has taken everything there was then.
  if (fetch.offset >= end_) {
    follower.caught_up_at = now_;
  } else if (follower.fetched_at && fetch.offset >= follower.end_at_fetch) {
    follower.caught_up_at =
        std::max(follower.caught_up_at.value_or(*follower.fetched_at), *follower.fetched_at);
  }
  if (fetch.epoch.value() >= 0) follower.epoch = fetch.epoch;
  follower.offset = fetch.offset;
  // Under steady writes, the uploads never reach our end at the previous fetch. Such a follower is
  // compared with our end at an earlier one, and has caught up to that time when it gets there.
  const bool keeps_goal = fetch.awaits_uploads && follower.fetched_at &&
                          fetch.offset < follower.end_at_fetch &&
                          now_ - *follower.fetched_at < kUploadDelayMax;
  if (!keeps_goal) {
    follower.fetched_at = now_;
    follower.end_at_fetch = end_;
  }
  follower.log_start = fetch.log_start;
  follower.has_gap = fetch.has_gap && !MUTANT("replica-joins-with-a-gap");
  if (is_eligible(fetch.id) && !is_handing_over() && trust() != LogTrust::kConfirmed) {
    // Until records are appended, a replica that is still away may continue this log.
    const bool has_seen_all = std::ranges::all_of(
        followers_, [](const auto& each) { return each.second.offset.has_value(); });
    options_.handover.trust =
        has_seen_all || end_ > epoch_start_ ? LogTrust::kConfirmed : LogTrust::kUnconfirmed;
  }
  advance();
  return Taken::kTaken;
}

void Leadership::on_metadata(const ReplicaSet& set) {
  CHECK(set.leader_epoch == set_.leader_epoch);
  if (set.partition_epoch <= set_.partition_epoch) return;
  // Whatever was asked for from an older partition epoch is done, or never will be.
  if (under_way_ && under_way_->partition_epoch < set.partition_epoch) under_way_.reset();
  adopt(set);
  advance();
}

void Leadership::on_min_in_sync(std::optional<std::int32_t> count) {
  options_.min_in_sync = count;
  advance();
}

void Leadership::on_time(base::Instant now) {
  now_ = std::max(now_, now);
  advance();
}

// ---- the high watermark

void Leadership::advance() {
  if (!has_enough_in_sync() || awaits_comparison()) return;
  base::Offset reached = MUTANT("replica-counts-unsynced-leader") ? end_ : own_;
  for (const auto& [id, follower] : followers_) {
    if (!counts(id, follower)) continue;
    if (!follower.offset) return;
    reached = std::min(reached, *follower.offset);
  }
  high_watermark_ = std::max(high_watermark_, reached);
}

// The maximal ISR counts. So does who has caught up and may join, for else the watermark could run
// ahead of it for ever under load.
bool Leadership::counts(base::BrokerId id, const Progress& follower) const {
  if (MUTANT("replica-acks-alone")) return false;
  if (contains(set_.isr, id)) {
    const bool leaves = under_way_ && !contains(under_way_->isr, id);
    return !(leaves && MUTANT("replica-counts-minimal-isr"));
  }
  if (may_be_member(id)) return !MUTANT("replica-counts-minimal-isr");
  return follower.offset && is_live(id, follower.epoch) && is_caught_up(follower);
}

bool Leadership::may_be_member(base::BrokerId id) const {
  if (contains(set_.isr, id) || (under_way_ && contains(under_way_->isr, id))) return true;
  return now_ < doubtful_until_ && contains(doubtful_, id);
}

bool Leadership::is_live(base::BrokerId id, base::BrokerEpoch epoch) const {
  const auto found = live_->find(id);
  return found != live_->end() && (epoch.value() < 0 || epoch == found->second);
}

bool Leadership::is_caught_up(const Progress& follower) const {
  return follower.caught_up_at && now_ - *follower.caught_up_at <= options_.lag_max;
}

// ---- the in-sync set

bool Leadership::may_join(base::BrokerId id, const Progress& follower) const {
  if (MUTANT("replica-joins-behind")) return follower.offset && is_live(id, follower.epoch);
  if (awaits_comparison()) return false;
  if (follower.log_start.value() >= 0 && follower.log_start < required_start_) return false;
  return !follower.has_gap && follower.offset && *follower.offset >= high_watermark_ &&
         *follower.offset >= epoch_start_ && is_live(id, follower.epoch) && is_caught_up(follower);
}

bool Leadership::may_stay(base::BrokerId id) const {
  if (id == options_.self) return true;
  const auto found = followers_.find(id);
  if (found == followers_.end()) return false;
  const Progress& follower = found->second;
  const bool holds_all = follower.offset && *follower.offset >= end_;
  return !follower.has_gap && (holds_all || is_caught_up(follower));
}

std::vector<IsrMember> Leadership::wanted_isr() const {
  if (is_handing_over()) return {*successor_};
  const auto member = [&](base::BrokerId id, base::BrokerEpoch epoch) {
    const auto live = live_->find(id);
    if (epoch.value() < 0 && live != live_->end()) epoch = live->second;
    return IsrMember{id, epoch};
  };
  std::vector<IsrMember> wanted;
  for (const base::BrokerId id : set_.isr) {
    if (!may_stay(id)) continue;
    const bool is_self = id == options_.self;
    wanted.push_back(member(id, is_self ? base::BrokerEpoch(-1) : followers_.at(id).epoch));
  }
  for (const auto& [id, follower] : followers_) {
    if (!contains(set_.isr, id) && may_join(id, follower)) {
      wanted.push_back(member(id, follower.epoch));
    }
  }
  return wanted;
}

bool Leadership::wants_change() const {
  if (under_way_) return to_send_;
  if (now_ < not_before_) return false;
  if (is_handing_over()) return is_live(successor_->id, successor_->epoch);
  // Every fetch of a follower asks this for each partition, so the wanted set is not built here.
  const auto stays = [&](base::BrokerId id) { return may_stay(id); };
  const auto joins = [&](const auto& each) {
    return !contains(set_.isr, each.first) && may_join(each.first, each.second);
  };
  return !std::ranges::all_of(set_.isr, stays) || std::ranges::any_of(followers_, joins);
}

std::optional<IsrProposal> Leadership::propose() {
  if (!wants_change()) return std::nullopt;
  if (!under_way_) {
    auto wanted = wanted_isr();
    // Nobody is proposed who would be refused: the controller takes care of those itself.
    std::erase_if(wanted, [&](const IsrMember& each) {
      return each.id != options_.self && !is_live(each.id, each.epoch);
    });
    was_lost_ = false;
    under_way_ = IsrProposal{set_.leader_epoch, set_.partition_epoch, std::move(wanted),
                             is_handing_over() && end_ > epoch_start_};
  }
  to_send_ = false;
  advance();
  return under_way_;
}

void Leadership::on_answer(const IsrProposal& asked, const IsrAnswer& answer) {
  if (!under_way_ || *under_way_ != asked) return;
  switch (answer.kind) {
    case IsrAnswer::Kind::kDone:
      // The controller judged by configs that may not have come here yet. With the metadata of the
      // change they have.
      if (answer.partition_epoch > set_.partition_epoch &&
          !MUTANT("replica-runs-ahead-of-configs")) {
        return;
      }
      under_way_.reset();
      break;
    case IsrAnswer::Kind::kRefused:
      doubtful_.clear();
      if (was_lost_) {
        for (const IsrMember& member : under_way_->isr) doubtful_.push_back(member.id);
        doubtful_until_ = now_ + options_.lag_max;
      }
      under_way_.reset();
      not_before_ = now_ + kPauseAfterRefusal;
      break;
    case IsrAnswer::Kind::kOutdated:
      return;  // it may have been done: it counts until the metadata has come
    case IsrAnswer::Kind::kUnknown:
      to_send_ = true;
      was_lost_ = true;
      return;
  }
  advance();
}

std::vector<base::BrokerId> Leadership::maximal_isr() const {
  std::vector<base::BrokerId> all = set_.isr;
  for (const auto& [id, follower] : followers_) {
    if (!contains(all, id) && may_be_member(id)) all.push_back(id);
  }
  return all;
}

std::optional<base::BrokerId> Leadership::reader_among(std::span<const base::BrokerId> nearby,
                                                       base::Offset from) const {
  if (nearby.empty() || std::ranges::find(nearby, options_.self) != nearby.end())
    return std::nullopt;
  std::optional<base::BrokerId> best;
  base::Offset furthest(-1);
  for (base::BrokerId id : set_.replicas) {
    const auto follower = followers_.find(id);
    if (follower == followers_.end() || !contains(set_.isr, id) ||
        std::ranges::find(nearby, id) == nearby.end()) {
      continue;
    }
    const auto& [epoch, held] = std::pair(follower->second.epoch, follower->second.offset);
    if (!held || *held < from || *held <= furthest || !is_live(id, epoch)) continue;
    best = id;
    furthest = *held;
  }
  return best;
}

base::Offset Leadership::low_watermark(base::Offset own) const {
  base::Offset low = own;
  for (const auto& [id, follower] : followers_) {
    const bool is_eligible = contains(set_.elr, id) && !MUTANT("deletion-forgets-the-elr");
    if (!may_be_member(id) && !is_eligible && !live_->contains(id)) continue;
    low = std::min(low, follower.log_start);
  }
  return low;
}

bool Leadership::may_lead(base::BrokerId id) const {
  const auto found = followers_.find(id);
  return may_be_member(id) || contains(set_.elr, id) ||
         (found != followers_.end() && may_join(id, found->second));
}

void Leadership::check_invariants() const {
  CHECK(high_watermark_ <= end_);
  CHECK(epoch_start_ <= end_);
  CHECK(own_ <= end_);
  CHECK(followers_.find(options_.self) == followers_.end());
  if (under_way_) CHECK(under_way_->partition_epoch == set_.partition_epoch);
  for (const auto& [id, follower] : followers_) {
    CHECK(contains(set_.replicas, id));
    CHECK(!follower.offset || *follower.offset <= end_);
  }
}

}  // namespace broker
