// Keeps the share coordinator in step with the share groups: initializes, resets and deletes the
// state of their partitions, and deletes the groups. GroupCoordinator owns it and routes to it.
//
// Each change has three steps: the group's log records the intention, an order goes to the share
// coordinator, and the log records the result. What is unfinished after a failure or a move is
// ordered again. A group has at most one order under way, and further requests wait behind it.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "broker/group/config.h"
#include "broker/group/deadlines.h"
#include "broker/group/group_table.h"
#include "broker/group/orders.h"
#include "broker/group/requests.h"
#include "broker/group/shard_log.h"
#include "broker/group/share/share_group.h"
#include "broker/group/stats.h"
#include "broker/group/turn.h"

namespace broker::group {

// Returns no error if the ID names a share group, or if `may_create` and a group can be created.
wire::Error check_share_group(const GroupTable& groups, const std::string& group_id,
                              bool may_create);

class ShareStateRules {
 public:
  // A DeleteGroup is answered with GroupDeleted, and the others with ShareStateChanged.
  using Change =
      std::variant<SubscribeShareGroup, ResetShareOffsets, DeleteShareOffsets, DeleteGroup>;

  ShareStateRules(const Config& config, GroupTable& groups, ShardLog& log, Deadlines& deadlines,
                  Stats& stats)
      : config_(config), groups_(groups), log_(log), deadlines_(deadlines), stats_(stats) {}

  // Responds through `turn`, at once or in a later turn.
  void request(Token token, const std::string& group_id, Change change, Turn& turn);
  // Appends a heartbeat's records, and initializes the partitions that the members subscribe to.
  void on_heartbeat(ShareGroup& group, bool has_other_topics, std::vector<Record> records,
                    Turn& turn);
  // Returns an error if the group cannot hold the partitions of these topics too.
  wire::Error check_room(const std::string& group_id, const std::set<std::string_view>& names,
                         const Topics& topics) const;
  // Returns whether an order is under way that requires a group without members.
  bool must_stay_empty(std::string_view group_id) const;

  void on_order_done(const OrderResult& result, Turn& turn);
  // Orders again what is unfinished.
  void on_deadline(ShareGroup& group, Turn& turn);
  void on_topic_deleted(const base::Uuid& topic_id, Turn& turn);
  // Schedules what is unfinished, and the partitions that the groups' topics have gained.
  void resume(Turn& turn);
  // Fails the requests of the groups whose orders wait for an append up to `number`.
  void give_up_waiting(AppendNumber number, Turn& turn);
  void fail_all(wire::ErrorCode error, Turn& turn);

 private:
  struct Request {
    Token token;
    Change change;
  };
  // The order that a group has under way.
  struct Running {
    OrderNumber number;
    AppendNumber after;
    ShareStateWork work;
    std::optional<Change> change;  // It is absent if no request caused the order.
    std::vector<Token> tokens;     // These requests get the result.
    std::map<PartitionId, wire::Error> refused;
    std::deque<Request> queue;
  };

  void start(const std::string& group_id, Request request, Turn& turn);
  wire::Error check_change(const std::string& group_id, const Change& change,
                           const Topics& topics) const;
  // Returns the group's topics with the cluster's deletions and new partitions.
  SharedTopics current_topics(const ShareGroup& group, const Topics& topics) const;
  void start_background(ShareGroup& group, bool verifies, Turn& turn);
  void send(ShareGroup& group, Running running, Turn& turn);
  bool repeat_fenced_reset(ShareGroup& group, Running& running, const OrderResult& result,
                           Turn& turn);
  void finish(ShareGroup& group, Running& running, const OrderResult& result, Turn& turn);
  void schedule_retry(const ShareGroup& group, Turn& turn);
  static void fail_requests(Running& running, const wire::Error& error, Turn& turn);

  const Config& config_;
  GroupTable& groups_;
  ShardLog& log_;
  Deadlines& deadlines_;
  Stats& stats_;
  std::map<std::string, Running, std::less<>> running_;  // The key is the ID of a share group.
};

}  // namespace broker::group
