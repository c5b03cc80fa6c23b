#include "cli/command/records/consume_queue.h"

#include <chrono>
#include <cstdio>
#include <tuple>

#include "cli/client/cluster.h"
#include "cli/client/interrupt.h"
#include "cli/command/topics/topic_lookup.h"
#include "common/cli/table.h"
#include "common/client/share/share_consumer.h"

namespace cli {
namespace {

void print_from_queue(client::ShareConsumer& consumer, Printer& printer, Context& context) {
  context.require_reader();
  Cluster::value_of(
      context.cluster().run(consumer.wait(std::chrono::milliseconds(250), printer.wanted_count())));
  const Try<void> read = consumer.read(
      [&](const Message& message, std::int16_t /*count*/) { return printer.show(message); });
  printer.flush();
  // A warning flushes too, and ignores a failure that a later flush does not repeat.
  if (std::ferror(stdout) != 0) throw Failure("cannot write to the standard output");
  consumer.accept();
  Cluster::value_of(read);
}

}  // namespace

void consume_queue(const std::string& group, bool exits_when_drained, TopicSelection& selection,
                   Printer& printer, Context& context) {
  // The group would wait for a topic that does not exist.
  for (const std::string& name : selection.topics()) std::ignore = find_topic(context, name);
  Cluster& cluster = context.cluster();
  client::ShareConsumer consumer(
      cluster.client(), group, selection.topics(),
      [&](const std::string& text) { context.remark("warning: " + escape_control(text)); });
  try {
    while (!interrupted() && !printer.enough() && !(exits_when_drained && consumer.is_drained())) {
      if (!exits_when_drained && !selection.find_new().empty())
        consumer.subscribe(selection.topics());
      print_from_queue(consumer, printer, context);
    }
  } catch (const Interrupted&) {
    // The records that were printed still have to be acknowledged.
  } catch (const Failure&) {
    std::ignore = cluster.run(consumer.close());
    throw;
  }
  Cluster::value_of(cluster.run(consumer.close()));
}

}  // namespace cli
