// Every body of the REST Proxy API is either refused with a 4xx code and a sentence, or has values
// that are safe to use.
#include <string>
#include <string_view>

#include "common/base/check.h"
#include "common/text/json_slices.h"
#include "gateway/proxy/consumer_request.h"
#include "gateway/proxy/limits.h"
#include "gateway/proxy/links.h"
#include "gateway/proxy/members.h"
#include "gateway/proxy/produce_request.h"

namespace fuzz {
namespace {

namespace proxy = gateway::proxy;

template <class T>
bool is_accepted(const gateway::Try<T>& parsed) {
  if (!parsed) CHECK(parsed.error().status() / 100 == 4 && parsed.error().message.ends_with('.'));
  return parsed.has_value();
}

void check_record(const proxy::RecordToEncode& each) {
  CHECK(each.record.partition.value_or(0) >= 0 && each.record.timestamp.value_or(0) >= 0);
  for (const auto& json : {each.key, each.value}) {
    if (!json) continue;
    CHECK(text::is_json(*json) && *json != "null");
    CHECK(text::is_json(proxy::encode_plain(proxy::Format::kJson, *json).value()));
    CHECK(proxy::encode_plain(proxy::Format::kText, *json).has_value());
    CHECK(proxy::encode_plain(proxy::Format::kBinary, *json).value_or("").size() < json->size());
  }
}

void check_v3_record(const gateway::Try<proxy::V3Record>& record) {
  if (!is_accepted(record)) return;
  check_record(record->data);
  for (const auto& encoding : {record->key, record->value}) {
    if (encoding && encoding->schema_text)
      CHECK(encoding->format && proxy::schema_type_of(*encoding->format));
  }
}

void check_consumer_requests(std::string_view input) {
  if (const auto config = proxy::parse_consumer_config(input); is_accepted(config))
    CHECK(config->name.size() <= proxy::kNameBytesMax);
  if (const auto subscription = proxy::parse_subscription(input); is_accepted(subscription)) {
    for (const std::string& topic : subscription->topics) CHECK(proxy::is_topic_name(topic));
    if (subscription->pattern && subscription->pattern("orders"))
      CHECK(subscription->topics.empty());
  }
  if (const auto partitions = proxy::parse_partitions(input); is_accepted(partitions)) {
    for (const auto& [topic, index] : *partitions) CHECK(proxy::is_topic_name(topic) && index >= 0);
  }
  if (const auto offsets = proxy::parse_commit(input); is_accepted(offsets) && *offsets) {
    for (const auto& [where, offset] : **offsets) CHECK(offset.offset >= 0);
  }
  if (const auto seek = proxy::parse_seek(input); is_accepted(seek)) {
    for (const auto& [where, offset] : seek->offsets) CHECK(offset >= 0);
    for (const auto& [where, time] : seek->times) CHECK(time >= 0);
  }
}

}  // namespace

void fuzz_proxy_request(std::string_view input) {
  check_consumer_requests(input);
  for (const proxy::Format format : {proxy::Format::kJson, proxy::Format::kAvro}) {
    const auto request = proxy::parse_v2_request(input, format);
    if (!is_accepted(request)) continue;
    CHECK(!request->records.empty());
    for (const proxy::RecordToEncode& each : request->records) check_record(each);
  }
  check_v3_record(proxy::parse_v3_record(input));
  if (const auto batch = proxy::parse_v3_batch(input); is_accepted(batch)) {
    CHECK(batch->ids.size() == batch->records.size());
    for (const auto& record : batch->records) check_v3_record(record);
  }
  for (const char* name : {"host", "forwarded", "x-forwarded-prefix"}) {
    const std::string url = proxy::base_url({.headers = {{name, std::string(input)}}}, false);
    CHECK(url.starts_with("http") && url.find_first_of("\"<>@?# \r\n") == std::string::npos);
  }
}

}  // namespace fuzz
