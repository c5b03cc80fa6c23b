// The routes of version 3 for producing one record, a stream of records, or a batch.
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "common/text/when.h"
#include "gateway/proxy/codec.h"
#include "gateway/proxy/json_splitter.h"
#include "gateway/proxy/limits.h"
#include "gateway/proxy/members.h"
#include "gateway/proxy/routes.h"
#include "gateway/proxy/topic_metadata.h"
#include "gateway/records/produce.h"

namespace gateway::proxy {
namespace {

struct Destination {
  Services& services;
  SchemaSource& schemas;
  Call& call;
};

// A report lacks only the members that precede cluster_id.
using Report = Try<Json>;

Json part_report(const Codec& codec, const std::optional<std::string>& bytes) {
  Json report = Json::object();
  if (codec.format) report["type"] = v3_name_of(*codec.format);
  if (codec.schema) {
    if (!codec.schema->subject.empty()) report["subject"] = codec.schema->subject;
    report["schema_id"] = codec.schema->id;
    if (codec.schema->version) report["schema_version"] = *codec.schema->version;
  }
  report["size"] = bytes ? bytes->size() : 0;
  return report;
}

// Fills the record's key and value, and returns the members "key" and "value" of its report.
io::Task<Report> encode_v3(CodecFinder& finder, V3Record& record) {
  Json parts = Json::object();
  for (const Part part : {Part::kKey, Part::kValue}) {
    const bool is_key = part == Part::kKey;
    const std::optional<Encoding>& encoding = is_key ? record.key : record.value;
    if (!encoding) continue;
    const std::optional<std::string_view> json = is_key ? record.data.key : record.data.value;
    const auto codec = co_await finder.find(*encoding, part, json.has_value());
    if (!codec) co_return std::unexpected(codec.error());
    const std::string name(name_of(part));
    auto bytes = codec->encode(json, name + ".data");
    if (!bytes) co_return fail(400, bytes.error().message);
    parts[name] = part_report(*codec, *bytes);
    (is_key ? record.data.record.key : record.data.record.value) = std::move(*bytes);
  }
  co_return parts;
}

std::unexpected<Failure> v3_produce_failure(const Failure& failure) {
  return fail(failure.code == 404 ? 40403 : with_proxy_code(failure).code, failure.message);
}

Json success_report(const Call& call, const Produced& produced, const Json& parts) {
  Json report = Json::object();
  report["cluster_id"] = call.path("cluster_id");
  report["topic_name"] = call.path("topic_name");
  report["partition_id"] = produced.partition;
  report["offset"] = produced.offset;
  report["timestamp"] = text::format_when(produced.timestamp);
  report.update(parts);
  return report;
}

// Returns the start of a report for each record, and moves the encoded ones to `outgoing`.
io::Task<std::vector<Report>> encode_all_v3(Destination to, std::vector<Try<V3Record>> records,
                                            std::vector<client::OutgoingRecord>& outgoing) {
  CodecFinder finder(to.schemas, *to.call.caller, to.call.path("topic_name"),
                     to.call.request.client_address);
  EncodingBudget budget(to.services, *to.call.caller);
  std::vector<Report> reports;
  Try<void> spent;
  for (Try<V3Record>& record : records) {
    if (!record || !spent) {
      reports.emplace_back(std::unexpected(record ? spent.error() : record.error()));
      continue;
    }
    Report report = co_await encode_v3(finder, *record);
    const std::size_t size =
        report ? waiting_size_of(record->data.record) : report.error().message.size();
    spent = co_await budget.spend(size);
    if (report && !spent) report = std::unexpected(spent.error());
    if (report) outgoing.push_back(std::move(record->data.record));
    reports.push_back(std::move(report));
  }
  co_return reports;
}

// Returns a report for each record, in their order.
io::Task<std::vector<Report>> produce_v3(Destination to, std::vector<Try<V3Record>> records) {
  const std::string& topic = to.call.path("topic_name");
  std::vector<client::OutgoingRecord> outgoing;
  std::vector<Report> reports = co_await encode_all_v3(to, std::move(records), outgoing);
  if (outgoing.empty()) co_return reports;
  const auto results =
      co_await produce(to.services, *to.call.caller, topic, std::move(outgoing), &to.call.exchange);
  std::size_t index = 0;
  for (Report& report : reports) {
    if (!report) continue;
    if (!results) {
      report = v3_produce_failure(results.error());
    } else if (const ProduceResult& result = (*results)[index++]) {
      report = success_report(to.call, *result, *report);
    } else {
      report = v3_produce_failure(result.error().failure);
    }
  }
  co_return reports;
}

// Adds the report's members to `head`.
Json completed(Json head, const Report& report) {
  if (report) {
    head.update(*report);
  } else {
    head["error_code"] = report.error().code;
    head["message"] = report.error().message;
  }
  return head;
}

Try<void> check_path(const Call& call) {
  // Each report repeats the ID.
  if (call.path("cluster_id").size() > kNameBytesMax)
    return fail(404,
                "No cluster has an ID of more than " + std::to_string(kNameBytesMax) + " bytes.");
  if (is_topic_name(call.path("topic_name"))) return {};
  return fail(40403, "No topic can have the name " + call.path("topic_name") + ".");
}

// The reports for the records of one request. A client that states its body's length may not read
// before it has sent everything, so its reports are collected as long as they fit.
class Reports {
 public:
  explicit Reports(Call& call)
      : exchange_(call.exchange), is_collecting_(call.request.header("content-length")) {}

  bool is_collecting() const { return is_collecting_; }
  void add(const Report& report) {
    if (report) status_ = 200;
    if (!status_) status_ = report.error().status();
    Json head = Json::object();
    head["error_code"] = 200;
    text_.append(to_text(completed(std::move(head), report))).append("\r\n");
  }
  std::size_t size() const { return text_.size(); }
  // Returns false once a stream cannot go on. A stopping gateway still finishes a collected body.
  io::Task<bool> flush() {
    if (is_collecting_ && text_.size() < kCollectedReportBytesMax) co_return true;
    if (text_.empty()) co_return true;
    is_collecting_ = false;
    if (!std::exchange(has_begun_, true))
      exchange_.begin_stream({.content_type = "application/json"});
    const std::string text = std::exchange(text_, {});
    co_return co_await exchange_.write(text);
  }
  // Collected reports have the status 200 if any record was written, or else that of the first.
  Answer finish() {
    if (!status_) return fail(400, "The body has no record.");
    return http::Response{.status = *status_, .body = std::move(text_)};
  }

 private:
  http::Exchange& exchange_;
  bool is_collecting_;
  bool has_begun_ = false;
  std::optional<int> status_;
  std::string text_;
};

// Produces the complete objects that the splitter has. A failure ends the stream.
io::Task<Try<void>> produce_objects(Destination to, JsonSplitter& splitter, Reports& reports) {
  while (true) {
    std::vector<Try<V3Record>> records;
    Try<std::optional<std::string_view>> object;
    while (records.size() < kStreamBatchRecordsMax && (object = splitter.next()) && *object)
      records.push_back(parse_v3_record(**object));
    for (const Report& report : co_await produce_v3(to, std::move(records))) reports.add(report);
    if (!object) co_return std::unexpected(object.error());
    if (!co_await reports.flush()) co_return fail(503, "The gateway is stopping.");
    if (!*object) co_return Try<void>();
    // Records that are all refused wait for nothing, so the other connections get a turn here.
    if (!co_await to.call.caller->client().pause(base::Duration()))
      co_return fail(503, "The gateway is stopping.");
  }
}

// The bytes that all of these requests hold.
class HeldBytes {
 public:
  explicit HeldBytes(const Settings& settings) : settings_(settings) {}

  void change(const std::string& user, std::size_t before, std::size_t after) {
    size_ = size_ - before + after;
    std::size_t& own = sizes_by_user_[user];
    own = own - before + after;
    if (own == 0) sizes_by_user_.erase(user);
  }
  Try<void> check_room(const std::string& user) const {
    if (size_ > settings_.scaled_to_memory(kAllStreamsBytesMax))
      return fail(503, "The gateway holds too many unfinished records. Send the rest again.");
    const auto own = sizes_by_user_.find(user);
    if (!user.empty() && own != sizes_by_user_.end() &&
        own->second > settings_.scaled_to_memory(kUserStreamsBytesMax))
      return fail(429, "This user has too many unfinished records. Send the rest again.");
    return {};
  }

 private:
  const Settings& settings_;
  std::size_t size_ = 0;
  std::map<std::string, std::size_t> sizes_by_user_;
};

io::Task<Answer> post_v3_records(Destination to, std::shared_ptr<HeldBytes> all_held) {
  if (auto good = check_path(to.call); !good) co_return std::unexpected(good.error());
  JsonSplitter splitter(kStreamObjectBytesMax);
  Reports reports(to.call);
  Try<void> good;
  std::size_t waiting_size = 0;
  std::size_t held = 0;
  const std::string& user = to.call.caller->name();
  const auto hold = [&](std::size_t size) {
    all_held->change(user, std::exchange(held, size), size);
  };
  for (bool is_end = false; good && !is_end;) {
    const auto part = co_await to.call.exchange.read_part();
    is_end = !part || part->empty();
    if (part) splitter.feed(*part);
    if (part) waiting_size += part->size();
    hold(splitter.size() + reports.size());
    const bool is_full = !all_held->check_room(user);
    // A client that is not waiting for reports gets larger batches.
    if (!is_end && !is_full && reports.is_collecting() && waiting_size < kStreamBatchBytes)
      continue;
    waiting_size = 0;
    good = co_await produce_objects(to, splitter, reports);
    if (good && !part) good = fail(part.error().status, part.error().message);
    splitter.feed({});  // This frees the objects that were produced.
    hold(splitter.size() + reports.size());
    if (good && !is_end && held > 0) good = all_held->check_room(user);
  }
  hold(0);
  if (good && splitter.is_in_object())
    good = fail(400, "The body ends in the middle of an object.");
  if (!good) reports.add(std::unexpected(good.error()));
  co_await reports.flush();
  co_return reports.finish();
}

io::Task<Answer> post_v3_batch(Destination to) {
  if (auto good = check_path(to.call); !good) co_return std::unexpected(good.error());
  auto batch = parse_v3_batch(to.call.request.body);
  if (!batch) co_return std::unexpected(batch.error());
  const std::vector<Report> reports = co_await produce_v3(to, std::move(batch->records));
  Json body = Json::object();
  body["successes"] = Json::array();
  body["failures"] = Json::array();
  for (std::size_t i = 0; i < reports.size(); ++i) {
    Json head = Json::object();
    head["id"] = batch->ids[i];
    body[reports[i] ? "successes" : "failures"].push_back(completed(std::move(head), reports[i]));
  }
  co_return json_response(body, 207);
}

}  // namespace

// As in Confluent's proxy, these routes accept any cluster ID.
void add_v3_record_routes(Services& services, Router& router, SchemaSource& schemas) {
  const std::string path = "/v3/clusters/{cluster_id}/topics/{topic_name}/records";
  router.add({.method = "POST", .path = path, .streams_body = true},
             [&services, &schemas, held = std::make_shared<HeldBytes>(services.settings)](
                 Call& call) { return post_v3_records({services, schemas, call}, held); });
  router.add({.method = "POST", .path = path + ":batch"}, [&services, &schemas](Call& call) {
    return post_v3_batch({services, schemas, call});
  });
}

}  // namespace gateway::proxy
