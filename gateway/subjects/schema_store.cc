#include "gateway/subjects/schema_store.h"

#include <utility>

#include "common/base/mutant.h"
#include "gateway/subjects/limits.h"

namespace gateway {

using WaitMode = TopicReader::WaitMode;

SchemaStore::SchemaStore(io::Executor& executor, client::Client& client, const io::Clock& clock,
                         base::Diag& diag, std::string topic, std::int16_t replication_factor)
    : executor_(executor),
      client_(client),
      reader_(client, diag, std::move(topic)),
      writer_(client, clock, diag, reader_, replication_factor) {}

SchemaStore::Result SchemaStore::execute(Decide decide, bool may_be_final) {
  if (may_be_final && reader_.is_loaded()) {
    auto decision = co_await decide();
    if (decision ? decision->is_final : MUTANT("registry-denies-unread-ids")) co_return decision;
  }
  const base::Instant until = client_.now() + kSchemaRequestTimeout;
  auto read = co_await reader_.catch_up(until, WaitMode::kShort);
  // During an outage, what is in memory can prove that something exists, but not that it does not.
  if (!read && reader_.is_loaded()) {
    auto decision = co_await decide();
    if (decision && decision->records.empty()) co_return decision;
  }
  while (true) {
    if (!read) read = co_await reader_.catch_up(until, WaitMode::kFull);
    if (!read) co_return unreadable(reader_, read.error());
    auto decision = co_await decide();
    if (!reader_.is_loaded()) {  // The state was cleared while `decide` waited.
      read = std::unexpected(client::Error());
      continue;
    }
    if (!decision || decision->records.empty()) co_return decision;
    co_return co_await write_in_turn(&decide, std::move(*decision), until);
  }
}

SchemaStore::Result SchemaStore::write_in_turn(const Decide* decide, registry::Decision decision,
                                               base::Instant until) {
  using registry::Code;
  if (writes_.size() >= kSchemaWritesQueuedMax)
    co_return registry::fail(Code::kStoreError, "Too many changes of schemas are waiting.");
  const std::uint64_t revision = reader_.revision();
  const auto place = writes_.insert(writes_.end(), std::make_shared<client::Signal>());
  while (place != writes_.begin() && client_.now() < until) {
    if (!co_await client_.wait(*place, until)) break;
  }
  registry::Try<registry::Decision> result = registry::fail(
      Code::kStoreError, "The change waited too long for earlier ones, and was not stored.");
  if (place == writes_.begin())
    result = co_await write(decide, std::move(decision), revision, until);
  writes_.erase(place);
  // Waking the next one in a later turn keeps the stack flat.
  if (!writes_.empty()) executor_.post([next = writes_.front()] { next->notify(); });
  co_return result;
}

// The decision is of the state at `revision`. Nothing waits between the last comparison with that
// and the moment when append() takes the reader's position.
SchemaStore::Result SchemaStore::write(const Decide* decide, registry::Decision decision,
                                       std::uint64_t revision, base::Instant until) {
  while (client_.now() < until) {
    if (auto prepared = co_await writer_.prepare(until); !prepared)
      co_return std::unexpected(prepared.error());
    if (revision != reader_.revision() && !MUTANT("registry-keeps-old-decision")) {
      auto fresh = co_await (*decide)();
      if (reader_.is_loaded() && (!fresh || fresh->records.empty())) co_return fresh;
      if (!reader_.is_loaded()) {
        if (const auto read = co_await reader_.catch_up(until, WaitMode::kFull); !read)
          co_return unreadable(reader_, read.error());
        continue;
      }
      decision = std::move(*fresh);
      revision = reader_.revision();
    }
    const auto is_written = co_await writer_.append(decision.records, until);
    if (!is_written) co_return std::unexpected(is_written.error());
    if (*is_written) co_return decision;
  }
  co_return registry::fail(registry::Code::kStoreError,
                           "Other gateways kept writing first, and the change was not stored.");
}

}  // namespace gateway
