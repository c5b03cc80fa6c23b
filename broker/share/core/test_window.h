// A window over a made-up log, with a model of the share coordinator, for the tests of the core.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "broker/share/core/selection.h"
#include "broker/share/core/window.h"

namespace broker::share {

inline Span span_of(std::int64_t start, std::int64_t end) {
  return {base::Offset(start), base::Offset(end)};
}

inline HolderPtr holder_of(std::uint64_t session, std::uint64_t id = 0) {
  const auto holder = std::make_shared<Holder>();
  holder->session = session;
  holder->id = {0, id};
  return holder;
}

// Gives "0-4x1 7-7x2" for offsets 0 to 4 in their first delivery and 7 in its second.
inline std::string text_of(const std::vector<Acquired>& records) {
  std::string text;
  for (const auto& [span, count] : records) {
    text += (text.empty() ? "" : " ") + std::to_string(span.start.value()) + "-" +
            std::to_string(span.end.value() - 1) + "x" + std::to_string(count);
  }
  return text;
}

class WindowTest : public ::testing::Test {
 protected:
  static constexpr std::chrono::seconds kLock{30};
  static constexpr std::uint64_t kBatchBytes = 1000;

  WindowTest() {
    config.delivery_count_limit = 5;
    config.record_locks_max = 100;
    config.renew_enabled = true;
    config.stores_locks = true;
    config.record_lock_duration_ms = 30'000;
    config.redelivery_multiplier = 2;
    config.redelivery_delay_max_ms = 300'000;
    load();
  }

  // A new leader continues from what was stored.
  void load() {
    share_state::State state{.start = stored_start};
    for (const auto& [offset, batch] : stored) state.batches.push_back(batch);
    window.emplace(state, std::make_shared<config::ShareGroupConfig>(config), stats, dropped, now);
  }

  // The coordinator keeps the higher count, state, revision and time.
  void merge(const share_state::Request& write) {
    if (write.replaces) stored.clear();
    stored_start = write.replaces ? *write.state.start : std::max(stored_start, *write.state.start);
    const auto rank = [](const share_state::StateBatch& batch) {
      return std::tuple(batch.delivery_count, batch.state, batch.revision, batch.not_before_ms);
    };
    for (const auto& batch : write.state.batches) {
      for (base::Offset offset = batch.first; offset <= batch.last; offset = offset + 1) {
        share_state::StateBatch one = batch;
        one.first = one.last = offset;
        auto& known = stored.try_emplace(offset, one).first->second;
        if (rank(one) > rank(known)) known = one;
      }
    }
    stored.erase(stored.begin(), stored.lower_bound(stored_start));
  }

  void store() {
    EXPECT_EQ(window->check_invariants().message, "");
    merge(window->begin_write());
    window->end_write(true);
  }

  Terms terms() const { return {now, asked.lock, asked.delay_ms, asked.reason}; }

  void append(std::int64_t start, std::int64_t end, bool is_deliverable = true) {
    log.push_back({span_of(start, end), kBatchBytes, is_deliverable});
  }

  Selection select(Allowance allowance) const {
    const auto from = window->next_offset();
    Selection selection(*window, from.value_or(base::Offset()), allowance, now.wall_ms);
    for (const LogBatch& batch : log) {
      if (from && batch.span.end > *from && !selection.add(batch)) break;
    }
    return selection;
  }

  std::vector<Acquired> acquire(const HolderPtr& holder, Allowance allowance) {
    const Selection selection = select(allowance);
    window->skip(selection.skipped());
    window->defer(selection.deferred(), now);
    window->acquire(holder, selection.records(), terms());
    return selection.records();
  }

  std::string fetch(const HolderPtr& holder, std::int64_t count = 1000, bool is_strict = true) {
    const auto records = acquire(holder, {count, INT32_MAX, is_strict});
    store();
    window->deliver(*holder, records, terms());
    return text_of(records);
  }

  wire::ErrorCode acknowledge(const HolderPtr& holder, std::int64_t first, std::int64_t last,
                              const std::vector<AcknowledgeType>& types) {
    Acknowledgement one{base::Offset(first), base::Offset(last)};
    for (const AcknowledgeType type : types) one.types.push_back(static_cast<std::int8_t>(type));
    return window->acknowledge(*holder, {&one, 1}, terms()).code;
  }

  void pass(std::chrono::milliseconds time) {
    now = {now.instant + time, now.wall_ms + time.count()};
    window->advance(now);
  }

  config::ShareGroupConfig config;
  Stats stats;
  Dropped dropped;
  Terms asked{.lock = kLock};
  Now now{base::Instant() + std::chrono::hours(1), 1'700'000'000'000};
  base::Offset stored_start{0};
  std::map<base::Offset, share_state::StateBatch> stored;  // It has one batch per offset.
  std::vector<LogBatch> log;
  std::optional<Window> window;
  const HolderPtr ann = holder_of(1);
  const HolderPtr bob = holder_of(2);
};

}  // namespace broker::share
