// Implements `moldau link create`, `reverse`, `update`, `pause`, `resume` and `delete`.
#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cli/command/leaf.h"
#include "cli/command/links/link_calls.h"
#include "cli/command/links/link_change_text.h"
#include "cli/command/links/link_command.h"
#include "cli/command/links/link_settings.h"
#include "cli/command/links/link_waits.h"
#include "common/admin/link_json.h"
#include "common/cli/table.h"

namespace cli {
namespace {

using proto::AlterLinkRequest;

struct LinkChangeOptions {
  enum class Kind : std::uint8_t { kCreate, kReverse, kUpdate };
  Kind kind = Kind::kCreate;
  std::string name;
  LinkSettingOptions settings;
  bool dry_run = false;
  bool no_check = false;
  bool yes = false;
};
using LinkChange = LinkChangeOptions::Kind;

struct LinkNameOptions {
  std::string name;
  bool yes = false;
};

Json link_preview_json(const proto::PreviewLinkReply& preview) {
  Json topics = Json::array();
  for (const auto& each : preview.topics()) {
    const bool is_skipped = !each.skipped_because().empty();
    topics.push_back({{"name", each.name()},
                      {"partitions", each.partitions()},
                      {"records", each.records()},
                      {"bytes", each.has_bytes() ? Json(each.bytes()) : Json()},
                      {"lacks_remote_bytes", each.lacks_remote_bytes()},
                      {"tiered_at_source", each.is_tiered_at_source()},
                      {"tiered_here", each.is_tiered_here()},
                      {"skipped_because", is_skipped ? Json(each.skipped_because()) : Json()},
                      {"reversed", each.is_reversed()},
                      {"discarded_records", each.discarded_records()}});
  }
  Json missing = Json::array();
  for (const auto& each : preview.missing_permissions()) {
    missing.push_back({{"operation", each.operation()},
                       {"resource", each.resource()},
                       {"name", each.name()},
                       {"needed_for", each.needed_for()}});
  }
  using Texts = std::vector<std::string>;
  return {{"source_cluster_id", preview.source_cluster_id()},
          {"topics", std::move(topics)},
          {"groups", Texts(preview.groups().begin(), preview.groups().end())},
          {"acl_count", preview.acl_count()},
          {"acls", Texts(preview.acls().begin(), preview.acls().end())},
          {"missing_permissions", std::move(missing)},
          {"warnings", Texts(preview.warnings().begin(), preview.warnings().end())}};
}

proto::LinkRecord wanted_link(const LinkChangeOptions& options, LinkCalls& calls) {
  if (options.kind == LinkChange::kUpdate)
    return with_options(calls.describe().link(), options.settings);
  proto::LinkRecord link;
  link.set_name(options.name);
  link.set_acls(true);
  link.set_reverse(options.kind == LinkChange::kReverse);
  link.add_topics("*");
  return with_options(std::move(link), options.settings);
}

// An update that only copies less, or more slowly, must also work while the source is down.
bool needs_link_preview(const LinkChangeOptions& options) {
  const LinkSettingOptions& given = options.settings;
  if (options.no_check) return false;
  return options.dry_run || given.source || given.credentials || given.topics ||
         given.excluded_topics || given.groups || given.acls == true ||
         given.forward_writes == true || given.tier_mirrors == true;
}

// The link would exist, but copy nothing.
void refuse_wrong_source(Context& context, const proto::LinkRecord& link,
                         const std::string& source_id) {
  if (source_id == context.cluster().metadata(std::vector<std::string>()).cluster_id) {
    throw Failure("the source has the cluster ID of this cluster",
                  "--brokers names the cluster that receives the data, and --source the other one");
  }
  if (link.source_cluster_id().empty() || link.source_cluster_id() == source_id) return;
  throw Failure(
      fmt::format("the source is the cluster {}, but link {} mirrors the cluster {}",
                  escape_control(source_id), link.name(), escape_control(link.source_cluster_id())),
      "a link stays with one cluster; create another link for this one");
}

void confirm_reversal(const LinkChangeOptions& options, Context& context,
                      const std::optional<proto::PreviewLinkReply>& preview) {
  if (!preview && !options.no_check) return;
  const std::string text =
      preview ? reversed_topics_text(*preview, context.color() && !context.json())
              : "Each topic that the source has promoted from this cluster becomes a mirror, and\n"
                "discards the records that never reached the source. Their number is unknown.\n";
  if (text.empty()) return;
  print_preface(context, text);
  if (options.dry_run) return;
  context.confirm(options.yes, "Discard these records, and make the topics read-only?",
                  "reversing discards records, and needs confirmation");
}

void change_link(const LinkChangeOptions& options, Context& context) {
  const bool is_update = options.kind == LinkChange::kUpdate;
  if (is_update && options.settings == LinkSettingOptions() && !options.dry_run)
    throw usage_failure("there is nothing to change", "see `moldau link update --help`");
  LinkCalls calls(context, options.name);
  const proto::LinkRecord link = wanted_link(options, calls);
  const auto action = is_update ? AlterLinkRequest::UPDATE : AlterLinkRequest::CREATE;
  calls.alter(action, link, true);
  std::optional<proto::PreviewLinkReply> preview;
  if (needs_link_preview(options)) preview = calls.preview(link);
  if (preview) refuse_wrong_source(context, link, preview->source_cluster_id());
  if (preview && !context.json()) {
    const LinkTextStyle style{.color = context.color(), .wide = options.dry_run};
    print_preface(context, link_preview_text(*preview, link, style) + "\n");
  }
  if (preview && preview->topics().empty()) {
    context.remark(
        "warning: no topic of the source matches. The source hides topics that the link's user may "
        "not describe");
  }
  if (link.reverse()) confirm_reversal(options, context, preview);
  // The link may have changed during the preview and the question.
  if (!options.dry_run) calls.alter(action, is_update ? wanted_link(options, calls) : link);
  if (options.dry_run && preview && !preview->missing_permissions().empty())
    context.end_with(static_cast<int>(Exit::kFailure));
  if (context.json()) {
    return context.print_json({{"name", options.name},
                               {"dry_run", options.dry_run},
                               {"settings", admin::settings_json(link)},
                               {"preview", preview ? link_preview_json(*preview) : Json()}});
  }
  const std::string verb = is_update ? "update" : "create";
  context.print(
      fmt::format("{} link {}\n", options.dry_run ? "would " + verb : verb + "d", options.name));
  if (!options.dry_run && !is_update)
    context.remark("hint: " + calls.command("status") + " shows how far it has got");
}

void set_link_paused(const std::string& name, bool paused, Context& context) {
  LinkCalls calls(context, name);
  proto::LinkRecord link = calls.describe().link();
  link.set_paused(paused);
  calls.alter(AlterLinkRequest::UPDATE, link);
  if (context.json()) return context.print_json({{"name", name}, {"paused", paused}});
  context.print(fmt::format("{} link {}\n", paused ? "paused" : "resumed", name));
}

void delete_link(const LinkNameOptions& options, Context& context) {
  LinkCalls calls(context, options.name);
  const admin::LinkDescription link = calls.describe();
  std::vector<std::string> mirrors;
  for (const admin::MirrorTopic& topic : link.topics()) {
    if (!admin::is_promoted(topic)) mirrors.push_back(topic.name());
  }
  if (!mirrors.empty()) {
    throw Failure(
        fmt::format("link {} cannot be deleted, because it still has mirrors: {}", options.name,
                    quoted_names(mirrors)),
        fmt::format("to keep the topics, run {} or {}. To drop them, run {} and then "
                    "`moldau topic delete`",
                    calls.command("promote"), calls.command("failover"), calls.command("pause")));
  }
  std::vector<std::string> groups;
  for (const auto& group : link.sync().groups()) {
    if (group.source_members() > 0) groups.push_back(group.name());
  }
  if (!groups.empty()) {
    context.remark(
        "warning: these groups still have members at the source, and their offsets will no longer "
        "be copied: " +
        quoted_names(groups));
  }
  if (lacks_promoted_offsets(link)) {
    context.remark(
        fmt::format("warning: the offsets of groups that an update has added may not be copied "
                    "yet, so those groups could skip records. "
                    "`moldau link status {} --wait` waits for them",
                    options.name));
  }
  context.confirm(options.yes,
                  fmt::format("Delete link {}? Its topics, groups and ACLs stay.", options.name),
                  fmt::format("deleting link {} needs confirmation", options.name));
  calls.alter(AlterLinkRequest::DELETE, link.link());
  if (context.json()) return context.print_json({{"name", options.name}, {"deleted", true}});
  context.print(fmt::format("deleted link {}\n", options.name));
}

void add_link_setting_options(CLI::App& command, LinkChange kind, LinkSettingOptions& settings) {
  const auto add_text = [&](const char* name, std::optional<std::string>& value, const char* type,
                            const std::string& about) {
    return command.add_option(name, about)
        ->each([&value](const std::string& text) { value = text; })
        ->type_name(type);
  };
  const auto add_switch = [&](const char* name, std::optional<bool>& value, bool to,
                              const char* about) {
    return command.add_flag_callback(name, [&value, to] { value = to; }, about);
  };
  add_text("--source", settings.source, "HOST:PORT,...",
           "The source's bootstrap servers, as the brokers reach them")
      ->required(kind != LinkChange::kUpdate);
  add_text("--credentials", settings.credentials, "NAME",
           "Connect with the client properties in NAME.properties, which every broker has in "
           "moldau.link.credentials.dir");
  add_pattern_option(command, "--topics", settings.topics,
                     kind == LinkChange::kReverse
                         ? "Mirror the topics that match; * stands for any characters (default: *)"
                         : "Mirror the topics that match; * stands for any characters")
      ->required(kind == LinkChange::kCreate);
  add_pattern_option(command, "--exclude-topics", settings.excluded_topics,
                     "Leave out the topics that match");
  add_pattern_option(command, "--groups", settings.groups,
                     "Copy the offsets of the consumer groups that match");
  add_pattern_option(command, "--exclude-groups", settings.excluded_groups,
                     "Leave out the groups that match");
  CLI::Option* no_acls = add_switch("--no-acls", settings.acls, false, "Do not copy ACLs");
  CLI::Option* forward = add_switch("--forward-writes", settings.forward_writes, true,
                                    "Forward writes to the source until a topic is promoted");
  CLI::Option* tier = add_switch("--tier-mirrors", settings.tier_mirrors, true,
                                 "Turn tiered storage on for the mirrors that are not compacted");
  if (kind == LinkChange::kUpdate) {
    add_switch("--no-tier-mirrors", settings.tier_mirrors, false, "Do not tier further mirrors")
        ->excludes(tier);
    add_switch("--acls", settings.acls, true, "Copy ACLs")->excludes(no_acls);
    add_switch("--no-forward-writes", settings.forward_writes, false, "Refuse writes to mirrors")
        ->excludes(forward);
  }
  add_text("--throttle", settings.throttle, "RATE",
           "Limit the bytes that each broker copies per second, as in 50MB, or none");
}

void add_link_change(CLI::App& link, Context& context, LinkChange kind, const std::string& name,
                     const std::string& about, const std::string& footer) {
  auto options = std::make_shared<LinkChangeOptions>();
  options->kind = kind;
  CLI::App* command = add_leaf(link, context, name, about, options, change_link);
  add_link_name(*command, options->name);
  add_link_setting_options(*command, kind, options->settings);
  command->add_flag("--dry-run", options->dry_run,
                    "List what would be mirrored and which permissions are missing, and change "
                    "nothing. The exit status is 1 if one is missing");
  command->add_flag("--no-check", options->no_check,
                    "Do not contact the source first, so that it may be down");
  if (kind != LinkChange::kCreate)
    command->add_flag("-y,--yes", options->yes, "Do not ask before records are discarded");
  command->footer(footer);
}

template <class Run>
CLI::App* add_link_leaf(CLI::App& link, Context& context, const std::string& name,
                        const std::string& about, const std::shared_ptr<LinkNameOptions>& options,
                        Run run) {
  CLI::App* command = add_leaf(link, context, name, about, options, run);
  add_link_name(*command, options->name);
  return command;
}

}  // namespace

void add_link_commands(CLI::App& root, Context& context) {
  CLI::App& link =
      *root.add_subcommand("link", "Mirror another cluster, to migrate or for disaster recovery");
  link.require_subcommand(1);
  add_link_change(
      link, context, LinkChange::kCreate, "create",
      "Start to mirror topics, group offsets and ACLs from Apache Kafka or Moldau",
      "Example: moldau link create old --source kafka.example:9092 --topics '*' --groups '*'");
  add_link_status_commands(link, context);
  add_link_mirror_commands(link, context);
  add_link_change(link, context, LinkChange::kReverse, "reverse",
                  "Make a former source the mirror of the cluster that took over its topics",
                  "Run it against the former source. It copies only the difference.\n"
                  "Example: moldau link reverse back -b east:9092 --source west:9092 --groups '*'");
  add_link_change(link, context, LinkChange::kUpdate, "update", "Change a link's settings",
                  "Each option replaces its setting, and an empty value clears it.\n"
                  "Example: moldau link update old --throttle 50MB --exclude-topics 'tmp-*'");
  const auto options = std::make_shared<LinkNameOptions>();
  for (const bool paused : {true, false}) {
    add_link_leaf(
        link, context, paused ? "pause" : "resume",
        paused ? "Stop copying and forwarding until the link is resumed" : "Continue a paused link",
        options, [paused](const LinkNameOptions& given, Context& in) {
          set_link_paused(given.name, paused, in);
        });
  }
  add_link_leaf(link, context, "delete", "Delete a link whose topics are all promoted", options,
                delete_link)
      ->add_flag("-y,--yes", options->yes, "Do not ask for confirmation");
  // It comes last, because a subcommand inherits the footer that its parent has so far.
  link.footer(
      "These commands run against the cluster that receives the data. A migration takes four:\n"
      "  moldau link create old --source kafka.example:9092 --topics '*' --groups '*'\n"
      "  moldau link status old --wait\n"
      "  moldau link verify old\n"
      "  moldau link promote old");
}

}  // namespace cli
