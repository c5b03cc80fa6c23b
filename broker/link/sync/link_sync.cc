#include "broker/link/sync/link_sync.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "broker/link/core/limits.h"
#include "broker/link/failover_losses.h"
#include "broker/link/sync/group_sync.h"
#include "broker/link/sync/promoted_offsets.h"
#include "broker/link/sync/topic_sync.h"
#include "broker/membership/controller_client.h"
#include "broker/membership/loss_reports.h"
#include "broker/membership/metadata_follower.h"
#include "broker/membership/registrar.h"
#include "common/io/task_scope.h"
#include "common/meta/reportable_text.h"
#include "proto/link_methods.h"

namespace broker {

// How the passes of one kind have gone.
struct LinkSync::Progress {
  std::optional<base::Instant> complete_since;  // The last complete pass began then.
  std::optional<base::Instant> failing_since;
  std::string error;
  bool has_run = false;      // A pass with the link's present settings has ended.
  bool is_outdated = false;  // The next pass is due at once.
  std::shared_ptr<client::Signal> wake = std::make_shared<client::Signal>();
};

struct LinkSync::Term {
  explicit Term(SyncHost& host)
      : groups(host),
        topics(host, [this](const std::string& topic, std::vector<std::int64_t> ends,
                            std::int32_t new_epoch) {
          groups.on_take_over(topic, std::move(ends), new_epoch);
        }) {}

  GroupSync groups;
  TopicSync topics;
  Progress group_progress;
  Progress topic_progress;
  std::shared_ptr<client::Signal> new_image = std::make_shared<client::Signal>();
  io::TaskScope scope;
};

namespace {

std::int64_t pass_age_ms(std::optional<base::Instant> began, base::Instant now) {
  return began ? std::chrono::ceil<std::chrono::milliseconds>(now - *began).count() : -1;
}

void describe_skipped(const std::vector<SkippedItem>& items, proto::LinkSyncStatus& status) {
  std::size_t count = 0;
  for (const SkippedItem& item : items) {
    const bool is_one_too_many = ++count > kReportedSkipsMax;
    auto& entry = *status.add_skipped();
    entry.set_kind(item.kind);
    entry.set_name(is_one_too_many ? "..."
                                   : meta::reportable_text(item.name, kReportedTextBytesMax));
    entry.set_reason(is_one_too_many ? "More items are skipped than the status can list."
                                     : meta::reportable_text(item.reason, kReportedTextBytesMax));
    if (is_one_too_many) return;
  }
}

void describe_followed_groups(const GroupReport& report, proto::LinkSyncStatus& status) {
  status.set_group_count(report.group_count);
  status.set_groups_behind(report.behind_count);
  for (const FollowedGroup& group : report.groups) {
    auto& entry = *status.add_groups();
    entry.set_name(meta::reportable_text(group.name, kReportedTextBytesMax));
    entry.set_source_members(group.source_members);
    entry.set_is_share(group.is_share);
    if (group.has_moved) entry.set_state(proto::LinkSyncStatus::Group::MOVED);
    if (!group.behind_on.empty()) entry.set_state(proto::LinkSyncStatus::Group::BEHIND);
    for (const std::string& topic : group.behind_on) entry.add_topics(topic);
  }
  for (const std::string& topic : report.topics_awaiting_transactions)
    status.add_topics_awaiting_transactions(topic);
  const auto& [hold, delay, may_be_delayed_longer] = report.held;
  if (!hold) return;
  status.set_offsets_held_by(meta::reportable_text(hold->reason, kReportedTextBytesMax));
  status.set_are_offsets_held_for_good(hold->cause == OffsetHold::Cause::kNoLongerCopied);
  status.set_offsets_delay_ms(std::chrono::ceil<std::chrono::milliseconds>(delay).count());
  status.set_may_be_delayed_longer(may_be_delayed_longer);
}

void describe_active_groups(const GroupSync& groups, proto::LinkSyncStatus& status) {
  constexpr std::size_t kBytesMax = 256 << 10;
  std::size_t size = 0;
  for (const auto& [name, topics] : groups.active_groups()) {
    auto& entry = *status.add_active_groups();
    entry.set_name(meta::reportable_text(name, kReportedTextBytesMax));
    size += entry.name().size();
    for (const std::string& topic : topics) {
      entry.add_topics(topic);
      size += topic.size();
      if (size > kBytesMax) return;
    }
  }
}

// `b` is the later one. The end of a reversal does not make the passes before it outdated.
bool follows_the_same(const meta::Link& a, const meta::Link& b) {
  return a.topics == b.topics && a.excluded_topics == b.excluded_topics && a.groups == b.groups &&
         a.excluded_groups == b.excluded_groups && a.acls == b.acls && (a.reverse || !b.reverse) &&
         a.paused == b.paused;
}

}  // namespace

base::BrokerId link_coordinator(const meta::Image& image, std::string_view link) {
  base::BrokerId chosen = meta::kNoBroker;
  std::uint64_t highest = 0;
  for (const auto& [id, broker] : image.brokers()) {
    const std::uint64_t rank =
        base::Random(static_cast<std::uint64_t>(id.value())).split(link).next();
    if (!broker->live() || rank < highest) continue;
    chosen = id;
    highest = rank;
  }
  return chosen;
}

LinkSync::LinkSync(Node& node, std::string link, std::shared_ptr<LinkClients> clients,
                   base::Random random, std::function<void()> report_soon)
    : node_(node),
      name_(std::move(link)),
      clients_(std::move(clients)),
      random_(random),
      report_soon_(std::move(report_soon)) {}

LinkSync::~LinkSync() = default;

void LinkSync::on_image(const meta::Image& image) {
  const meta::Link* link = image.link(name_);
  const bool coordinates = link != nullptr && link_coordinator(image, name_) == node_.broker_id;
  const bool has_news = link != nullptr && !follows_the_same(link_, *link);
  if (link != nullptr && *link != link_) link_ = *link;
  if (coordinates && term_ == nullptr) {
    term_ = std::make_unique<Term>(static_cast<SyncHost&>(*this));
    term_->scope.spawn(follow_topics(*term_));
    term_->scope.spawn(follow_groups(*term_));
    term_->scope.spawn(limit_promoted_offsets(*term_));
    return;
  }
  if (!coordinates) return term_.reset();
  term_->new_image->notify();
  if (!has_news) return;
  for (Progress* progress : {&term_->group_progress, &term_->topic_progress}) {
    // A pass with other settings says nothing about the present ones.
    if (!link_.paused) progress->complete_since.reset();
    progress->failing_since.reset();
    progress->error.clear();
    progress->has_run = false;
    progress->is_outdated = true;
  }
  term_->group_progress.wake->notify();
  term_->topic_progress.wake->notify();
}

bool LinkSync::describe(proto::LinkSyncStatus& status) const {
  if (term_ == nullptr) return false;
  const Progress& topics = term_->topic_progress;
  const Progress& groups = term_->group_progress;
  const base::Instant now = clients_->source().now();
  status.set_error(topics.error.empty() ? groups.error : topics.error);
  status.set_topics_age_ms(pass_age_ms(topics.complete_since, now));
  status.set_groups_age_ms(pass_age_ms(groups.complete_since, now));
  describe_skipped(term_->topics.skipped(), status);
  describe_skipped(term_->groups.report().skipped, status);
  describe_followed_groups(term_->groups.report(), status);
  describe_active_groups(term_->groups, status);
  return true;
}

void LinkSync::stop() {
  term_ = nullptr;
  clients_->shut_down();
}

meta::ImagePtr LinkSync::image_for(const meta::Link& link) const {
  if (!follows_the_same(link, link_)) return nullptr;
  return node_.image();
}

bool LinkSync::record(meta::Loss loss) { return node_.loss_reports->record(std::move(loss)); }

io::Task<client::Try<proto::SyncLinkReply>> LinkSync::submit(proto::SyncLinkRequest request) {
  request.set_broker_id(node_.broker_id.value());
  request.set_broker_epoch(node_.registrar->epoch().value());
  request.set_link(name_);
  request.set_now_ms(node_.clock.wall_ms());
  request.set_entropy(random_.next());
  io::Executor& home = node_.reactors[0]->executor;
  auto reply =
      co_await io::wait_for<std::expected<proto::SyncLinkReply, CallError>>([&](auto done) {
        node_.controller->call(proto::methods::kSyncLink, request, kSyncLinkTimeout, home,
                               std::move(done));
      });
  if (!reply) {
    co_return std::unexpected(
        client::refusal("controller", reply.error().code, reply.error().message));
  }
  const auto applied = std::make_shared<client::Signal>();
  node_.metadata->when_reached(base::Offset(reply->offset()), home,
                               [applied] { applied->notify(); });
  std::ignore = co_await source().wait(applied, source().now() + kSyncLinkTimeout);
  co_return std::move(*reply);
}

io::Task<void> LinkSync::follow_topics(Term& term) {
  Progress& progress = term.topic_progress;
  while (true) {
    const base::Instant began = source().now();
    progress.is_outdated = false;
    if (!link_.paused) {
      const client::Try<void> result = co_await term.topics.pass(link_);
      const bool is_first = !progress.has_run;
      on_pass(progress, began, result.has_value(), result);
      if (is_first) term.group_progress.wake->notify();
    }
    co_await rest(progress,
                  began + (progress.failing_since ? kGroupPassInterval : kTopicPassInterval));
  }
}

io::Task<void> LinkSync::follow_groups(Term& term) {
  Progress& progress = term.group_progress;
  while (true) {
    const base::Instant began = source().now();
    progress.is_outdated = false;
    // Before the mirrors exist, a pass would find nothing to do and call the groups up to date.
    if (term.topic_progress.has_run && !link_.source_cluster_id.empty()) {
      std::set<std::string> skipped;
      for (const SkippedItem& item : term.topics.skipped()) {
        if (item.kind == "topic") skipped.insert(item.name);
      }
      const GroupSync::Outcome outcome = co_await term.groups.pass(link_, std::move(skipped));
      on_pass(progress, began, outcome.is_complete, outcome.result);
      if (outcome.is_complete) end_finished_reversal(term);
    }
    co_await rest(progress, began + kGroupPassInterval);
  }
}

// This is not part of a pass over the groups, which waits for a source that does not answer.
io::Task<void> LinkSync::limit_promoted_offsets(Term& term) {
  PromotedOffsets offsets;
  for (bool was_good = true;;) {
    const auto followed = term.group_progress.complete_since;
    const bool is_stalled = !followed || local().now() - *followed > 2 * kGroupPassInterval;
    const client::Try<void> result = co_await offsets.pass(*this, link_, node_.image(), is_stalled);
    if (std::exchange(was_good, result.has_value()) && !result) {
      node_.diag.warn("link",
                      "group offsets beyond the end of a truncated mirror cannot be lowered yet",
                      {{"link", name_}, {"error", result.error().what}});
    }
    std::ignore = co_await local().pause(kSyncRest);
    std::ignore = co_await local().wait(term.new_image, local().now() + kGroupPassInterval);
  }
}

// With the setting left on, a later promotion at the source would make this cluster drop records
// that nobody has agreed to lose. If the call fails, the next pass repeats it.
void LinkSync::end_finished_reversal(const Term& term) {
  if (!link_.reverse || link_.paused || !term.topic_progress.complete_since ||
      !term.topics.has_taken_over_all() || !term.groups.has_lowered_all(link_, *node_.image())) {
    return;
  }
  const meta::ImagePtr image = node_.image();
  const auto loss = loss_by_unfinished_reversal(link_, *image);
  const bool is_settled =
      loss ? node_.loss_reports->record(*loss)
           : term.groups.has_results_of_lowered() || is_promoted_link(link_, *image);
  if (!is_settled) return;
  proto::AlterLinkRequest request;
  request.set_action(proto::AlterLinkRequest::UPDATE);
  request.mutable_link()->set_name(name_);
  node_.controller->call(proto::methods::kAlterLink, request, kSyncLinkTimeout,
                         node_.reactors[0]->executor,
                         [](const std::expected<proto::AlterLinkReply, CallError>&) {});
}

void LinkSync::on_pass(Progress& progress, base::Instant began, bool is_complete,
                       const client::Try<void>& result) {
  if (progress.is_outdated) return;
  progress.has_run = true;
  if (is_complete) progress.complete_since = began;
  if (result) {
    progress.failing_since.reset();
    progress.error.clear();
  } else {
    const client::Error& error = result.error();
    if (!progress.failing_since) progress.failing_since = began;
    // A pass is repeated within a second, and one broker's restart should not alarm anybody.
    const bool may_pass = error.retriable && source().has_ever_connected() &&
                          source().now() - *progress.failing_since < kSyncErrorGrace;
    std::string text = may_pass ? "" : meta::reportable_text(error.what, kReportedTextBytesMax);
    if (progress.error.empty() && !text.empty())
      node_.diag.warn("link", "cannot follow the source", {{"link", name_}, {"error", text}});
    progress.error = std::move(text);
  }
  report_soon_();
}

io::Task<void> LinkSync::rest(Progress& progress, base::Instant until) {
  if (progress.is_outdated) co_return;
  std::ignore = co_await source().wait(progress.wake, std::max(until, source().now() + kSyncRest));
}

}  // namespace broker
