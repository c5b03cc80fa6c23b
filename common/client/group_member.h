// One member of a consumer group, in the classic protocol with Kafka's range assignor. The
// assignor is eager, so a member gives up all its partitions before it joins again. One task uses
// it at a time, and calls heartbeat() often.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/client/client.h"
#include "common/client/group_offsets.h"
#include "common/client/range_assignor.h"
#include "common/wire/msg/join_group_response.h"

namespace client {

enum class Membership : std::uint8_t {
  kKept,
  kLost,  // The caller stops reading its partitions, and calls join() again.
};

class GroupMember {
 public:
  struct Options {
    std::chrono::milliseconds session_timeout{45'000};
    std::chrono::milliseconds rebalance_timeout{60'000};
    std::chrono::milliseconds heartbeat_interval{3'000};
    // A heartbeat waits so long for its response. The default is the interval.
    std::optional<std::chrono::milliseconds> heartbeat_timeout;
  };
  GroupMember(Client& client, std::string group, std::vector<std::string> topics, Options options)
      : client_(&client), group_(std::move(group)), topics_(std::move(topics)), options_(options) {}

  // Changes the topics, which takes effect at the next join().
  void subscribe(std::vector<std::string> topics) { topics_ = std::move(topics); }
  // Continues the membership on another client, such as one with renewed credentials. No task may
  // be using the member at that time.
  void move_to(Client& client) { client_ = &client; }

  // Returns the member's ID and generation, with which another task can call
  // try_commit_with_metadata().
  Committer committer() const {
    return {.group = group_, .generation = generation_, .member_id = member_id_};
  }
  // Returns the partition counts of all members' topics as this member has assigned them, or
  // nothing if it is not the group's leader. The leader must join again when one of them changes.
  const std::map<std::string, std::int32_t>& assigned_counts() const { return assigned_counts_; }

  // Joins the group, waits for the other members, and returns what this member is to read.
  io::Task<Try<Assignment>> join();
  // Tells the coordinator that the member is alive, if that is due.
  io::Task<Try<Membership>> heartbeat();
  // Commits the offsets, unless the membership is lost.
  io::Task<Try<Membership>> commit(CommittedOffsets offsets);
  // Leaves the group, so that the others need not wait for the session timeout. It makes one short
  // attempt, and ignores errors.
  io::Task<void> leave();

 private:
  io::Task<Try<Assignment>> try_join(base::Instant until);
  io::Task<Try<Assignment>> try_sync(wire::JoinGroupResponse joined, base::Instant until);
  io::Task<Try<std::map<std::string, Assignment>>> assign(wire::JoinGroupResponse joined,
                                                          base::Instant until);
  template <class Response, class Request>
  io::Task<Try<Reply<Response>>> ask(Request request, base::Instant until) {
    return client_->try_call<Response>(Target::coordinator(group_), std::move(request), until, {},
                                       Lane::kGroup);
  }
  Error error_for(wire::ErrorCode code);
  // Returns whether the member has to join again. It forgets an ID that the coordinator has lost.
  bool must_rejoin_after(wire::ErrorCode code);

  Client* client_;
  const std::string group_;
  std::vector<std::string> topics_;
  const Options options_;
  std::string member_id_;
  std::int32_t generation_ = -1;
  std::map<std::string, std::int32_t> assigned_counts_;
  base::Instant next_heartbeat_{};
  base::Instant session_end_{};
};

}  // namespace client
