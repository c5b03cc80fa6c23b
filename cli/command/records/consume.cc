// moldau consume: records become lines.
#include <fmt/format.h>

#include "cli/client/interrupt.h"
#include "cli/command/context.h"
#include "cli/command/leaf.h"
#include "cli/command/records/consume_plan.h"
#include "cli/command/records/consume_queue.h"
#include "cli/command/records/consume_topics.h"
#include "cli/command/records/printer.h"
#include "cli/command/records/topic_selection.h"
#include "cli/text/shared.h"
#include "common/text/offset_spec.h"

namespace cli {
namespace {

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
  note_odd_positions(options, span, context);
  Printer printer(options, context);
  if (printer.enough()) return;
  if (!options.group.empty() && !options.partitions.empty()) {
    throw usage_failure(
        "--partition cannot be combined with --group, because the group assigns the partitions");
  }
  if (!options.group.empty() && !options.resume.empty()) {
    throw usage_failure("--resume cannot be combined with --group",
                        "a group continues at its committed offsets by itself");
  }
  catch_interrupts();
  try {
    TopicSelection selection(context, options.topics, options.regex);
    if (!options.queue) return consume_topics(options, span, selection, printer, context);
    const DelayedSigpipe until_the_group_is_left;
    consume_queue(options, selection, printer, context);
  } catch (const Interrupted&) {
    // Ctrl-C is how one stops.
  } catch (const Failure&) {
    printer.close();
    throw;
  }
}

void add_consume_group_options(CLI::App& command, ConsumeOptions& options) {
  CLI::Option* group =
      command
          .add_option("-g,--group", options.group,
                      "Join this consumer group, and continue from its committed offsets")
          ->type_name("GROUP");
  command.add_flag("--no-commit", options.no_commit, "Do not commit offsets");
  command.add_flag(
      "--queue", options.queue,
      "Treat GROUP as a share group, and acknowledge each record once it is delivered");
  command
      .add_flag("--wait-for-reader", options.wait_for_reader,
                "Never commit or acknowledge a record that is still in the output pipe. "
                "A caller that reads only after the exit then blocks the command")
      ->needs(group);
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
  add_logical_option(command, options.logical,
                     "Decode, and print Avro's decimals, dates and times as people write them "
                     "(default on a terminal); --logical=false prints Avro's JSON encoding");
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
  command->add_option("--resume", options->resume, "Continue where an interrupted run stopped")
      ->type_name("POSITION");
  add_repeatable(*command, "-p,--partition", options->partitions, "Read only this partition", "N");
  add_consume_group_options(*command, *options);
  command->add_option("-n,--count", options->count, "Exit after N records")
      ->type_name("N")
      ->check(CLI::Range(std::int64_t{0}, INT64_MAX));
  command->add_flag("-e,--exit-at-end", options->exit_at_end,
                    "Exit at the current end of each partition, or when a queue is empty");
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
