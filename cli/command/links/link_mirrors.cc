// Implements `moldau link promote`, `failover` and `resync`.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cli/client/interrupt.h"
#include "cli/command/leaf.h"
#include "cli/command/links/link_calls.h"
#include "cli/command/links/link_change_text.h"
#include "cli/command/links/link_command.h"
#include "cli/command/links/link_waits.h"
#include "common/admin/link_json.h"
#include "common/cli/table.h"
#include "common/meta/link_pattern.h"

namespace cli {
namespace {

using proto::AlterMirrorsReply;
using proto::AlterMirrorsRequest;

struct MirrorStepOptions {
  std::string name;
  std::optional<std::vector<std::string>> topics;
  std::string max_wait = "5m";
  bool yes = false;
  bool dry_run = false;
  bool abort_transactions = false;
};

// One run of one of the three commands.
class MirrorStep {
 public:
  MirrorStep(const MirrorStepOptions& options, Context& context)
      : options_(options),
        context_(context),
        patterns_(selected_patterns(options.topics)),
        waiter_(context, options.max_wait),
        calls_(context, options.name) {}

  void promote();
  void fail_over();
  void resync();

 private:
  // Returns the selected topics that are still mirrors. They point into `link_`.
  MirrorTopics mirrors() const;
  std::optional<std::string> unmatched_pattern() const;
  void require_matches() const;
  void note_earlier_promotions();
  void await_listing(bool is_fresh);
  void warn_of_skipped();
  void warn_of_members();
  bool repeat(AlterMirrorsRequest::Action action, bool validate_only);
  std::int64_t note_promoted();
  void finish(const std::string& verb, std::int64_t transactions, Json more);

  const MirrorStepOptions& options_;
  Context& context_;
  std::vector<std::string> patterns_;
  LinkWaiter waiter_;
  LinkCalls calls_;
  admin::LinkDescription link_;
  AlterMirrorsReply reply_;                  // This is the controller's last reply.
  std::optional<std::string> failure_;       // It says why the command gave up.
  std::vector<std::string> skipped_groups_;  // The command has warned of these.
  std::vector<std::string> skipped_;         // The last warning has named these topics.
  std::vector<std::string> skipped_configs_;
  std::vector<std::string> active_groups_;
  std::set<std::string> promoted_before_;
  std::map<std::string, std::int32_t> promoted_epochs_;  // This run has promoted these topics.
};

Json mirror_partitions_json(const std::string& link, const MirrorTopics& topics, bool for_resync) {
  Json json = Json::array();
  for (const admin::MirrorTopic* topic : topics) {
    for (const admin::MirrorPartition& each : topic->partitions()) {
      if (!for_resync || admin::needs_resync(each))
        json.push_back(admin::partition_json(link, topic->name(), each));
    }
  }
  return json;
}

void MirrorStep::promote() {
  link_ = calls_.describe();
  if (link_.link().paused() && !mirrors().empty()) {
    throw Failure(fmt::format("link {} is paused, so it cannot catch up", options_.name),
                  calls_.command("resume") + " continues it");
  }
  await_listing(false);
  if (mirrors().empty() || unmatched_pattern()) await_listing(true);
  warn_of_skipped();
  warn_of_members();
  require_matches();
  if (const auto moved = moved_groups(link_); !moved.empty() && !mirrors().empty())
    context_.remark("hint: these groups keep their own offsets here: " + quoted_names(moved));
  if (!options_.yes && !options_.dry_run && !mirrors().empty()) {
    context_.confirm(
        false,
        fmt::format("Promote {} of link {}? Later writes to the source are not copied.{}",
                    counted(std::ssize(mirrors()), "topic"), options_.name,
                    options_.abort_transactions ? aborts_sentence(mirrors()) : ""),
        "promoting ends the mirroring, and needs confirmation");
    // The user may have stopped the clients while the question was open.
    waiter_.restart();
  }
  note_earlier_promotions();
  // The first validation need not wait for the listing, so a refusal comes sooner.
  if (repeat(AlterMirrorsRequest::PROMOTE, true)) await_listing(true);
  warn_of_skipped();
  warn_of_members();
  if (!repeat(AlterMirrorsRequest::PROMOTE, true) || options_.dry_run) {
    link_ = calls_.describe();
    return finish("promote", failure_ ? 0 : open_transactions_of(mirrors()), Json::object());
  }
  catch_interrupts();
  try {
    repeat(AlterMirrorsRequest::PROMOTE, false);
  } catch (const Interrupted&) {
    waiter_.clear();
    context_.remark("some topics may have been promoted; repeat the command to promote the others");
    throw;
  }
  finish("promote", note_promoted(), Json::object());
}

void MirrorStep::fail_over() {
  link_ = calls_.describe(true);
  require_matches();
  const MirrorTopics topics = mirrors();
  const auto groups_age_ms = admin::groups_age_ms(link_);
  Json more = {{"groups_age_ms", groups_age_ms ? Json(*groups_age_ms) : Json()},
               {"partitions", mirror_partitions_json(options_.name, topics, false)}};
  if (!topics.empty() && !(context_.json() && (options_.yes || options_.dry_run)))
    print_preface(context_, failover_text(link_, topics, context_.color() && !context_.json()));
  warn_of_skipped();
  calls_.warn_of_unverified(link_);
  if (const auto warning = failover_warning(link_.link()); warning && !topics.empty())
    context_.remark(*warning);
  if (!topics.empty() && admin::summarize(link_).state == admin::LinkState::kCaughtUp) {
    context_.remark("hint: the source answered a moment ago. If it is up, " +
                    calls_.command("promote") + " loses nothing");
  }
  if (!topics.empty() && !options_.dry_run) {
    context_.confirm(options_.yes,
                     fmt::format("Make {} writable without the missing records?{}",
                                 counted(std::ssize(topics), "topic"), aborts_sentence(topics)),
                     "a failover can lose records, and needs confirmation");
  }
  note_earlier_promotions();
  const std::int64_t open = open_transactions_of(topics);
  waiter_.restart();
  repeat(AlterMirrorsRequest::FAILOVER, options_.dry_run);
  finish("fail over", options_.dry_run ? open : note_promoted(), std::move(more));
}

void MirrorStep::resync() {
  link_ = calls_.describe();
  require_matches();
  MirrorTopics topics = mirrors();
  std::erase_if(topics, [](const admin::MirrorTopic* topic) {
    return std::ranges::none_of(topic->partitions(), admin::needs_resync);
  });
  Json more = {{"partitions", mirror_partitions_json(options_.name, topics, true)}};
  if (!(context_.json() && (options_.yes || options_.dry_run)))
    print_preface(context_, resync_text(topics));
  if (!topics.empty() && !options_.dry_run) {
    context_.confirm(options_.yes, fmt::format("Resync {}?", counted(std::ssize(topics), "topic")),
                     "a resync can discard records, and needs confirmation");
  }
  // Only the topics that were shown may lose records, so the request names them.
  patterns_.clear();
  for (const admin::MirrorTopic* topic : topics) patterns_.push_back(topic->name());
  waiter_.restart();
  if (!topics.empty() && repeat(AlterMirrorsRequest::RESYNC, options_.dry_run) && !options_.dry_run)
    failure_ = refuse_omitted_resyncs(topics, calls_.describe(), reply_);
  finish("resync", 0, std::move(more));
}

MirrorTopics MirrorStep::mirrors() const {
  MirrorTopics topics;
  for (const admin::MirrorTopic& topic : link_.topics()) {
    if (!admin::is_promoted(topic) &&
        (patterns_.empty() || meta::matches_any(patterns_, topic.name()))) {
      topics.push_back(&topic);
    }
  }
  return topics;
}

std::optional<std::string> MirrorStep::unmatched_pattern() const {
  for (const std::string& pattern : patterns_) {
    const auto matches = [&](const auto& topic) {
      return meta::matches_pattern(pattern, topic.name());
    };
    if (std::ranges::none_of(link_.topics(), matches)) return pattern;
  }
  return std::nullopt;
}

void MirrorStep::require_matches() const {
  if (link_.topics().empty()) {
    throw Failure(fmt::format("link {} has no topics", options_.name),
                  calls_.command("status") + " shows its patterns, and what it has skipped");
  }
  if (const auto pattern = unmatched_pattern()) {
    throw Failure(fmt::format("no topic of link {} matches {}", options_.name, *pattern),
                  calls_.command("status") + " lists its topics");
  }
}

void MirrorStep::note_earlier_promotions() {
  for (const admin::MirrorTopic& topic : link_.topics()) {
    if (admin::is_promoted(topic)) promoted_before_.insert(topic.name());
  }
}

// A topic or a partition that the source has just added must not be left behind.
void MirrorStep::await_listing(bool is_fresh) {
  while (true) {
    const std::int64_t waited_ms = waiter_.waited_ms();
    link_ = calls_.describe();
    if (is_listed_since(link_, is_fresh ? waited_ms : INT64_MAX)) break;
    const std::vector<std::string> errors = admin::summarize(link_).errors;
    // A repeated command succeeds even if the source has been shut down in between.
    if (!link_.topics().empty() && mirrors().empty() && (!errors.empty() || link_.link().paused()))
      break;
    const std::string reason = errors.empty()
                                   ? "the source's topics are still being listed"
                                   : "the source's topics cannot be listed: " + errors.front();
    if (!link_.link().paused() && waiter_.pause(reason)) continue;
    throw Failure("no topic was promoted, because " + reason,
                  fmt::format("{} shows the link's state. If the source is lost, run {}",
                              calls_.command("status"), calls_.command("failover")));
  }
  waiter_.clear();
}

void MirrorStep::warn_of_skipped() {
  const auto warn = [&](const char* kind, const std::vector<std::string>& names, auto& warned) {
    if (std::exchange(warned, names) == names || names.empty()) return;
    context_.remark(fmt::format("warning: the link has skipped the {} {}; {} says why", kind,
                                quoted_names(names), calls_.command("status")));
  };
  warn("topics", skipped_topics(link_, patterns_), skipped_);
  warn("offsets of the groups", skipped_names(link_, "group"), skipped_groups_);
  warn("group configs", skipped_names(link_, "group-config"), skipped_configs_);
}

void MirrorStep::warn_of_members() {
  const auto names = groups_active_at_source(link_, mirrors());
  if (std::exchange(active_groups_, names) == names || names.empty()) return;
  context_.remark("warning: these groups still have members at the source: " + quoted_names(names));
}

// Returns whether all topics are done. Otherwise it sets `failure_`.
bool MirrorStep::repeat(AlterMirrorsRequest::Action action, bool validate_only) {
  AlterMirrorsRequest request;
  request.set_action(action);
  request.mutable_topics()->Assign(patterns_.begin(), patterns_.end());
  request.set_validate_only(validate_only);
  request.set_abort_transactions(options_.abort_transactions);
  for (MirrorStepWait wait; !failure_;) {
    request.set_waited_ms(waiter_.waited_ms());
    reply_ = calls_.alter_mirrors(request);
    const WaitStep step = wait.next(reply_, request.waited_ms());
    if (step.verdict == WaitStep::Verdict::kDone) {
      for (auto& topic : *reply_.mutable_topics()) topic.set_outcome(AlterMirrorsReply::DONE);
      break;
    }
    if (step.verdict == WaitStep::Verdict::kGiveUp) {
      failure_ = step.reason;
    } else if (!waiter_.pause(step.reason)) {
      failure_ = fmt::format("--max-wait {} has passed; {}", options_.max_wait, step.reason);
    }
  }
  waiter_.clear();
  // A topic that a failed validation found ready has not taken the step.
  for (auto& topic : *reply_.mutable_topics()) {
    if (!failure_ || !validate_only || topic.outcome() != AlterMirrorsReply::DONE) continue;
    if (options_.dry_run || promoted_before_.contains(topic.name())) continue;
    topic.set_outcome(AlterMirrorsReply::WAITING);
    topic.set_reason("It is ready, but another of the selected topics is not.");
  }
  return !failure_;
}

// Returns the number of transactions that this run has aborted.
std::int64_t MirrorStep::note_promoted() {
  link_ = calls_.describe();
  std::int64_t transactions = 0;
  for (const admin::MirrorTopic& topic : link_.topics()) {
    if (!admin::is_promoted(topic) || promoted_before_.contains(topic.name())) continue;
    if (!patterns_.empty() && !meta::matches_any(patterns_, topic.name())) continue;
    promoted_epochs_[topic.name()] = topic.mirror().promoted_epoch();
    transactions += topic.open_transactions();
  }
  if (!promoted_epochs_.empty()) calls_.await_epochs(promoted_epochs_);
  return transactions;
}

void MirrorStep::finish(const std::string& verb, std::int64_t transactions, Json more) {
  Json topics = Json::array();
  std::int64_t done = 0;
  std::int64_t earlier = 0;
  for (const auto& topic : reply_.topics()) {
    const bool is_done =
        topic.outcome() == AlterMirrorsReply::DONE || promoted_epochs_.contains(topic.name());
    const bool is_refused = topic.outcome() == AlterMirrorsReply::REFUSED;
    if (is_done) ++(promoted_before_.contains(topic.name()) ? earlier : done);
    topics.push_back({{"name", topic.name()},
                      {"outcome", is_done      ? "done"
                                  : is_refused ? "refused"
                                               : "waiting"},
                      {"reason", is_done ? Json() : Json(topic.reason())}});
  }
  const std::string past = verb == "promote"  ? "promoted"
                           : verb == "resync" ? "resynced"
                                              : "failed over";
  if (context_.json()) {
    Json json = {{"name", options_.name},
                 {"dry_run", options_.dry_run},
                 {"done", !failure_},
                 {"aborted_transactions", transactions},
                 {"topics", std::move(topics)}};
    if (verb != "resync") json["skipped_topics"] = skipped_;
    if (verb == "promote") json["groups_with_members"] = active_groups_;
    if (verb != "resync") json["skipped_groups"] = skipped_groups_;
    json.update(more);
    context_.print_json(json);
  } else if (verb == "resync" && reply_.topics().empty()) {
    context_.print("no partition needs a resync\n");
  } else {
    context_.print(fmt::format(
        "{} {} of link {}{}{}\n", options_.dry_run ? "would " + verb : past,
        counted(options_.dry_run && failure_ ? 0 : done, "topic"), options_.name,
        transactions > 0 ? ", aborting " + counted(transactions, "open transaction") : "",
        earlier > 0 ? fmt::format("; {} had been promoted before", earlier) : ""));
    if (failure_ && reply_.topics_size() > 1) context_.print(unfinished_text(reply_));
  }
  if (!failure_ && verb != "resync" && !link_.sync().offsets_held_by().empty())
    context_.remark("warning: groups may repeat records. " +
                    escape_control(link_.sync().offsets_held_by()));
  calls_.warn_of_unverified(link_);
  if (!failure_) return;
  throw Failure(fmt::format("cannot {} link {}: {}", verb, options_.name, *failure_),
                calls_.command("status") + " shows the details, and the command can be repeated");
}

void add_mirror_step(CLI::App& link, Context& context, const std::string& name,
                     void (MirrorStep::*run)(), const std::string& about,
                     const std::string& footer) {
  auto options = std::make_shared<MirrorStepOptions>();
  CLI::App* command = add_leaf(link, context, name, about, options,
                               [run](const MirrorStepOptions& given, Context& in) {
                                 MirrorStep step(given, in);
                                 (step.*run)();
                               });
  add_link_name(*command, options->name);
  add_pattern_option(*command, "--topics", options->topics,
                     "Select the topics that match (default: all topics of the link)");
  command->add_option("--max-wait", options->max_wait, "Give up after this long (default 5m)")
      ->type_name("TIME");
  command->add_flag("--dry-run", options->dry_run, "Say what would happen, and change nothing");
  if (name == "promote") {
    command->add_flag("--abort-transactions", options->abort_transactions,
                      "Abort open transactions here instead of waiting for them");
  }
  command->add_flag("-y,--yes", options->yes, "Do not ask for confirmation");
  command->footer(footer);
}

}  // namespace

void add_link_mirror_commands(CLI::App& link, Context& context) {
  add_mirror_step(link, context, "promote", &MirrorStep::promote,
                  "Wait until mirrors have caught up, and make them writable",
                  "It refuses while producers write to the source directly, and then promotes "
                  "nothing.\nIt can be interrupted and repeated.\n"
                  "Example: moldau link promote old --topics 'orders*'");
  add_mirror_step(link, context, "failover", &MirrorStep::fail_over,
                  "Make mirrors writable at once, without the source",
                  "Records that have not been copied are missing afterwards. It says so first.\n"
                  "Example: moldau link failover east --dry-run");
  add_mirror_step(link, context, "resync", &MirrorStep::resync,
                  "Continue mirrors whose source has lost or deleted records",
                  "It resolves the problems truncated, gap and missed-tombstones, and first says "
                  "what is lost.\n"
                  "Example: moldau link resync old --topics orders");
}

}  // namespace cli
