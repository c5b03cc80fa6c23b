// moldau consume: records become lines.
#include <fmt/format.h>

#include <algorithm>

#include "cli/client/fetcher.h"
#include "cli/client/group_member.h"
#include "cli/client/group_offsets.h"
#include "cli/client/interrupt.h"
#include "cli/command/context.h"
#include "cli/command/leaf.h"
#include "cli/command/records/consume_plan.h"
#include "cli/command/records/consume_queue.h"
#include "cli/command/records/printer.h"
#include "cli/command/records/topic_selection.h"
#include "cli/command/topics/topic_lookup.h"
#include "cli/text/message_format.h"
#include "cli/text/shared.h"
#include "common/text/offset_spec.h"

namespace cli {
namespace {

using std::chrono::milliseconds;

Fetcher make_fetcher(const ConsumeOptions& options, Context& context, milliseconds long_poll) {
  return Fetcher(context.cluster(),
                 {.read_committed = options.isolation != "uncommitted", .long_poll = long_poll},
                 [&context](const std::string& text) { context.remark("warning: " + text); });
}

// Without a group: all partitions, from where the options say.
void consume_alone(const ConsumeOptions& options, const Span& span, TopicSelection& selection,
                   Printer& printer, Context& context) {
  Fetcher fetcher = make_fetcher(options, context, milliseconds(500));
  const auto assign = [&](const std::vector<std::string>& names, const Span& from) {
    for (const std::string& name : names) {
      const TopicInfo topic = find_topic(context, name);
      Planner(context.cluster(), options, from)
          .assign(fetcher, topic, partitions_in(topic, options.partitions), {});
    }
  };
  assign(selection.topics(), span);
  while (!fetcher.finished() && !printer.enough()) {
    context.require_reader();
    // All records of a topic that is created meanwhile are new.
    if (!options.exit_at_end && !span.until) assign(selection.find_new(), {});
    fetcher.poll(milliseconds(1000), [&](const Message& message) { return printer.show(message); });
    printer.flush();
  }
}

// As a member of a group: the partitions that it is given, from the committed offsets on.
class GroupConsumer {
 public:
  GroupConsumer(const ConsumeOptions& options, const Span& span, TopicSelection& selection,
                Printer& printer, Context& context)
      : options_(options),
        span_(span),
        selection_(selection),
        printer_(printer),
        context_(context),
        fetcher_(make_fetcher(options, context, milliseconds(250))),
        planner_(context.cluster(), options, span),
        member_(context.cluster(), options.group, selection.topics()) {}

  void run() {
    try {
      join();
      while (!printer_.enough() && !(bounded_ && fetcher_.finished())) step();
      store();
    } catch (const Interrupted&) {
      store();
    }
  }

 private:
  void join() {
    fetcher_.clear();
    shown_.clear();
    Assignment assignment = member_.join();
    Cluster& cluster = context_.cluster();
    auto stored = Cluster::value_of(
        cluster.run(client::fetch_start_offsets(cluster.client(), options_.group, assignment)));
    for (const auto& [name, partitions] : assignment) {
      planner_.assign(fetcher_, context_.cluster().topic(name), partitions, stored);
    }
    next_commit_ = Deadline::in(kCommitInterval);
    bounded_ = options_.exit_at_end || span_.until.has_value();
  }

  void step() {
    context_.require_reader();
    fetcher_.poll(milliseconds(250),
                  [&](const Message& message) { return printer_.show(message); });
    printer_.flush();
    shown_ = fetcher_.offsets();
    if (next_commit_.passed() && !store()) return join();
    const bool has_new_topics = !bounded_ && !selection_.find_new().empty();
    if (has_new_topics) member_.subscribe(selection_.topics());
    if (has_new_topics || !member_.beat()) {
      store();
      join();
    }
  }

  // Commits what was printed. False when our place in the group is lost.
  bool store() {
    printer_.flush();
    shown_ = fetcher_.offsets();
    next_commit_ = Deadline::in(kCommitInterval);
    if (options_.no_commit || shown_ == committed_) return true;
    bool kept = member_.commit(shown_);
    if (kept) committed_ = shown_;
    return kept;
  }

  static constexpr milliseconds kCommitInterval{5000};
  const ConsumeOptions& options_;
  Span span_;
  TopicSelection& selection_;
  Printer& printer_;
  Context& context_;
  Fetcher fetcher_;
  Planner planner_;
  GroupMember member_;
  client::CommittedOffsets shown_;
  client::CommittedOffsets committed_;
  Deadline next_commit_ = Deadline::in(kCommitInterval);
  bool bounded_ = false;
};

void check_queue_options(const ConsumeOptions& options) {
  if (options.group.empty())
    throw usage_failure("--queue needs the name of a share group", "add --group");
  const auto refuse = [&](std::string_view option, std::string hint) {
    throw usage_failure(fmt::format("{} cannot be combined with --queue", option), std::move(hint));
  };
  const auto from = text::parse_offset_spec(options.from, Context::now());
  const bool is_beginning = from && from->kind == text::OffsetSpec::Kind::kBeginning;
  if (!options.offsets.empty() || (!options.from.empty() && !is_beginning)) {
    refuse(options.offsets.empty() ? "--from " + options.from : "--offset",
           "a new share group takes --from beginning, and `moldau group seek` moves any other");
  }
  if (!options.to.empty()) refuse("--to", "stop with --count or --exit-at-end");
  if (options.no_commit) refuse("--no-commit", "to only look at the records, leave out --group");
  if (!options.isolation.empty())
    refuse("--isolation", "the group's config share.isolation.level decides");
}

void consume(const ConsumeOptions& options, Context& context) {
  if (options.queue) check_queue_options(options);
  Span span = span_of(options);
  Printer printer(options, context);
  if (printer.enough()) return;
  if (!options.group.empty() && !options.partitions.empty()) {
    throw usage_failure(
        "--partition cannot be combined with --group, because the group assigns the partitions");
  }
  catch_interrupts();
  try {
    TopicSelection selection(context, options.topics, options.regex);
    if (options.group.empty()) {
      consume_alone(options, span, selection, printer, context);
    } else {
      const DelayedSigpipe until_the_group_is_left;
      if (options.queue) {
        consume_queue(options, selection, printer, context);
      } else {
        GroupConsumer(options, span, selection, printer, context).run();
      }
    }
  } catch (const Interrupted&) {
    // Ctrl-C is how one stops; what was read is printed.
  } catch (const Failure&) {
    printer.flush();
    throw;
  }
}

void add_consume_group_options(CLI::App& command, ConsumeOptions& options) {
  command
      .add_option("-g,--group", options.group,
                  "Join this consumer group, and continue from its committed offsets")
      ->type_name("GROUP");
  command.add_flag("--no-commit", options.no_commit, "Do not commit offsets");
  command.add_flag("--queue", options.queue,
                   "Treat GROUP as a share group, and acknowledge each record once it is written");
}

void add_decode_options(CLI::App& command, ConsumeOptions& options) {
  const auto add = [&](const char* name, bool& to, const char* about) {
    return command.add_flag(name, to, about)->group("Schemas");
  };
  add("-d,--decode", options.decode, "Print keys and values that name a registered schema as JSON");
  command.add_option("--decode-only", options.decode_only, "Decode only this part of each record")
      ->check(CLI::IsMember({"key", "value"}))
      ->group("Schemas");
  add("--plain-unions", options.plain_unions,
      "Decode, and print the value of an Avro union without the object that names its type");
  add_registry_option(command, options.registry);
}

}  // namespace

void add_consume_command(CLI::App& root, Context& context) {
  auto options = std::make_shared<ConsumeOptions>();
  CLI::App* command =
      add_leaf(root, context, "consume", "Print the records of topics", options, consume);
  command
      ->add_option("TOPIC", options->topics,
                   "The topics to read, as names or as patterns such as 'orders-*'")
      ->required();
  command->add_flag("-r,--regex", options->regex, "Treat each TOPIC as a regular expression");
  add_repeatable(*command, "-o,--offset", options->offsets,
                 "Start at beginning (default), end, stored, offset N, the last N records (-N) or "
                 "s@TIME; stop at e@TIME",
                 "WHERE");
  command->add_option("--from", options->from, "Start at this time, at the beginning or at the end")
      ->type_name("TIME");
  command->add_option("--to", options->to, "Stop at this time")->type_name("TIME");
  add_repeatable(*command, "-p,--partition", options->partitions, "Read only this partition", "N");
  add_consume_group_options(*command, *options);
  command->add_option("-n,--count", options->count, "Exit after N records")
      ->type_name("N")
      ->check(CLI::Range(std::int64_t{0}, INT64_MAX));
  command->add_flag("-e,--exit-at-end", options->exit_at_end,
                    "Exit at the current end of each partition");
  command
      ->add_option("-f,--format", options->format,
                   "Print text (default), json, csv, or a format string with the fields below")
      ->type_name("FORMAT");
  add_repeatable(*command, "--columns", options->columns,
                 "The CSV columns: fields of the value, @key, @value, @topic, @partition, @offset "
                 "or @timestamp",
                 "A,B")
      ->delimiter(',');
  command->add_flag("--keys", options->keys, "Print the key and a tab before the value");
  command->add_flag("--headers", options->headers, "Print the headers and a tab before the rest");
  command
      ->add_option("--isolation", options->isolation,
                   "The isolation level; uncommitted includes open and aborted transactions")
      ->check(CLI::IsMember({"committed", "uncommitted"}));
  add_decode_options(*command, *options);
  command->footer(
      "Formats: %t topic, %p partition, %o offset, %k key, %v value, %h headers, %T timestamp in\n"
      "ms, %d timestamp as a date, %K %V sizes of key and value (-1: null), %e leader epoch, %%;\n"
      "\\n \\t \\r \\0 \\\\ \\xHH. A line ends after each record unless there is a \\n or a \\c at "
      "the end.\n"
      "Times: 2026-01-31, 2026-01-31T12:00:00Z, 15m or 2h or 7d (ago), seconds or ms since 1970.\n"
      "Examples:\n"
      "  moldau consume orders -o -10 -e -f '%p %o %k %v'\n"
      "  moldau consume orders --from 1h --format json | jq .value\n"
      "  moldau consume orders -g billing\n"
      "  moldau consume jobs -g workers --queue");
}

}  // namespace cli
