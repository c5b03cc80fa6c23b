// Drives the share group "g" in tests, with a model of the share coordinator.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/group/consumer/test_consumers.h"

namespace broker::group::testing {

class ShareBench : public ConsumerBench {
 public:
  using ConsumerBench::ConsumerBench;
  using ShareBeaten = wire::ShareGroupHeartbeatResponse;
  using Names = std::vector<std::string>;

  struct Stored {
    std::int32_t state_epoch = 0;
    std::int64_t start = kNoStartOffset;
  };

  void restart() {
    orders.clear();
    ConsumerBench::restart();
  }

  ShareBeaten share_beat(const wire::ShareGroupHeartbeatRequest& request) {
    return ask<ShareBeaten>(ShareHeartbeat{.request = request, .timing = timing}, 1);
  }
  // Sends the epoch that the member was last told, and remembers the response.
  ShareBeaten share_beat(const std::string& member, std::optional<Names> names = std::nullopt) {
    const ShareBeaten response = share_beat({.group_id = "g",
                                             .member_id = member,
                                             .member_epoch = epochs[member],
                                             .subscribed_topic_names = std::move(names)});
    if (response.error_code != ErrorCode::kNone) return response;
    epochs[member] = response.member_epoch;
    if (!response.assignment) return response;
    told[member].clear();
    for (const auto& topic : response.assignment->topic_partitions) {
      for (const std::int32_t index : topic.partitions)
        told[member].insert({topic.topic_id, index});
    }
    return response;
  }
  // Joins, and returns when the member has its assignment.
  void join_and_settle(const std::string& member, Names names = {"t"}) {
    ASSERT_EQ(share_beat(member, std::move(names)).error_code, ErrorCode::kNone);
    finish_orders();
    share_beat(member);
  }
  void leave(const std::string& member) {
    epochs[member] = kLeaveEpoch;
    ASSERT_EQ(share_beat(member).member_epoch, kLeaveEpoch);
    epochs.erase(member);
  }

  // Does the oldest order as the share coordinator would, or fails all of it with `error`.
  void finish_order(ErrorCode error = ErrorCode::kNone) {
    ASSERT_FALSE(orders.empty());
    const Order order = std::move(orders.front());
    orders.pop_front();
    OrderResult result{.number = order.number, .group_id = order.group_id};
    for (const auto& [at, start] : order.work.to_initialize) {
      if (error != ErrorCode::kNone) {
        result.errors[at].code = error;
      } else if (order.work.keeps_existing) {
        states.try_emplace(at, Stored{order.work.state_epoch, start});
      } else if (states[at].state_epoch > order.work.state_epoch) {
        result.errors[at].code = ErrorCode::kFencedStateEpoch;
        result.fencing_state_epoch = states[at].state_epoch;
      } else {
        states[at] = {order.work.state_epoch, start};
      }
    }
    for (const PartitionId& at : order.work.to_delete) {
      if (error == ErrorCode::kNone) states.erase(at);
      if (error != ErrorCode::kNone) result.errors[at].code = error;
    }
    Output out;
    shard->on_order_done(result, now, wall(), out);
    take(std::move(out));
  }
  void finish_orders() {
    while (!orders.empty()) finish_order();
  }
  template <class Request>
  ShareStateChanged change(const Request& request) {
    const Token token = send(request, 0);
    finish_orders();
    return answer<ShareStateChanged>(token);
  }

  const ShareGroup* shares() const { return group_cast<ShareGroup>(group("g")); }
  PartitionId at(const std::string& topic, std::int32_t index) const {
    return {topics->find(topic)->id, index};
  }

  ShareTiming timing;
  std::deque<Order> orders;
  std::map<PartitionId, Stored> states;
  std::map<std::string, std::int32_t> epochs;
  std::map<std::string, Partitions> told;

 private:
  void carry_out(Output& out) override {
    for (Order& order : out.orders) orders.push_back(std::move(order));
  }
};

}  // namespace broker::group::testing
