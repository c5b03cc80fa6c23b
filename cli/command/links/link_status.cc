// Implements `moldau link list`, `status` and `verify`.
#include <fmt/format.h>

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cli/command/admin_options.h"
#include "cli/command/leaf.h"
#include "cli/command/links/link_calls.h"
#include "cli/command/links/link_command.h"
#include "cli/command/links/link_text.h"
#include "cli/command/links/link_waits.h"
#include "cli/text/shared.h"
#include "common/admin/link_json.h"
#include "common/cli/table.h"
#include "common/meta/link_pattern.h"

namespace cli {
namespace {

struct LinkListOptions {};

struct LinkStatusOptions {
  std::string name;
  bool wide = false;
  bool wait = false;
  std::string max_wait;
  WatchOptions watch;
};

struct LinkVerifyOptions {
  std::string name;
  std::optional<std::vector<std::string>> topics;
  std::int64_t last = 0;
};

void list_links(const LinkListOptions&, Context& context) {
  const proto::DescribeLinksReply reply = LinkCalls(context, "").list();
  if (context.json()) {
    Json json = Json::array();
    for (const admin::LinkDescription& link : reply.links())
      json.push_back(admin::summary_json(link));
    return context.print_json(json);
  }
  if (reply.links().empty())
    return context.remark("there are no links; `moldau link create` creates one");
  context.print(link_list_text(reply, context.color()));
}

Json full_status_json(const admin::LinkDescription& link) {
  Json topics = Json::array();
  for (const admin::MirrorTopic& topic : link.topics())
    topics.push_back(admin::mirror_topic_json(link.link().name(), topic));
  Json json = admin::status_json(link);
  json["topics"] = std::move(topics);
  return json;
}

// Returns why the wait has failed, if it has.
std::optional<std::string> wait_until_caught_up(LinkCalls& calls, LinkWaiter& waiter) {
  waiter.restart();
  for (CatchUpWait wait;;) {
    // The time is taken first, so that a slow reply cannot make old figures look new.
    const std::int64_t waited_ms = waiter.waited_ms();
    const WaitStep step = wait.next(calls.describe(true), waited_ms);
    if (step.verdict == WaitStep::Verdict::kDone) return std::nullopt;
    if (step.verdict == WaitStep::Verdict::kGiveUp) return "cannot catch up: " + step.reason;
    if (!waiter.pause(step.reason)) return "has not caught up within --max-wait: " + step.reason;
  }
}

void show_link_status(const LinkStatusOptions& options, Context& context) {
  LinkWaiter waiter(context, options.max_wait);
  LinkCalls calls(context, options.name);
  const auto failure = options.wait ? wait_until_caught_up(calls, waiter) : std::nullopt;
  waiter.clear();
  show(context, options.watch, [&] {
    const admin::LinkDescription link = calls.describe(options.wide);
    const bool has_problem = admin::summarize(link).has_problem();
    context.end_with(static_cast<int>(has_problem ? Exit::kFailure : Exit::kOk));
    if (context.json()) return View{.json = full_status_json(link)};
    return View{.text = link_status_text(
                    link, {context.color(), options.wide, context.connection_words()})};
  });
  if (failure) throw Failure(fmt::format("link {} {}", options.name, escape_control(*failure)));
}

// The results of all calls of Node/VerifyLink.
struct Verified {
  Context& context;
  std::int64_t topics = 0;
  std::int64_t partitions = 0;
  std::int64_t partitions_found = 0;
  std::int64_t batches = 0;
  std::int64_t bytes = 0;
  std::int64_t offsets = 0;
  std::int64_t groups = 0;
  std::int64_t acls = 0;
  std::int64_t uncompared_offsets = 0;
  std::int64_t undecided_records = 0;
  std::vector<std::string> uncompared_topics;
  Json differences = Json::array();
  std::set<std::string> lines;

  void add(const proto::VerifyLinkReply& reply) {
    topics += reply.topics();
    partitions += reply.partitions();
    partitions_found += reply.partitions_found();
    batches += reply.batches();
    bytes += reply.bytes();
    offsets += reply.offsets();
    groups += reply.groups();
    acls += reply.acls();
    uncompared_offsets += reply.uncompared_offsets();
    undecided_records += reply.undecided_records();
    for (const std::string& topic : reply.uncompared_topics()) uncompared_topics.push_back(topic);
    for (const auto& each : reply.differences()) differs(each.kind(), each.name(), each.message());
  }

  // A comparison can take hours, so each difference is printed as soon as it is found.
  void differs(const std::string& kind, const std::string& name, const std::string& message) {
    const std::string line = fmt::format("{} {}: {}", kind, name, message);
    if (!lines.insert(line).second) return;
    differences.push_back({{"kind", kind}, {"name", name}, {"message", message}});
    if (!context.json()) print_preface(context, escape_control(line) + "\n");
  }

  std::int64_t uncompared_partitions() const {
    return partitions_found > partitions ? partitions_found - partitions : 0;
  }

  Json json(const std::string& link) const {
    return {{"name", link},
            {"equal", differences.empty()},
            {"topics", topics},
            {"partitions", partitions},
            {"batches", batches},
            {"bytes", bytes},
            {"offsets", offsets},
            {"groups", groups},
            {"acls", acls},
            {"differences", differences},
            {"uncompared_topics", uncompared_topics},
            {"uncompared_partitions", uncompared_partitions()},
            {"uncompared_offsets", uncompared_offsets},
            {"undecided_records", undecided_records}};
  }

  std::string text() const {
    std::vector<std::string> left_out;
    for (const auto& [count, what] : {std::pair(std::ssize(uncompared_topics), "topic"),
                                      {uncompared_partitions(), "partition"},
                                      {uncompared_offsets, "offset"},
                                      {undecided_records, "compacted record"}}) {
      if (count > 0) left_out.push_back(counted(count, what));
    }
    return fmt::format(
        "found {} in {}, {}, {} {} ({}), {} and {}{}\n",
        differences.empty() ? "no differences" : counted(std::ssize(differences), "difference"),
        counted(topics, "topic"), counted(partitions, "partition"), human_count(batches),
        batches == 1 ? "batch" : "batches", human_bytes(bytes), counted(groups, "group"),
        counted(acls, "ACL"), left_out.empty() ? "" : "; not compared: " + joined(left_out));
  }
};

// Only the controller knows why a partition has stopped, and the comparison does not need it.
void add_stopped_partitions(LinkCalls& calls, const proto::VerifyLinkRequest& request,
                            Verified& verified) {
  admin::LinkDescription link;
  try {
    link = calls.describe();
  } catch (const Failure& failure) {
    verified.context.remark("warning: the link's problems are not known: " + failure.message());
  }
  if (const auto names = skipped_names(link, "group"); !names.empty())
    verified.context.remark("warning: the link has skipped the offsets of the groups " +
                            quoted_names(names));
  if (const auto names = skipped_names(link, "group-config"); !names.empty())
    verified.context.remark("warning: the link has skipped the group configs " +
                            quoted_names(names));
  for (const admin::MirrorTopic& topic : link.topics()) {
    const bool is_selected =
        request.topics().empty() || meta::matches_any(request.topics(), topic.name());
    if (admin::is_promoted(topic) || !is_selected) continue;
    for (const admin::MirrorPartition& each : topic.partitions()) {
      if (!admin::has_lasting_problem(each)) continue;
      verified.differs("offsets", fmt::format("{}-{}", topic.name(), each.partition()),
                       fmt::format("The mirror has the problem \"{}\". {}",
                                   admin::name_of(each.problem()), each.message()));
    }
  }
}

void verify_link(const LinkVerifyOptions& options, Context& context) {
  proto::VerifyLinkRequest request;
  for (const std::string& pattern : selected_patterns(options.topics)) request.add_topics(pattern);
  request.set_last_records(options.last);
  LinkCalls calls(context, options.name);
  LinkWaiter progress(context, "");
  Verified verified{context};
  do {
    const proto::VerifyLinkReply reply = calls.verify(request);
    request.set_cursor(reply.cursor());
    progress.clear();
    verified.add(reply);
    progress.show(fmt::format("verifying: {} compared, {} left", human_bytes(verified.bytes),
                              counted(reply.partitions_left(), "partition")));
  } while (!request.cursor().empty());
  progress.clear();
  add_stopped_partitions(calls, request, verified);
  if (verified.differences.empty() && verified.uncompared_partitions() > 0) {
    verified.differs(
        "batch", "*",
        fmt::format("The records of {} were not compared, because one side did not have the "
                    "partition in time. Repeat the verification.",
                    counted(verified.uncompared_partitions(), "partition")));
  }
  if (!verified.uncompared_topics.empty()) {
    context.remark(fmt::format(
        "warning: the comparison leaves out {}. The source lacks or hides such a topic, or the "
        "link has promoted it and this cluster has deleted it. The source may have records that "
        "were never copied. If you do not need them, run {}",
        quoted_names(verified.uncompared_topics),
        calls.command("update", " " + exclusion_option(calls.describe().link()))));
  }
  context.end_with(static_cast<int>(verified.differences.empty() ? Exit::kOk : Exit::kFailure));
  if (context.json()) return context.print_json(verified.json(options.name));
  context.print(verified.text());
}

}  // namespace

void add_link_status_commands(CLI::App& link, Context& context) {
  add_leaf(link, context, "list", "List links", std::make_shared<LinkListOptions>(), list_links);

  auto status = std::make_shared<LinkStatusOptions>();
  CLI::App* command = add_leaf(link, context, "status", "Show a link's lag, groups and problems",
                               status, show_link_status);
  add_link_name(*command, status->name);
  command->add_flag("--wide", status->wide, "Show every topic, partition and group");
  add_watch_option(*command, status->watch);
  CLI::Option* wait =
      command->add_flag("--wait", status->wait, "Wait until topics and groups have caught up")
          ->excludes("--watch");
  command->add_option("--max-wait", status->max_wait, "Wait for at most this long, as in 10m")
      ->type_name("TIME")
      ->needs(wait);
  command->footer(
      "The exit status is 1 if the link has a problem, or if --wait fails. It fails when an\n"
      "error has lasted for a minute, and if the link skips a topic that matches its patterns.");

  auto verify = std::make_shared<LinkVerifyOptions>();
  command = add_leaf(link, context, "verify",
                     "Compare records, offsets, groups, configs and ACLs with the source", verify,
                     verify_link);
  add_link_name(*command, verify->name);
  add_pattern_option(*command, "--topics", verify->topics, "Compare only the topics that match");
  command->add_option("--last", verify->last, "Compare only the last N offsets of each partition")
      ->type_name("N")
      ->check(CLI::Range(std::int64_t{1}, INT64_MAX));
  command->footer(
      "Without --last, it reads all records from the source once more. The exit status is 1 if\n"
      "something differs, or cannot be compared because a mirror has stopped or is behind.\n"
      "Example: moldau link verify old --topics 'orders*' --last 100000");
}

}  // namespace cli
