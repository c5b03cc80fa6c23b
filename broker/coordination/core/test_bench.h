// Drives the core of one coordinator shard in unit tests. It keeps the shard's log, lets time pass
// and collects the responses. A subclass constructs the core and sends the requests.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/time.h"

namespace broker {

template <class Core, class Output>
class CoordinatorBench {
  using Append = typename decltype(Output::append)::value_type;
  using Record = typename decltype(Append::records)::value_type;
  using Reply = typename decltype(Output::reply)::value_type;
  using ReplyToken = decltype(Reply::token);

 public:
  virtual ~CoordinatorBench() = default;

  bool answered(ReplyToken token) const { return answers.contains(token); }
  template <class Answer>
  const Answer& answer(ReplyToken token) const {
    return std::get<Answer>(answers.at(token));
  }

  // Advances the clock, and runs every deadline at its own time.
  void pass(base::Duration time) {
    const base::Instant until = now + time;
    while (auto at = shard->wake_at()) {
      if (*at > until) break;
      now = std::max(now, *at);
      Output out;
      shard->step(now, wall(), out);
      take(std::move(out));
    }
    now = until;
  }

  // Commits everything that was appended so far.
  void commit() {
    if (uncommitted_.empty()) return;
    const auto newest = uncommitted_.back().number;
    for (Append& append : std::exchange(uncommitted_, {})) {
      for (Record& record : append.records) log.push_back(std::move(record));
    }
    Output out;
    shard->on_committed(newest, out);
    take(std::move(out));
  }
  std::size_t uncommitted() const { return uncommitted_.size(); }

  // Checks the core's invariants and does what it decided.
  void take(Output out) {
    shard->check_invariants();
    for (Reply& reply : out.reply) {
      EXPECT_FALSE(answers.contains(reply.token)) << "answered twice";
      answers.emplace(reply.token, std::move(reply.response));
    }
    for (Append& append : out.append) uncommitted_.push_back(std::move(append));
    carry_out(out);
    if (auto_commit) commit();
  }

  base::WallMs wall() const {
    return 1'700'000'000'000 + (now - base::Instant()) / std::chrono::milliseconds(1);
  }

  std::optional<Core> shard;
  base::Instant now{};
  bool auto_commit = true;
  std::vector<Record> log;  // These records are committed.
  std::map<ReplyToken, decltype(Reply::response)> answers;

 protected:
  // Replays the committed records into a core that was just constructed.
  void load() {
    answers.clear();
    uncommitted_.clear();
    for (const Record& record : log) {
      shard->replay(record.key,
                    record.value ? std::optional<base::BytesView>(*record.value) : std::nullopt);
    }
    Output out;
    shard->finish_replay(now, wall(), out);
    take(std::move(out));
  }

  // Completes `call` with a token and the time, and hands the request to the core.
  template <class Call, class Request>
  ReplyToken submit(Call call, const Request& request) {
    last_token_ = last_token_ + 1;
    call.token = last_token_;
    call.now = now;
    call.wall_ms = wall();
    Output out;
    shard->handle(call, request, out);
    take(std::move(out));
    return call.token;
  }

  // Does what the core wants besides appends and responses.
  virtual void carry_out(Output& /*out*/) {}

 private:
  ReplyToken last_token_{0};
  std::vector<Append> uncommitted_;
};

}  // namespace broker
