// Drives one shard of the transaction coordinator in tests, and collects its marker orders.
#pragma once

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/coordination/core/test_bench.h"
#include "broker/txn/txn_coordinator.h"

namespace broker::txn::testing {

using wire::ErrorCode;
using namespace std::chrono_literals;

class Bench : public CoordinatorBench<TxnCoordinator, Output> {
 public:
  explicit Bench(Config config = {}) : config_(config) { restart(); }

  // A new shard that knows only what is committed.
  void restart(base::WallMs retires_before = 0) {
    shard.emplace(config_);
    shard->retire_before(retires_before);
    orders.clear();
    load();
  }

  template <class Request>
  Token send(const Request& request) {
    return submit(Call{.numbers_markers = numbers_markers}, request);
  }

  ProducerAnswer init(const std::string& id, std::optional<Producer> expected = std::nullopt,
                      std::int32_t timeout_ms = 60'000) {
    return answer<ProducerAnswer>(
        send(InitProducer{.id = id, .timeout_ms = timeout_ms, .expected = expected}));
  }
  ErrorCode add(const std::string& id, Producer producer, std::int32_t partition = 0,
                std::int16_t version = 0) {
    const auto got = answer<PartitionsAnswer>(send(AddPartitions{.id = id,
                                                                 .producer = producer,
                                                                 .partitions = {{"t", partition}},
                                                                 .client_version = version}));
    return got.error;
  }
  // The error of the partition, or of the whole.
  ErrorCode verify(const std::string& id, Producer producer, std::int32_t partition = 0) {
    const auto got = answer<PartitionsAnswer>(send(AddPartitions{
        .id = id, .producer = producer, .partitions = {{"t", partition}}, .verify_only = true}));
    return got.error != ErrorCode::kNone ? got.error : got.partitions.at(0).error;
  }
  ProducerAnswer end(const std::string& id, Producer producer, bool commit,
                     std::int16_t version = 0) {
    return answer<ProducerAnswer>(send(EndTransaction{
        .id = id, .producer = producer, .commit = commit, .client_version = version}));
  }
  // Every order that is out is done.
  void write_markers(const LastAborts& written = {}) {
    for (MarkerOrder& order : std::exchange(orders, {})) {
      Output out;
      shard->on_markers_written(order.number, order.id, written, wall(), out);
      take(std::move(out));
    }
  }

  void give_id(std::variant<base::ProducerId, ErrorCode> id) {
    Output out;
    shard->give_producer_id(id, now, wall(), out);
    take(std::move(out));
  }

  const Transaction* find(const std::string& id) const {
    const auto at = shard->transactions().find(id);
    return at == shard->transactions().end() ? nullptr : &at->second;
  }
  // Puts a producer near its last epoch, as a log may say.
  void load_epoch(const std::string& id, std::int16_t epoch) {
    Transaction saved = *find(id);
    saved.epoch = base::ProducerEpoch(epoch);
    log.push_back(encode_transaction(saved));
    restart();
  }

  bool auto_id = true;
  bool numbers_markers = false;
  std::int64_t next_producer_id = 1'000;

  std::vector<MarkerOrder> orders;  // out, not done

 private:
  void carry_out(Output& out) override {
    for (MarkerOrder& order : out.markers) orders.push_back(std::move(order));
    if (out.wants_producer_id && auto_id) give_id(base::ProducerId(next_producer_id++));
  }

  Config config_;
};

inline Producer producer(std::int64_t id, std::int16_t epoch) {
  return {base::ProducerId(id), base::ProducerEpoch(epoch)};
}

}  // namespace broker::txn::testing
