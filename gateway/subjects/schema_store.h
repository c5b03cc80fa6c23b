// Runs the registry's operations against its topic, so that they take effect in one order on all
// gateways. A read sees every change that was acknowledged before it began, unless the topic has
// been unreadable for a while. It lives on one executor, and the client's shut_down() ends its
// tasks.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <string>

#include "gateway/registry/operations.h"
#include "gateway/subjects/topic_reader.h"
#include "gateway/subjects/topic_writer.h"

namespace gateway {

class SchemaStore {
 public:
  // All references outlive the store.
  SchemaStore(io::Executor& executor, client::Client& client, const io::Clock& clock,
              base::Diag& diag, std::string topic, std::int16_t replication_factor);

  using Result = io::Task<registry::Try<registry::Decision>>;
  // It can wait, but its result must be of the state at the moment when it returns.
  using Decide = std::function<Result()>;
  // Calls `decide` as often as necessary, and returns its last result once the records are stored.
  // With `may_be_final`, it first tries whether the state in memory gives a final reply.
  Result execute(Decide decide, bool may_be_final);

  const TopicReader& reader() const { return reader_; }
  const registry::State& state() const { return reader_.state(); }

 private:
  using Queue = std::list<std::shared_ptr<client::Signal>>;

  Result write_in_turn(const Decide* decide, registry::Decision decision, base::Instant until);
  Result write(const Decide* decide, registry::Decision decision, std::uint64_t revision,
               base::Instant until);

  io::Executor& executor_;
  client::Client& client_;
  TopicReader reader_;
  TopicWriter writer_;
  Queue writes_;  // The first one is running.
};

}  // namespace gateway
