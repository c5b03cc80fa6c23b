// Decides when mirror topics are promoted, failed over and resynced.
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "common/base/mutant.h"
#include "common/meta/link_pattern.h"
#include "common/meta/reportable_text.h"
#include "controller/cluster/links/decide_links.h"
#include "controller/cluster/links/groups_ahead.h"
#include "controller/cluster/links/limits.h"
#include "controller/cluster/links/link_rules.h"
#include "controller/cluster/links/mirror_states.h"

namespace controller::cluster {
namespace {

using MirrorsRequest = proto::AlterMirrorsRequest;
using MirrorsReply = proto::AlterMirrorsReply;

struct MirrorOutcome {
  MirrorsReply::Outcome outcome = MirrorsReply::DONE;
  std::string reason;
};

MirrorOutcome mirror_waits(std::string why) { return {MirrorsReply::WAITING, std::move(why)}; }
MirrorOutcome mirror_refused(std::string why) { return {MirrorsReply::REFUSED, std::move(why)}; }

std::string no_report_of(std::size_t index) {
  return "No leader of partition " + std::to_string(index) + " has reported lately.";
}

std::optional<std::string> why_promotion_waits(const proto::MirrorPartitionStatus& status,
                                               bool may_abort) {
  const auto partition = [&] { return "partition " + std::to_string(status.partition()); };
  if (status.problem() != proto::MirrorPartitionStatus::NONE) return describe_problem(status);
  if (status.source_end_offset() < 0) {
    return "The source has not answered for " + partition() + " yet.";
  }
  if (status.lag_ms() > kPromotionLagMsMax) {
    return "The mirror of " + partition() + " is " + std::to_string(status.lag_ms()) +
           " ms behind the source.";
  }
  if (status.open_transactions() > 0 && !may_abort && !MUTANT("link-promotes-open-transactions")) {
    return "A transaction is open in " + partition() +
           " at the source. Let its producer finish, wait until it times out, or abort it here "
           "with --abort-transactions.";
  }
  if (status.quiet_ms() < kPromotionQuietMs) {
    return "The link is checking that no producer writes to " + partition() + " at the source.";
  }
  if (status.awaits_comparison()) {
    return "The link is comparing the last batch of " + partition() + " with the source's.";
  }
  return std::nullopt;
}

MirrorOutcome outcome_behind(const proto::LinkSyncStatus& sync,
                             const proto::LinkSyncStatus::Group& group) {
  const std::string offsets = "The offsets of the group '" +
                              meta::reportable_text(group.name(), kReportedTextBytesMax) + "' ";
  if (sync.offsets_held_by().empty()) {
    return mirror_waits(offsets +
                        "are still changing at the source, or could not be copied yet. Stop its "
                        "consumers at the source.");
  }
  const std::string held = offsets + "are held back. " + sync.offsets_held_by();
  if (sync.are_offsets_held_for_good())
    return mirror_refused(held + " Otherwise fail over, after which the group repeats records.");
  return mirror_waits(group.source_members() > 0 ? held + " Stop its consumers at the source."
                                                 : held);
}

// Takes the step that one request asks for, for one topic after another.
class MirrorSteps {
 public:
  MirrorSteps(const MirrorsRequest& request, const meta::Link& link, const meta::Image& image,
              LinkReports& reports, base::Instant now)
      : request_(request), link_(link), reports_(reports), now_(now), states_(image, reports, now) {
    if (request.action() == MirrorsRequest::PROMOTE) look_at_coordinator();
  }

  MirrorOutcome take(const meta::Topic& topic) {
    if (!topic.is_mirror()) return {};
    if (!states_.has_epochs_left(topic)) return mirror_refused(kNoEpochsLeft);
    if (request_.action() == MirrorsRequest::PROMOTE) return promote(topic);
    if (request_.action() == MirrorsRequest::RESYNC) return resync(topic);
    if (!request_.validate_only()) states_.make_writable(topic, meta::MirrorState::kFailedOver);
    return {};
  }
  std::vector<proto::Record> take_records() { return states_.take_records(); }

 private:
  MirrorOutcome promote(const meta::Topic& topic);
  MirrorOutcome resync(const meta::Topic& topic);
  void look_at_coordinator();
  const PartitionReport* recent(const meta::Topic& topic, std::size_t index) const;
  const std::string* awaited_failure(const meta::Topic& topic, meta::MirrorState state) const;

  const MirrorsRequest& request_;
  const meta::Link& link_;
  LinkReports& reports_;
  const base::Instant now_;
  MirrorStates states_;
  std::optional<std::string> why_all_wait_;
  std::map<std::string, MirrorOutcome> why_topic_waits_;
};

// The leaders know nothing about groups, or about partitions that only the source has.
void MirrorSteps::look_at_coordinator() {
  const SourceReports& source = reports_.of_link(link_.name);
  if (!source.sync) {
    why_all_wait_ = "The broker that follows the source's topics and groups has not reported yet.";
    return;
  }
  const proto::LinkSyncStatus& sync = *source.sync;
  const auto is_read_since_asked = [&](std::int64_t age_ms) {
    return age_ms >= 0 && age_ms + ms_between(source.sync_at, now_) <= request_.waited_ms();
  };
  if (!is_read_since_asked(sync.topics_age_ms())) {
    why_all_wait_ = "The link is reading the latest partitions and configs from the source.";
  } else if (!link_.groups.empty() && !is_read_since_asked(sync.groups_age_ms())) {
    why_all_wait_ = "The link is reading the latest group offsets from the source.";
  }
  if (why_all_wait_ && !sync.error().empty()) *why_all_wait_ += " " + sync.error();
  for (const auto& skipped : sync.skipped()) {
    if (skipped.kind() != "topic") continue;
    why_topic_waits_[skipped.name()] =
        mirror_waits("The link cannot follow the topic. " +
                     meta::reportable_text(skipped.reason(), kReportedTextBytesMax));
  }
  std::set<std::string> forced;
  if (request_.abort_transactions()) {
    forced.insert(sync.topics_awaiting_transactions().begin(),
                  sync.topics_awaiting_transactions().end());
  }
  for (const auto& group : sync.groups()) {
    if (group.state() != proto::LinkSyncStatus::Group::BEHIND) continue;
    for (const std::string& topic : group.topics()) {
      if (why_topic_waits_.contains(topic) || forced.contains(topic)) continue;
      why_topic_waits_[topic] = outcome_behind(sync, group);
    }
  }
}

const PartitionReport* MirrorSteps::recent(const meta::Topic& topic, std::size_t index) const {
  const PartitionReport* report = reports_.of_topic(topic.id).current(topic, index);
  return report != nullptr && now_ - report->at <= kReportIsRecentFor ? report : nullptr;
}

// Returns why an attempt failed while the caller was waiting, or null.
const std::string* MirrorSteps::awaited_failure(const meta::Topic& topic,
                                                meta::MirrorState state) const {
  const auto& failure = reports_.of_topic(topic.id).failure;
  const bool is_awaited = failure && failure->state == state &&
                          now_ - failure->at < kFailureIsToldFor &&
                          ms_between(failure->at, now_) <= request_.waited_ms();
  return is_awaited ? &failure->reason : nullptr;
}

MirrorOutcome MirrorSteps::promote(const meta::Topic& topic) {
  if (link_.paused) {
    return mirror_refused(
        "The link is paused, so the topic cannot catch up. Resume the link, or fail the topic "
        "over.");
  }
  if (topic.mirror->state == meta::MirrorState::kResyncing) {
    return mirror_waits("The topic is being resynced.");
  }
  const char* const under_way = "The leaders are copying the source's last records.";
  if (topic.mirror->state == meta::MirrorState::kPromoting) return mirror_waits(under_way);
  if (const std::string* why = awaited_failure(topic, meta::MirrorState::kPromoting)) {
    return mirror_refused(*why);
  }
  reports_.change_topic(topic.id).promotion_asked_at = now_;
  std::optional<std::string> why_waiting;
  for (std::size_t index = 0; index < topic.partitions.size(); ++index) {
    const PartitionReport* report = recent(topic, index);
    if (report != nullptr) {
      if (auto why = why_not_promotable(report->status)) return mirror_refused(std::move(*why));
    }
    if (why_waiting) continue;
    why_waiting = report == nullptr
                      ? no_report_of(index)
                      : why_promotion_waits(report->status, request_.abort_transactions());
  }
  if (!why_waiting) why_waiting = states_.why_unverified(topic);
  if (why_waiting) return mirror_waits(std::move(*why_waiting));
  if (why_all_wait_) return mirror_waits(*why_all_wait_);
  if (const auto why = why_topic_waits_.find(topic.name); why != why_topic_waits_.end()) {
    return why->second;
  }
  if (request_.validate_only()) return {};
  states_.begin_promotion(topic);
  return mirror_waits(under_way);
}

MirrorOutcome MirrorSteps::resync(const meta::Topic& topic) {
  if (topic.mirror->state == meta::MirrorState::kPromoting) {
    return mirror_refused("The topic is being promoted.");
  }
  const char* const under_way = "The resync has begun, and goes on even if nobody waits for it.";
  if (topic.mirror->state == meta::MirrorState::kResyncing) return mirror_waits(under_way);
  if (const std::string* why = awaited_failure(topic, meta::MirrorState::kResyncing)) {
    return mirror_refused(*why);
  }
  MirrorOutcome otherwise;
  for (std::size_t index = 0; index < topic.partitions.size(); ++index) {
    const PartitionReport* report = recent(topic, index);
    if (report == nullptr) {
      if (otherwise.outcome == MirrorsReply::DONE) otherwise = mirror_waits(no_report_of(index));
      continue;
    }
    if (is_beyond_resync(report->status)) {
      otherwise = mirror_refused("A resync does not help. " + describe_problem(report->status));
    }
    const auto problem = report->status.problem();
    if (problem != proto::MirrorPartitionStatus::TRUNCATED &&
        problem != proto::MirrorPartitionStatus::GAP &&
        problem != proto::MirrorPartitionStatus::MISSED_TOMBSTONES) {
      continue;
    }
    if (request_.validate_only()) return {};
    states_.begin_resync(topic);
    return mirror_waits(under_way);
  }
  return otherwise;
}

// Names are looked up, so that a request can list thousands of topics.
struct SelectedMirrors {
  std::set<std::string> names;
  std::vector<std::string> patterns;
};

Verdict<SelectedMirrors> read_selection(const MirrorsRequest& request) {
  if (!MirrorsRequest::Action_IsValid(request.action())) {
    return refuse(wire::ErrorCode::kInvalidRequest, "This release does not know the action " +
                                                        std::to_string(request.action()) + ".");
  }
  SelectedMirrors selected;
  if (request.topics().empty()) selected.patterns.emplace_back("*");
  for (const std::string& each : request.topics()) {
    if (auto good = check_topic_pattern(each); !good) return std::unexpected(good.error());
    if (each.contains('*')) {
      selected.patterns.push_back(each);
    } else {
      selected.names.insert(each);
    }
    if (selected.patterns.size() > kPatternsMax || selected.names.size() > kNamedMirrorsMax) {
      return refuse(wire::ErrorCode::kInvalidRequest,
                    "A request may have at most " + std::to_string(kNamedMirrorsMax) +
                        " topic names and " + std::to_string(kPatternsMax) + " patterns.");
    }
  }
  return selected;
}

void add_outcome(const std::string& topic, MirrorOutcome result, MirrorsReply& reply) {
  auto* out = reply.add_topics();
  out->set_name(topic);
  out->set_outcome(result.outcome);
  out->set_reason(std::move(result.reason));
}

}  // namespace

Decision<MirrorsReply> alter_mirrors(const MirrorsRequest& request, const meta::Image& image,
                                     LinkReports& reports, base::Instant now) {
  Decision<MirrorsReply> out;
  const auto link = find_link(request.link(), image);
  auto selected = read_selection(request);
  if (!link || !selected) {
    set_error(out.reply.mutable_error(), link ? selected.error() : link.error());
    return out;
  }
  MirrorSteps steps(request, **link, image, reports, now);
  for (const auto& [name, topic] : image.topics()) {
    if (!topic->mirror || topic->mirror->link != request.link()) continue;
    const bool is_named = selected->names.erase(name) > 0;
    if (!is_named && !meta::matches_any(selected->patterns, name)) continue;
    if (request.action() != MirrorsRequest::RESYNC || topic->is_mirror()) {
      add_outcome(name, steps.take(*topic), out.reply);
    } else if (is_named) {
      add_outcome(name, mirror_refused("The topic is no longer a mirror."), out.reply);
    }
  }
  for (const std::string& name : selected->names) {
    add_outcome(name, mirror_refused("The link does not mirror a topic of this name."), out.reply);
  }
  out.records = steps.take_records();
  const meta::Link after = link_after_mirror_changes(**link, out.records, image);
  if (after != **link)
    *out.records.emplace(out.records.begin())->mutable_link() = meta::record_of(after);
  return out;
}

Decision<proto::ReportLinksReply> report_links(const proto::ReportLinksRequest& request,
                                               const meta::Image& image, LinkReports& reports,
                                               base::Instant now) {
  Decision<proto::ReportLinksReply> out;
  const auto good = check_link_request(request.broker_id(), request.broker_epoch(),
                                       request.ByteSizeLong(), image);
  if (!good) {
    set_error(out.reply.mutable_error(), good.error());
    return out;
  }
  MirrorStates states(image, reports, now);
  for (const meta::Topic* topic : reports.take(request, image, now)) {
    states.advance(*topic);
    const auto asked_at = reports.of_topic(topic->id).promotion_asked_at;
    if (asked_at && now - *asked_at <= kReportIsRecentFor)
      out.reply.add_topics_to_promote(topic->name);
  }
  out.records = states.take_records();
  return out;
}

std::vector<proto::Record> mirrors_step(const meta::Image& image, LinkReports& reports,
                                        base::Instant now) {
  reports.expire(image, now);
  if (image.links()->empty()) return {};
  MirrorStates states(image, reports, now);
  for (const auto& [name, topic] : image.topics()) {
    if (!topic->is_mirror() || topic->mirror->state == meta::MirrorState::kMirroring) continue;
    states.advance(*topic);
    if (states.record_count() >= kMirrorStepRecordsMax) break;
  }
  return states.take_records();
}

}  // namespace controller::cluster
