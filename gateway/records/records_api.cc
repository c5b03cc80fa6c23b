#include "gateway/records/records_api.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "gateway/records/event_stream.h"
#include "gateway/records/openapi.h"
#include "gateway/records/produce.h"
#include "gateway/records/produce_request.h"
#include "gateway/records/scan.h"
#include "gateway/records/watch.h"

namespace gateway {
namespace {

// --- producing

io::Task<Try<void>> encode_parts(SchemaSource& schemas, Call& call, SchemaChoice choice, Part part,
                                 std::vector<client::OutgoingRecord>& records,
                                 EncodingBudget& budget) {
  const std::string subject = choice.subject.value_or(subject_of(call.path("topic"), part));
  const auto found =
      co_await (choice.id ? schemas.by_id(*call.caller, *choice.id, subject)
                          : schemas.by_subject(*call.caller, subject, choice.version));
  if (!found) co_return std::unexpected(found.error());
  const schema::CodecOptions options{.message_name = choice.message_name};
  for (std::size_t i = 0; i < records.size(); ++i) {
    std::optional<std::string>& bytes = part == Part::kKey ? records[i].key : records[i].value;
    if (!bytes) continue;
    auto encoded = encode_by_schema(*found, *bytes, options);
    if (!encoded) {
      co_return fail(422, "The " + std::string(name_of(part)) + " of record " +
                              std::to_string(i + 1) + " does not fit schema " +
                              std::to_string(found->id) + ": " + encoded.error().message +
                              " Nothing was written.");
    }
    const std::size_t growth = encoded->size() - std::min(encoded->size(), bytes->size());
    bytes = std::move(*encoded);
    if (auto spent = co_await budget.spend(growth); !spent) co_return spent;
  }
  co_return Try<void>();
}

io::Task<Try<void>> encode_input(Reading& reading, Call& call, ProduceInput& input) {
  EncodingBudget budget(reading.services, *call.caller);
  std::size_t size = 0;
  for (const client::OutgoingRecord& record : input.records) size += waiting_size_of(record);
  Try<void> good = co_await budget.spend(size);
  for (const Part part : {Part::kKey, Part::kValue}) {
    const auto& choice = part == Part::kKey ? input.key_schema : input.value_schema;
    if (good && choice)
      good = co_await encode_parts(reading.schemas, call, *choice, part, input.records, budget);
  }
  co_return good;
}

std::string failure_members(int code, const std::string& message) {
  return "\"error_code\":" + std::to_string(code) + ",\"message\":" + to_text(message);
}

// Any failed record gives an error status, so that a client which only checks that loses nothing.
http::Response produce_response(const std::string& topic,
                                const std::vector<ProduceResult>& results) {
  const auto failed = std::ranges::count(results, false, &ProduceResult::has_value);
  const auto written = std::ssize(results) - failed;
  http::Response response{.body = "{"};
  std::string& out = response.body;
  if (failed > 0) {
    const auto first = std::ranges::find(results, false, &ProduceResult::has_value);
    std::string message = first->error().failure.message;
    if (results.size() > 1) {
      message = std::to_string(written) + " of " + std::to_string(results.size()) +
                " records were written. Record " + std::to_string(first - results.begin() + 1) +
                " is the first that failed: " + message;
    }
    response.status = first->error().failure.status();
    if (response.status == 503) response.headers.emplace_back("Retry-After", "1");
    out.append(failure_members(response.status, message)) += ',';
  }
  out.append("\"topic\":").append(to_text(topic));
  out.append(",\"written\":").append(std::to_string(written));
  out.append(",\"failed\":").append(std::to_string(failed)).append(",\"records\":[");
  for (const ProduceResult& result : results) {
    out += &result == results.data() ? "{" : ",{";
    if (result) {
      out.append("\"partition\":").append(std::to_string(result->partition));
      out.append(",\"offset\":").append(std::to_string(result->offset));
      out.append(",\"timestamp\":").append(std::to_string(result->timestamp));
    } else {
      out += failure_members(result.error().failure.code, result.error().failure.message);
      out.append(",\"may_be_written\":").append(result.error().may_be_written ? "true" : "false");
    }
    out += '}';
  }
  out += "]}\n";
  return response;
}

// --- reading

http::Response page_response(const Scanned& page, bool is_ndjson) {
  const std::string cursor = format_cursor(page.cursor);
  const std::string is_at_end = page.remaining_count == 0 ? "true" : "false";
  std::string unavailable;
  for (const std::int32_t partition : page.unavailable)
    unavailable.append(unavailable.empty() ? "" : ",").append(std::to_string(partition));
  http::Response response{.headers = {{"Cache-Control", "no-store"}}};
  std::string& out = response.body;
  if (is_ndjson) {
    response.content_type = "application/x-ndjson";
    for (const Page::Entry& entry : page.records) out.append(entry.json) += '\n';
    http::Fields& headers = response.headers;
    headers.emplace_back("Moldau-Cursor", cursor);
    headers.emplace_back("Moldau-At-End", is_at_end);
    headers.emplace_back("Moldau-Scanned", std::to_string(page.scanned_count));
    headers.emplace_back("Moldau-Remaining", std::to_string(page.remaining_count));
    if (page.missed_count > 0)
      headers.emplace_back("Moldau-Missed", std::to_string(page.missed_count));
    if (!unavailable.empty()) headers.emplace_back("Moldau-Unavailable", unavailable);
    return response;
  }
  out = "{\"records\":[";
  for (const Page::Entry& entry : page.records)
    out.append(&entry == page.records.data() ? "" : ",").append(entry.json);
  out.append("],\"cursor\":\"").append(cursor).append("\",\"at_end\":").append(is_at_end);
  out.append(",\"scanned\":").append(std::to_string(page.scanned_count));
  out.append(",\"remaining\":").append(std::to_string(page.remaining_count));
  if (page.missed_count > 0) out.append(",\"missed\":").append(std::to_string(page.missed_count));
  if (!unavailable.empty()) out.append(",\"unavailable\":[").append(unavailable) += ']';
  out += "}\n";
  return response;
}

// Reads one page, and sets `topic` to the metadata that it used.
io::Task<Try<Scanned>> read_page(Reading& reading, Call& call, const ReadQuery& query,
                                 SharedTopic& topic) {
  const auto plan = co_await plan_read(*call.caller, call.path("topic"), query);
  if (!plan) co_return std::unexpected(plan.error());
  topic = plan->topic;
  auto page = co_await scan(reading, call, query, *plan);
  if (page && query.wants_last) {
    // Fewer records than wanted can also mean that a search has not looked at everything.
    if (page->records.size() == query.count_max) page->remaining_count = 0;
    std::ranges::reverse(page->records);
    page->cursor = plan->cursor(true);
  }
  co_return page;
}

// Returns whether the topic has offsets after the cursor before `until`.
io::Task<Try<bool>> wait_for_records(Services& services, Call& call, const ReadQuery& query,
                                     SharedTopic topic, base::Instant until) {
  Watch::Reader reader(services.executor, call, topic);
  while (!reader.topic().failure &&
         !reader.topic().is_ahead_of(*query.cursor, query.read_committed)) {
    if (services.executor.now() >= until || !co_await reader.wait(until)) co_return false;
  }
  if (const auto& failure = reader.topic().failure) co_return std::unexpected(*failure);
  co_return true;
}

}  // namespace

RecordsApi::RecordsApi(Services& services, Router& router, SchemaSource& schemas)
    : services_(services), reading_{.services = services, .schemas = schemas} {
  router.add({"POST", "/v1/topics/{topic}/records", Access::kWrite},
             [this](Call& call) { return post_records(call); });
  router.add({.method = "GET",
              .path = "/v1/topics/{topic}/records",
              .access = Access::kRead,
              .waits = true},
             [this](Call& call) { return get_records(call); });
  router.add({.method = "GET",
              .path = "/v1/topics/{topic}/events",
              .access = Access::kRead,
              .waits = true},
             [this](Call& call) { return get_events(call); });
  router.add({"GET", "/openapi.json", Access::kPublic},
             [this](Call& /*call*/) { return get_document(); });
  services.metrics.push_back({"moldau_gateway_event_streams", "Open streams of server-sent events.",
                              [this] { return static_cast<double>(reading_.stream_count); }});
  services.metrics.push_back({"moldau_gateway_produced_records_total",
                              "Records that the brokers have acknowledged.",
                              [this] { return static_cast<double>(services_.records.produced); }});
  services.metrics.push_back({"moldau_gateway_consumed_records_total",
                              "Records that were sent to HTTP clients.",
                              [this] { return static_cast<double>(services_.records.consumed); }});
}

io::Task<Answer> RecordsApi::post_records(Call& call) {
  auto input = parse_produce_request(call.request, services_.clock.wall_ms());
  if (!input) co_return std::unexpected(input.error());
  if (input->key_schema || input->value_schema) {
    const auto encoded = co_await encode_input(reading_, call, *input);
    if (!encoded) co_return std::unexpected(encoded.error());
  }
  const std::string& topic = call.path("topic");
  const auto results =
      co_await produce(services_, *call.caller, topic, std::move(input->records), &call.exchange);
  if (!results) co_return std::unexpected(results.error());
  co_return produce_response(topic, *results);
}

io::Task<Answer> RecordsApi::get_records(Call& call) {
  auto query = parse_read_query(call.request, false, services_.clock.wall_ms());
  if (!query) co_return std::unexpected(query.error());
  client::Client& kafka = call.caller->client();
  const base::Instant until = kafka.now() + query->wait;
  SharedTopic topic;
  auto page = co_await read_page(reading_, call, *query, topic);
  while (page && page->records.empty() && !page->cursor.is_backward && !query->until &&
         kafka.now() < until && !call.exchange.is_closed()) {
    query->cursor = page->cursor;
    query->is_backward = query->wants_last = false;
    const auto has_records = co_await wait_for_records(services_, call, *query, topic, until);
    if (!has_records) co_return std::unexpected(has_records.error());
    if (!*has_records) break;
    const Scanned before = std::move(*page);
    page = co_await read_page(reading_, call, *query, topic);
    if (!page) break;
    page->scanned_count += before.scanned_count;
    page->missed_count += before.missed_count;
    // The watch and the leader can disagree for a moment.
    if (page->cursor == before.cursor && !co_await kafka.pause(kPartitionRetryPause)) break;
  }
  if (!page) co_return std::unexpected(page.error());
  services_.records.consumed += page->records.size();
  co_return page_response(*page, query->is_ndjson);
}

io::Task<Answer> RecordsApi::get_events(Call& call) {
  auto query = parse_read_query(call.request, true, services_.clock.wall_ms());
  if (!query) co_return std::unexpected(query.error());
  co_return co_await stream_events(reading_, call, std::move(*query));
}

io::Task<Answer> RecordsApi::get_document() {
  if (document_.empty()) {
    const auto document = merge_openapi(openapi_parts());
    if (!document) co_return fail(500, document.error());
    document_ = to_text(*document);
  }
  co_return http::Response{.body = document_};
}

}  // namespace gateway
