#include "gateway/proxy/consumer_request.h"

#include <re2/re2.h>

#include <algorithm>
#include <limits>
#include <memory>

#include "common/base/text.h"
#include "common/text/json_slices.h"
#include "gateway/proxy/limits.h"
#include "gateway/proxy/members.h"

namespace gateway::proxy {
namespace {

// One is added to a committed offset, which must not overflow.
constexpr std::int64_t kOffsetMax = std::numeric_limits<std::int64_t>::max() - 1;

client::TopicPartition partition_in(const Members& entry) {
  entry.require("topic");
  entry.require("partition");
  std::string topic = entry.text("topic").value_or("");
  if (!is_topic_name(topic)) entry.refuse("topic", "is not the name of a topic");
  const std::int64_t partition = entry.integer("partition", 0, kInt32Max).value_or(0);
  return {std::move(topic), static_cast<std::int32_t>(partition)};
}

OffsetReset offset_reset_in(const Members& body) {
  const std::string name = base::to_lower(body.text("auto.offset.reset").value_or("latest"));
  if (name == "earliest" || name == "smallest") return OffsetReset::kEarliest;
  if (name == "latest" || name == "largest") return OffsetReset::kLatest;
  if (name != "none") body.refuse("auto.offset.reset", "must be earliest, latest or none");
  return OffsetReset::kNone;
}

std::function<bool(const std::string&)> compile_pattern(const Members& body,
                                                        const std::string& pattern) {
  if (pattern.size() > kPatternBytesMax) {
    body.refuse("topic_pattern", "is longer than " + std::to_string(kPatternBytesMax) + " bytes");
    return nullptr;
  }
  RE2::Options options;
  options.set_log_errors(false);
  options.set_max_mem(kPatternMemoryMax);
  const auto compiled = std::make_shared<const RE2>(pattern, options);
  if (!compiled->ok())
    body.refuse("topic_pattern", "is not a regular expression of RE2: " + compiled->error());
  return [compiled](const std::string& topic) { return RE2::FullMatch(topic, *compiled); };
}

}  // namespace

Try<ConsumerConfig> parse_consumer_config(std::string_view text) {
  Verdict verdict(42204);
  const Members body = Members::of_body(base::trim(text).empty() ? "{}" : text, verdict);
  ConsumerConfig config;
  // Early clients call the name "id".
  config.name = body.text("name").value_or(body.text("id").value_or(""));
  // A client would drop the names . and .. from the instance's URL.
  if (config.name.size() > kNameBytesMax || config.name == "." || config.name == "..") {
    body.refuse("name", "must have at most " + std::to_string(kNameBytesMax) +
                            " bytes, and must not be . or ..");
  }
  const auto format = parse_format(body.text("format").value_or("binary"));
  if (!format) body.refuse("format", "must be " + std::string(kFormatNames));
  config.format = format.value_or(Format::kBinary);
  config.reset = offset_reset_in(body);
  // Strimzi's bridge has the second name, which is also the name in Kafka.
  config.commits_automatically = body.boolean("auto.commit.enable")
                                     .value_or(body.boolean("enable.auto.commit").value_or(true));
  const std::string isolation = body.text("isolation.level").value_or("read_uncommitted");
  config.reads_committed = isolation == "read_committed";
  if (!config.reads_committed && isolation != "read_uncommitted")
    body.refuse("isolation.level", "must be read_committed or read_uncommitted");
  if (const auto timeout = body.integer("consumer.request.timeout.ms", 0, kInt32Max))
    config.poll_timeout = std::chrono::milliseconds(*timeout);
  return verdict.on(std::move(config));
}

Try<Subscription> parse_subscription(std::string_view text) {
  Verdict verdict(422);
  const Members body = Members::of_body(text, verdict);
  Subscription subscription;
  for (const std::string_view element : body.list("topics", kSubscribedTopicsMax)) {
    subscription.topics.push_back(text::json_content(element).value_or(""));
    if (!element.starts_with('"') || !is_topic_name(subscription.topics.back()))
      body.refuse("topics", "has an element that is not the name of a topic");
  }
  std::ranges::sort(subscription.topics);
  const auto repeated = std::ranges::unique(subscription.topics);
  subscription.topics.erase(repeated.begin(), repeated.end());
  const auto pattern = body.text("topic_pattern");
  if (pattern && !subscription.topics.empty())
    verdict.refuse(40903, "A subscription has either topics or a topic_pattern, but not both.");
  if (!pattern && !body.raw("topics"))
    verdict.refuse("A subscription needs the member topics or topic_pattern.");
  subscription.pattern_text = pattern;
  if (pattern) subscription.pattern = compile_pattern(body, *pattern);
  return verdict.on(std::move(subscription));
}

Try<Partitions> parse_partitions(std::string_view text) {
  Verdict verdict(422);
  const Members body = Members::of_body(text, verdict);
  body.require("partitions");
  Partitions partitions;
  for (const Members& entry : body.objects("partitions", kListedPartitionsMax))
    partitions.insert(partition_in(entry));
  return verdict.on(std::move(partitions));
}

Try<std::optional<client::CommittedOffsets>> parse_commit(std::string_view text) {
  Verdict verdict(422);
  const Members body = Members::of_body(base::trim(text).empty() ? "{}" : text, verdict);
  std::optional<client::CommittedOffsets> offsets;
  if (body.raw("offsets")) offsets.emplace();
  // Committing all positions instead could skip records that the client has not processed.
  if (!offsets) body.allow_only({"offsets"});
  for (const Members& entry : body.objects("offsets", kListedPartitionsMax)) {
    client::CommittedOffset& offset = (*offsets)[partition_in(entry)];
    entry.require("offset");
    // A client can list every record that it has processed, in any order.
    offset.offset =
        std::max(offset.offset, entry.integer("offset", -1, kOffsetMax).value_or(0) + 1);
    offset.metadata = entry.text("metadata").value_or("");
    if (offset.metadata.size() > kOffsetMetadataBytesMax)
      entry.refuse("metadata",
                   "is longer than " + std::to_string(kOffsetMetadataBytesMax) + " bytes");
  }
  return verdict.on(std::move(offsets));
}

Try<Seek> parse_seek(std::string_view text) {
  Verdict verdict(422);
  const Members body = Members::of_body(text, verdict);
  if (!body.raw("timestamps")) body.require("offsets");
  Seek seek;
  for (const Members& entry : body.objects("offsets", kListedPartitionsMax)) {
    entry.require("offset");
    const client::TopicPartition where = partition_in(entry);
    seek.offsets[where] = entry.integer("offset", 0, kOffsetMax).value_or(0);
  }
  for (const Members& entry : body.objects("timestamps", kListedPartitionsMax)) {
    entry.require("timestamp");
    const client::TopicPartition where = partition_in(entry);
    seek.times[where] = entry.timestamp("timestamp").value_or(0);
  }
  return verdict.on(std::move(seek));
}

}  // namespace gateway::proxy
