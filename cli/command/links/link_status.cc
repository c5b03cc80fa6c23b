// Implements `moldau link list`, `status` and `verify`.
#include <fmt/format.h>

#include <memory>
#include <optional>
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

// The sums over all calls of Node/VerifyLink.
struct VerifiedCounts {
  std::int64_t topics = 0;
  std::int64_t partitions = 0;
  std::int64_t batches = 0;
  std::int64_t bytes = 0;
  std::int64_t groups = 0;
  std::int64_t acls = 0;

  void add(const proto::VerifyLinkReply& reply) {
    topics += reply.topics();
    partitions += reply.partitions();
    batches += reply.batches();
    bytes += reply.bytes();
    groups += reply.groups();
    acls += reply.acls();
  }
};

// A comparison can take hours, so each difference is printed as soon as it is found.
void verify_link(const LinkVerifyOptions& options, Context& context) {
  proto::VerifyLinkRequest request;
  for (const std::string& pattern : selected_patterns(options.topics)) request.add_topics(pattern);
  request.set_last_records(options.last);
  LinkCalls calls(context, options.name);
  LinkWaiter progress(context, "");
  VerifiedCounts counts;
  Json differences = Json::array();
  std::vector<std::string> uncompared;
  do {
    const proto::VerifyLinkReply reply = calls.verify(request);
    request.set_cursor(reply.cursor());
    counts.add(reply);
    for (const std::string& topic : reply.uncompared_topics()) uncompared.push_back(topic);
    progress.clear();
    for (const auto& each : reply.differences()) {
      differences.push_back(
          {{"kind", each.kind()}, {"name", each.name()}, {"message", each.message()}});
      if (context.json()) continue;
      const std::string line = fmt::format("{} {}: {}", each.kind(), each.name(), each.message());
      print_preface(context, escape_control(line) + "\n");
    }
    progress.show(fmt::format("verifying: {} compared, {} left", human_bytes(counts.bytes),
                              counted(reply.partitions_left(), "partition")));
  } while (!request.cursor().empty());
  progress.clear();
  if (!uncompared.empty()) {
    context.remark(fmt::format(
        "warning: the comparison leaves out {}, which the link promoted and this cluster has "
        "deleted. The source may have records that were never copied. If you do not need them, run "
        "{}",
        quoted_names(uncompared), calls.command("update", " --exclude-topics PATTERNS")));
  }
  context.end_with(static_cast<int>(differences.empty() ? Exit::kOk : Exit::kFailure));
  if (context.json()) {
    return context.print_json({{"name", options.name},
                               {"equal", differences.empty()},
                               {"topics", counts.topics},
                               {"partitions", counts.partitions},
                               {"batches", counts.batches},
                               {"bytes", counts.bytes},
                               {"groups", counts.groups},
                               {"acls", counts.acls},
                               {"differences", std::move(differences)},
                               {"uncompared_topics", uncompared}});
  }
  context.print(fmt::format(
      "found {} in {}, {}, {} {} ({}), {} and {}\n",
      differences.empty() ? "no differences" : counted(std::ssize(differences), "difference"),
      counted(counts.topics, "topic"), counted(counts.partitions, "partition"),
      human_count(counts.batches), counts.batches == 1 ? "batch" : "batches",
      human_bytes(counts.bytes), counted(counts.groups, "group"), counted(counts.acls, "ACL")));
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
      "something differs.\n"
      "Example: moldau link verify old --topics 'orders*' --last 100000");
}

}  // namespace cli
