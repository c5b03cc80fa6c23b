#include <algorithm>
#include <atomic>
#include <cstring>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <thread>
#include <vector>

#include "tests/bench/commands.h"
#include "tests/bench/measure.h"
#include "tests/bench/payload.h"

namespace bench {
namespace {

constexpr double kNsPerSecond = 1e9;
constexpr std::int64_t kTickNs = 1'000'000;
constexpr int kCopyWaitMs = 60'000;

// Written by the reporting thread alone; read when that has ended.
struct Reports {
  std::int64_t measure_from_ns = 0;  // records due before this are the warm-up's
  std::vector<std::int64_t> latency_ns;
};

void report(rd_kafka_t* /*handle*/, const rd_kafka_message_t* message, void* opaque) {
  if (message->err != RD_KAFKA_RESP_ERR_NO_ERROR) {
    fail(std::string("a record was not delivered: ") + rd_kafka_err2str(message->err));
  }
  auto& reports = *static_cast<Reports*>(opaque);
  const auto due_ns = reinterpret_cast<std::int64_t>(message->_private);
  if (due_ns >= reports.measure_from_ns) reports.latency_ns.push_back(monotonic_ns() - due_ns);
}

struct Schedule {
  std::int64_t began_ns;
  double interval_ns;

  std::int64_t due_ns(std::uint64_t record) const {
    return began_ns + static_cast<std::int64_t>(static_cast<double>(record) * interval_ns);
  }
};

// Sends the records [start, end) when they are due. Returns the most that one was late, in ns: how
// well the client kept the schedule.
std::int64_t send(rd_kafka_topic_t* topic, Payload& payload, const Schedule& schedule,
                  std::uint64_t keys, std::uint64_t start, std::uint64_t end) {
  std::int64_t late_ns = 0;
  std::mt19937_64 pick_key(start);
  for (std::uint64_t record = start; record < end; ++record) {
    const auto due_ns = schedule.due_ns(record);
    const auto now_ns = monotonic_ns();
    if (now_ns < due_ns) sleep_until_ns(due_ns);
    late_ns = std::max(late_ns, now_ns - due_ns);
    const auto value = payload.next();
    const std::uint64_t key = keys == 0 ? 0 : pick_key() % keys;
    if (rd_kafka_produce(topic, RD_KAFKA_PARTITION_UA, RD_KAFKA_MSG_F_COPY,
                         const_cast<char*>(value.data()), value.size(), keys == 0 ? nullptr : &key,
                         keys == 0 ? 0 : sizeof key, reinterpret_cast<void*>(due_ns)) != 0) {
      fail(rd_kafka_err2str(rd_kafka_last_error()));
    }
  }
  return late_ns;
}

double median_us(std::vector<std::int64_t> latency_ns) {
  const auto middle = latency_ns.begin() + std::ssize(latency_ns) / 2;
  std::ranges::nth_element(latency_ns, middle);
  return static_cast<double>(*middle) / 1e3;
}

// Exact quantiles: a run has few enough records to keep them all. The latencies are in the order of
// time, so the medians of the first and the last third show whether a backlog grew.
nlohmann::json in_microseconds(std::vector<std::int64_t> latency_ns) {
  if (latency_ns.empty()) fail("no record was acknowledged");
  const auto third = (std::ssize(latency_ns) + 2) / 3;
  const double first_p50_us = median_us({latency_ns.begin(), latency_ns.begin() + third});
  const double last_p50_us = median_us({latency_ns.end() - third, latency_ns.end()});
  std::ranges::sort(latency_ns);
  const auto at = [&](double fraction) {
    const auto rank = static_cast<std::size_t>(fraction * static_cast<double>(latency_ns.size()));
    return static_cast<double>(latency_ns[std::min(rank, latency_ns.size() - 1)]) / 1e3;
  };
  return {{"acknowledged", latency_ns.size()},
          {"first_p50_us", first_p50_us},
          {"last_p50_us", last_p50_us},
          {"p50_us", at(0.5)},
          {"p99_us", at(0.99)},
          {"p999_us", at(0.999)},
          {"max_us", at(1)}};
}

// The records of one producer, by their number. The producer's thread writes `acknowledged_ns`, and
// the consumer's writes `arrived_ns`.
struct Journeys {
  std::vector<std::int64_t> acknowledged_ns;
  std::vector<std::int64_t> arrived_ns;
};

std::size_t number_of(const rd_kafka_message_t& message, const Journeys& journeys) {
  if (message.err != RD_KAFKA_RESP_ERR_NO_ERROR) fail(rd_kafka_message_errstr(&message));
  std::size_t number = 0;
  if (message.len < sizeof number) fail("a record is too short to have a number");
  std::memcpy(&number, message.payload, sizeof number);
  if (number >= journeys.arrived_ns.size()) fail("another producer writes to the topic");
  return number;
}

void note_acknowledgement(rd_kafka_t* /*handle*/, const rd_kafka_message_t* message, void* opaque) {
  auto& journeys = *static_cast<Journeys*>(opaque);
  journeys.acknowledged_ns[number_of(*message, journeys)] = monotonic_ns();
}

Handle consume_from_the_end(const ClientOptions& client, const LagOptions& options) {
  Handle handle = make_consumer(
      {.bootstrap = options.copy, .topic = client.topic, .settings = options.copy_settings});
  auto* list = rd_kafka_topic_partition_list_new(options.partitions);
  for (std::int32_t partition = 0; partition < options.partitions; ++partition) {
    auto* entry = rd_kafka_topic_partition_list_add(list, client.topic.c_str(), partition);
    std::int64_t start = 0;
    const auto error = rd_kafka_query_watermark_offsets(handle.get(), entry->topic, partition,
                                                        &start, &entry->offset, kCopyWaitMs);
    if (error != RD_KAFKA_RESP_ERR_NO_ERROR) fail(rd_kafka_err2str(error));
  }
  if (rd_kafka_assign(handle.get(), list) != RD_KAFKA_RESP_ERR_NO_ERROR) fail("cannot assign");
  rd_kafka_topic_partition_list_destroy(list);
  return handle;
}

void await_arrivals(const Handle& consumer, Journeys& journeys) {
  for (std::size_t left = journeys.arrived_ns.size(); left > 0;) {
    rd_kafka_message_t* message = rd_kafka_consumer_poll(consumer.get(), kCopyWaitMs);
    if (message == nullptr) fail(std::to_string(left) + " records have not reached the copy");
    auto& arrived_ns = journeys.arrived_ns[number_of(*message, journeys)];
    if (arrived_ns == 0) {
      arrived_ns = monotonic_ns();
      --left;
    }
    rd_kafka_message_destroy(message);
  }
}

}  // namespace

nlohmann::json lag(const ClientOptions& client, const LagOptions& options) {
  ask_for_exact_timers();
  const auto rate = static_cast<double>(options.load.rate);
  const auto warm_count = static_cast<std::size_t>(options.load.warm_seconds * rate);
  const auto count = warm_count + static_cast<std::size_t>(options.load.seconds * rate);
  Journeys journeys{.acknowledged_ns = std::vector<std::int64_t>(count),
                    .arrived_ns = std::vector<std::int64_t>(count)};
  const Handle consumer = consume_from_the_end(client, options);
  const Handle producer = make_producer(client, note_acknowledgement, &journeys);
  const Topic topic = open_topic(producer, client);
  Payload payload(PayloadKind::kRandom, options.load.record_size, options.load.seed);

  std::thread reader([&] { await_arrivals(consumer, journeys); });
  std::atomic<bool> sent = false;
  std::thread reporter([&] {
    while (!sent || rd_kafka_outq_len(producer.get()) > 0) rd_kafka_poll(producer.get(), 100);
  });
  const Schedule schedule{.began_ns = monotonic_ns(), .interval_ns = kNsPerSecond / rate};
  // At high rates, waking for each record would cost more CPU time than what is measured.
  const std::int64_t slack_ns = schedule.interval_ns < kTickNs ? kTickNs : 0;
  std::optional<Measurement> measurement;
  for (std::size_t number = 0; number < count; ++number) {
    if (number == warm_count) measurement.emplace(client.broker_pid);
    if (monotonic_ns() < schedule.due_ns(number))
      sleep_until_ns(schedule.due_ns(number) + slack_ns);
    std::string value(payload.next());
    value.replace(0, sizeof number, reinterpret_cast<const char*>(&number), sizeof number);
    if (rd_kafka_produce(topic.get(), RD_KAFKA_PARTITION_UA, RD_KAFKA_MSG_F_COPY, value.data(),
                         value.size(), nullptr, 0, nullptr) != 0) {
      fail(rd_kafka_err2str(rd_kafka_last_error()));
    }
  }
  sent = true;
  reader.join();
  if (!measurement) fail("--seconds is too short for one record");
  auto result = measurement->stop();
  reporter.join();

  std::vector<std::int64_t> lag_ns;
  std::vector<std::int64_t> whole_way_ns;
  for (std::size_t number = warm_count; number < count; ++number) {
    lag_ns.push_back(journeys.arrived_ns[number] - journeys.acknowledged_ns[number]);
    whole_way_ns.push_back(journeys.arrived_ns[number] - schedule.due_ns(number));
  }
  result["records"] = count - warm_count;
  result["lag"] = in_microseconds(std::move(lag_ns));
  result["whole_way"] = in_microseconds(std::move(whole_way_ns));
  return result;
}

nlohmann::json open_loop(const ClientOptions& client, const OpenLoopOptions& options) {
  ask_for_exact_timers();
  auto reports = std::make_unique<Reports>();
  const Handle handle = make_producer(client, report, reports.get());
  const Topic topic = open_topic(handle, client);
  Payload payload(PayloadKind::kRandom, options.record_size, options.seed);

  const auto rate = static_cast<double>(options.rate);
  const auto warm_count = static_cast<std::uint64_t>(options.warm_seconds * rate);
  const auto end = warm_count + static_cast<std::uint64_t>(options.seconds * rate);
  const Schedule schedule{.began_ns = monotonic_ns(), .interval_ns = kNsPerSecond / rate};
  reports->latency_ns.reserve(end - warm_count);
  reports->measure_from_ns = schedule.due_ns(warm_count);

  std::atomic<bool> ended = false;
  std::thread reporter([&] {
    while (!ended) rd_kafka_poll(handle.get(), 100);
  });
  send(topic.get(), payload, schedule, options.keys, 0, warm_count);
  sleep_until_ns(schedule.due_ns(warm_count));
  const Measurement measurement(client.broker_pid);
  const auto late_ns = send(topic.get(), payload, schedule, options.keys, warm_count, end);
  while (rd_kafka_outq_len(handle.get()) > 0) sleep_until_ns(monotonic_ns() + 1'000'000);
  auto result = measurement.stop();
  ended = true;
  reporter.join();
  flush(handle);

  result.update(in_microseconds(std::move(reports->latency_ns)));
  result["records"] = end - warm_count;
  result["bytes"] = (end - warm_count) * options.record_size;
  result["client_late_max_us"] = static_cast<double>(late_ns) / 1e3;
  return result;
}

}  // namespace bench
