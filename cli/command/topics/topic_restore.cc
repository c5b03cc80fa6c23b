#include "cli/command/topics/topic_restore.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "cli/client/admin.h"
#include "cli/client/interrupt.h"
#include "cli/command/admin_options.h"
#include "cli/command/cluster/config_change.h"
#include "cli/command/leaf.h"
#include "cli/command/topics/topic_lookup.h"
#include "common/meta/apply.h"
#include "common/meta/tier/bucket.h"
#include "common/meta/tier/loss.h"
#include "common/text/when.h"
#include "proto/loss_methods.h"
#include "proto/topic_restore_methods.h"

namespace cli {
namespace {

using TopicRestoreStage = meta::TopicRestore::Stage;

struct TopicRestoreOptions {
  std::string topic;
  std::string time;
  std::string name;
  std::vector<std::string> configs;
  bool no_wait = false;
  bool list = false;
  bool cancel = false;
};

TopicRestoreStage stage_of_restore(const proto::TopicRestore& restore) {
  return static_cast<TopicRestoreStage>(restore.stage());
}

View view_of_restore(const proto::TopicRestore& restore) {
  constexpr std::array<const char*, 5> kStates = {"requested", "copying", "done", "failed",
                                                  "incomplete"};
  const auto stage = static_cast<std::size_t>(restore.stage());
  const char* state = stage < kStates.size() ? kStates[stage] : "unknown";
  const std::string time = text::format_when(restore.time_ms());
  const base::Uuid source = meta::from_proto(restore.source_id());
  return {.text = fmt::format("restore of {} at {} as {}: {}\n  {}\n", restore.source_name(), time,
                              restore.name(), state, restore.message()),
          .json = {{"name", restore.name()},
                   {"topic_id", meta::from_proto(restore.topic_id()).to_string()},
                   {"source", restore.source_name()},
                   {"source_id", source.is_zero() ? Json() : Json(source.to_string())},
                   {"time", time},
                   {"state", state},
                   {"message", restore.message()}}};
}

proto::ListTopicRestoresReply fetch_restores(Context& context) {
  return context.admin().call<proto::ListTopicRestoresReply>(
      proto::methods::kListTopicRestores, proto::ListTopicRestoresRequest(), "restores");
}

View view_of_restores(Context& context) {
  View all{.json = {{"restores", Json::array()}}};
  const auto reply = fetch_restores(context);
  for (const proto::TopicRestore& each : reply.restores()) {
    const View one = view_of_restore(each);
    all.text += one.text;
    all.json["restores"].push_back(one.json);
  }
  if (all.text.empty()) all.text = "No topic has been restored.\n";
  return all;
}

proto::TopicRestore begin_restore(const TopicRestoreOptions& options, Context& context) {
  const base::WallMs now = Context::now();
  const auto time = text::parse_when(options.time, now);
  if (!time || *time > now) {
    throw usage_failure("--time needs a time in the past",
                        "give a time such as 2026-03-01T12:00:00Z, or an age such as 2h");
  }
  proto::RestoreTopicRequest request;
  request.set_source_name(options.topic);
  request.set_name(options.name.empty() ? options.topic : options.name);
  request.set_time_ms(*time);
  for (const auto& [key, value] : parse_config_pairs(options.configs))
    request.add_configs(fmt::format("{}={}", key, value));
  return context.admin()
      .call<proto::TopicRestoreReply>(proto::methods::kRestoreTopic, request,
                                      "topic " + request.name())
      .restore();
}

proto::TopicRestore await_restore(proto::TopicRestore restore, Context& context) {
  const base::Uuid id = meta::from_proto(restore.topic_id());
  std::string told = restore.message();
  catch_interrupts();
  while (stage_of_restore(restore) <= TopicRestoreStage::kCopying) {
    if (std::exchange(told, restore.message()) != restore.message() && !context.json())
      context.remark(told);
    pause_for(std::chrono::milliseconds(200));
    if (interrupted())
      throw Failure("the wait was interrupted, and the restore continues",
                    "follow it with `moldau topic restore --list`");
    const auto reply = fetch_restores(context);
    const auto found = std::ranges::find_if(reply.restores(), [&](const auto& each) {
      return meta::from_proto(each.topic_id()) == id;
    });
    if (found == reply.restores().end())
      throw Failure("the cluster no longer lists the restore of topic " + restore.name());
    restore = *found;
  }
  return restore;
}

void add_restore_outcome(const proto::TopicRestore& restore, Context& context, View& view) {
  await_visible(context.cluster(), restore.name());
  view.json["missing"] = Json::array();
  const auto reply = context.admin().call<proto::ListLossesReply>(
      proto::methods::kListLosses, proto::ListLossesRequest(), "losses");
  for (const proto::LossRecord& each : reply.losses()) {
    const meta::Loss loss = meta::loss_of(each);
    if (loss.topic_id != meta::from_proto(restore.topic_id())) continue;
    view.text += fmt::format("  {}: {}\n", loss.subject(), loss.message);
    view.json["missing"].push_back(
        {{"loss_id", loss.id},
         {"partition", loss.partition < 0 ? Json() : Json(loss.partition)},
         {"start_offset", loss.partition < 0 ? Json() : Json(loss.start.value())},
         {"end_offset", loss.end == meta::Loss::kUnknownEnd ? Json() : Json(loss.end.value())},
         {"message", loss.message}});
  }
  view.text += fmt::format(
      "The records have their old offsets, but the offsets of groups are not restored. Set them "
      "before consumers start:\n"
      "  moldau group seek GROUP --topic {} --to OFFSET --execute{}\n",
      restore.name(), context.connection_words());
}

void run_topic_restore(const TopicRestoreOptions& options, Context& context) {
  if (options.list) return show(context, {}, [&] { return view_of_restores(context); });
  if (options.topic.empty())
    throw usage_failure("no topic was given", "name a topic, or add --list");
  if (options.cancel) {
    proto::CancelTopicRestoreRequest request;
    request.set_name(options.name.empty() ? options.topic : options.name);
    const auto reply = context.admin().call<proto::TopicRestoreReply>(
        proto::methods::kCancelTopicRestore, request, "topic " + request.name());
    return show(context, {}, [&] { return view_of_restore(reply.restore()); });
  }
  proto::TopicRestore restore = begin_restore(options, context);
  if (!options.no_wait) restore = await_restore(std::move(restore), context);
  const TopicRestoreStage stage = stage_of_restore(restore);
  View view = view_of_restore(restore);
  if (stage == TopicRestoreStage::kFailed) {
    if (context.json()) context.print_json(view.json);
    throw Failure(fmt::format("topic {} was not restored: {}", options.topic, restore.message()));
  }
  if (!options.no_wait) add_restore_outcome(restore, context, view);
  show(context, {}, [&] { return view; });
  if (stage == TopicRestoreStage::kIncomplete)
    context.end_with(std::to_underlying(Exit::kIncomplete));
}

}  // namespace

void add_topic_restore_command(CLI::App& topic, Context& context) {
  const auto options = std::make_shared<TopicRestoreOptions>();
  CLI::App* restore =
      add_leaf(topic, context, "restore", "Restore a tiered topic as it was at an earlier time",
               options, run_topic_restore);
  CLI::Option* name =
      restore->add_option("TOPIC", options->topic, "The name that the topic had at that time");
  CLI::Option* time =
      restore
          ->add_option("--time", options->time, "A time before the accident, or an age such as 2h")
          ->type_name("WHEN");
  restore
      ->add_option("--as", options->name,
                   "The name of the new topic, which must not exist (default: TOPIC)")
      ->type_name("NAME");
  add_repeatable(*restore, "-c,--config", options->configs, "Override a config of that time",
                 "NAME=VALUE");
  restore->add_flag("--no-wait", options->no_wait, "Start the restore and return");
  CLI::Option* cancel =
      restore
          ->add_flag("--cancel", options->cancel, "Cancel the restore that is creating this topic")
          ->excludes(time);
  restore->add_flag("--list", options->list, "List the running and the latest restores")
      ->excludes(name, time, cancel);
  restore->footer(
      "Example: moldau topic restore orders --time 2026-03-01T12:00:00Z --as orders-restored");
}

}  // namespace cli
