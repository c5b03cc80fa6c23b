// An idempotent or transactional producer that enters each record and its fate into the ledger. One
// task uses it. After an error, the next begin() gets a new epoch, which aborts what was left open.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "common/client/client.h"
#include "common/client/group_offsets.h"
#include "tests/sim/cluster/product/ledger.h"

namespace sim::product {

using Step = io::Task<client::Try<void>>;

class LedgerProducer {
 public:
  // Without a transactional ID, each write and each commit of offsets takes effect by itself.
  LedgerProducer(World& world, client::Client& kafka, Ledger& ledger, std::string transactional_id);

  Step begin();
  // Sends one batch to any partition, at most once for each topic in a transaction. The caller
  // fills in the keys and which records are tombstones.
  Step write(std::string topic, std::vector<Write> records);
  Step commit_offsets(client::Committer committer, client::CommittedOffsets offsets);
  Step end(bool commits);

  bool is_transactional() const { return !transactional_id_.empty(); }

 private:
  template <class Response, class Request, class ErrorOf>
  io::Task<client::Try<Response>> ask(client::Target target, Request request, ErrorOf error_of);
  Step add_partition(client::TopicPartition partition);
  io::Task<client::Try<std::int64_t>> try_produce(client::TopicPartition partition,
                                                  const base::Bytes* batch, base::Instant until);
  Step look_up(std::string topic, base::Instant until);
  client::Target coordinator() const { return client::Target::transaction(transactional_id_); }

  World& world_;
  client::Client& kafka_;
  Ledger& ledger_;
  const std::string transactional_id_;
  const bool uses_second_protocol_;
  std::int64_t producer_id_ = -1;
  std::int16_t producer_epoch_ = -1;
  bool is_unfinished_ = false;
  std::shared_ptr<Fate> fate_;
  std::map<client::TopicPartition, std::int32_t> sequences_;
  std::map<std::string, client::TopicInfo> topics_;
};

}  // namespace sim::product
