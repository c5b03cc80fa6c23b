#include "cli/command/records/consume_queue.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "cli/client/cluster.h"
#include "cli/client/interrupt.h"
#include "cli/command/records/queue_end.h"
#include "cli/command/topics/topic_lookup.h"
#include "common/admin/configs.h"
#include "common/admin/share_groups.h"
#include "common/cli/table.h"
#include "common/client/offsets.h"
#include "common/client/share/queue_calls.h"
#include "common/client/share/share_consumer.h"

namespace cli {
namespace {

using Reach = RecordOutput::Reach;

// Prints the records of a share group, and accepts those that the output's reader has taken.
class QueuePrinter {
 public:
  QueuePrinter(client::ShareConsumer& consumer, Printer& printer, Context& context)
      : consumer_(consumer), printer_(printer), output_(printer.output()), context_(context) {}

  // It takes new records only when the reader has taken the others, and keeps their locks
  // meanwhile.
  void step() {
    context_.require_reader();
    Cluster& cluster = context_.cluster();
    if (output_.empty() && !output_.has_unread_records()) {
      delivery_count_ = 0;
      Cluster::value_of(
          cluster.run(consumer_.wait(std::chrono::milliseconds(250), wanted_count())));
    } else if (output_.stalled_for() < kReaderStallMax) {
      Cluster::value_of(cluster.run(consumer_.keep_locks()));
    }
    Try<void> read;
    if (!printer_.enough()) {
      read = consumer_.read([this](const Message& message, std::int16_t count) {
        delivery_count_ = std::max(delivery_count_, count);
        while (output_.is_full() && !interrupted()) output_.write();
        return printer_.show(message) && !interrupted();
      });
    }
    printer_.flush();
    if (output_.empty()) output_.await_reader();
    accept(Reach::kRead);
    Cluster::value_of(read);
  }

  void accept(Reach reach) {
    client::CommittedOffsets unused;
    const std::int64_t count = output_.take(reach, unused);
    accepted_count_ += count;
    consumer_.accept(count);
  }

  std::int64_t accepted_count() const { return accepted_count_; }

  void finish() {
    accept(Reach::kRead);
    if (!output_.has_unread_records()) return;
    context_.remark(
        fmt::format("note: the records that are still in the pipe return to the queue, unless they "
                    "have reached share.delivery.count.limit. Their delivery count is at most {}",
                    delivery_count_));
  }

 private:
  // A record that returns unread has used up one of its deliveries. A pipe therefore gets no more
  // records at once than its reader has already taken.
  std::int64_t wanted_count() const {
    if (!output_.is_pipe()) return printer_.wanted_count();
    return std::min(printer_.wanted_count(), std::max<std::int64_t>(accepted_count_, 1));
  }

  client::ShareConsumer& consumer_;
  Printer& printer_;
  RecordOutput& output_;
  Context& context_;
  std::int64_t accepted_count_ = 0;
  std::int16_t delivery_count_ = 0;  // It is the highest one among the latest records.
};

// Counts the records of the partitions in which the group has not started yet.
std::int64_t count_unstarted(Cluster& cluster, const client::TopicInfo& topic,
                             const admin::GroupOffsets& offsets) {
  std::vector<std::size_t> unstarted;
  for (std::size_t i = 0; i < topic.partitions.size(); ++i) {
    const auto found = offsets.find({topic.name, static_cast<std::int32_t>(i)});
    if (found == offsets.end() ||
        (found->second.error == wire::ErrorCode::kNone && !found->second.committed)) {
      unstarted.push_back(i);
    }
  }
  if (unstarted.empty()) return 0;
  const auto starts =
      cluster.run(client::list_offsets_leniently(cluster.client(), topic, client::kEarliest));
  const auto ends =
      cluster.run(client::list_offsets_leniently(cluster.client(), topic, client::kLatest));
  std::int64_t count = 0;
  for (const std::size_t i : unstarted) {
    if (const auto start = starts[i], end = ends[i]; start && end) count += *end - *start;
  }
  return count;
}

// The consumer reports the errors that matter, so this reports none.
void warn_of_skipped(const std::string& group, const std::vector<client::TopicInfo>& topics,
                     Context& context) {
  Cluster& cluster = context.cluster();
  const auto offsets = cluster.run(admin::fetch_start_offsets(cluster.client(), group));
  if (!offsets) return;
  std::int64_t count = 0;
  for (const client::TopicInfo& topic : topics) count += count_unstarted(cluster, topic, *offsets);
  if (count == 0) return;
  const auto configs = cluster.run(admin::describe_configs(
      cluster.client(), {admin::ConfigResource::Kind::kGroup, group}, {"share.auto.offset.reset"}));
  const bool is_known = configs && configs->size() == 1;
  if (is_known && configs->front().value != "latest") return;
  context.remark(
      fmt::format("warning: group {} starts at the end and skips {}{}", escape_control(group),
                  counted(count, "existing record"),
                  is_known ? "" : ", unless its share.auto.offset.reset says otherwise"));
  context.remark("hint: `moldau group seek` moves it back, and a new group takes --from beginning");
}

// The group would wait for a topic that does not exist, so that is an error here.
void prepare_queues(const ConsumeOptions& options, const std::vector<std::string>& names,
                    Context& context) {
  std::vector<client::TopicInfo> topics;
  topics.reserve(names.size());
  for (const std::string& name : names) topics.push_back(find_topic(context, name));
  if (options.from.empty()) return warn_of_skipped(options.group, topics, context);
  client::Client& kafka = context.cluster().client();
  for (const client::TopicInfo& topic : topics) {
    const client::Queue queue{options.group, std::make_shared<client::TopicInfo>(topic)};
    Cluster::value_of(context.cluster().run(kafka.retry(kafka.deadline(), [&](base::Instant until) {
      return client::try_subscribe(kafka, queue, until, /*reads_existing=*/true);
    })));
  }
}

}  // namespace

void consume_queue(const ConsumeOptions& options, TopicSelection& selection, Printer& printer,
                   Context& context) {
  prepare_queues(options, selection.topics(), context);
  Cluster& cluster = context.cluster();
  client::ShareConsumer consumer(
      cluster.client(), options.group, selection.topics(),
      [&](const std::string& text) { context.remark("warning: " + escape_control(text)); });
  const DelayedSigpipe until_the_group_is_left;
  QueuePrinter queue(consumer, printer, context);
  const RecordOutput& output = printer.output();
  QueueEnd end(cluster, options.group);
  const auto is_done = [&] {
    return output.empty() && (!output.has_unread_records() || output.is_reader_gone({})) &&
           (printer.enough() || (options.exit_at_end && end.is_reached(consumer, selection.topics(),
                                                                       queue.accepted_count())));
  };
  try {
    while (!interrupted() && !is_done()) {
      if (const auto found =
              options.exit_at_end ? std::vector<std::string>() : selection.find_new();
          !found.empty()) {
        prepare_queues(options, found, context);
        consumer.subscribe(selection.topics());
      }
      queue.step();
      if ((options.exit_at_end || options.count >= 0) && printer.counts_pipe_as_delivered())
        queue.accept(Reach::kWritten);
    }
  } catch (const Interrupted&) {
    // The records that were printed still have to be acknowledged.
  } catch (const Failure&) {
    queue.finish();
    std::ignore = cluster.run(consumer.close());
    throw;
  }
  printer.close();
  if (interrupted()) output.wait_shortly_for_reader();
  queue.finish();
  Cluster::value_of(cluster.run(consumer.close()));
  if (interrupted() || printer.enough()) return;
  for (const std::string& text : end.warnings()) context.remark("warning: " + text);
}

}  // namespace cli
