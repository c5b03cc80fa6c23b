// One member of a share group (KIP-932). It never has to give up partitions, so it only follows
// what the coordinator assigns. One task uses it at a time.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "common/base/uuid.h"
#include "common/client/client.h"

namespace client {

class ShareMember {
 public:
  // The key is the topic's ID.
  using Partitions = std::map<base::Uuid, std::vector<std::int32_t>>;

  ShareMember(Client& client, std::string group, std::vector<std::string> topics)
      : client_(client),
        group_(std::move(group)),
        id_(base::Uuid::random(client.random()).to_string()),
        topics_(std::move(topics)) {}

  // Changes the topics, and makes a heartbeat due.
  void subscribe(std::vector<std::string> topics);
  // Joins the group or stays in it, if a heartbeat is due. Returns whether the assignment has
  // changed. A member that the coordinator has removed joins again.
  io::Task<Try<bool>> heartbeat();
  // Makes one short attempt to leave the group, and ignores errors.
  io::Task<void> leave();

  const std::string& group() const { return group_; }
  const std::string& id() const { return id_; }
  const std::vector<std::string>& topics() const { return topics_; }
  const Partitions& assignment() const { return assignment_; }
  base::Instant next_heartbeat() const { return next_heartbeat_; }

 private:
  io::Task<Try<bool>> try_heartbeat(base::Instant until);

  Client& client_;
  const std::string group_;
  const std::string id_;
  std::vector<std::string> topics_;
  bool sends_topics_ = true;
  bool may_be_known_ = false;  // A heartbeat has been sent since the member last left.
  std::int32_t epoch_ = 0;
  Partitions assignment_;
  base::Instant next_heartbeat_{};
};

}  // namespace client
