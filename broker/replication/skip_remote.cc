#include "broker/replication/skip_remote.h"

#include <algorithm>
#include <string>
#include <utility>

#include "broker/log/segments/log_base.h"
#include "broker/replication/broker_peers.h"
#include "common/base/check.h"
#include "common/wire/msg/moldau_log_base_request.h"
#include "common/wire/msg/moldau_log_base_response.h"

namespace broker {
namespace {

LogBase log_base_of(const wire::MoldauLogBaseResponse& response) {
  LogBase found;
  found.start = base::Offset(response.log_start_offset);
  found.local_start = base::Offset(response.local_start_offset);
  for (const auto& epoch : response.epochs) {
    found.epochs.assign(base::LeaderEpoch(epoch.leader_epoch), base::Offset(epoch.start_offset));
  }
  found.producers.assign(response.producer_snapshot.begin(), response.producer_snapshot.end());
  return found;
}

// The metadata explains a change of the leader, so that is not logged.
Followed log_base_failure(const wire::MoldauLogBaseResponse* response, const io::IoError& error) {
  Followed failed{.kind = Followed::Kind::kFailed};
  if (response == nullptr || response->error_code != wire::ErrorCode::kNotLeaderOrFollower) {
    failed.why = "the leader did not say where its local log starts: " +
                 (response == nullptr ? error.what : std::string(name(response->error_code)));
  }
  return failed;
}

}  // namespace

void skip_remote_records(Node& node, std::shared_ptr<Partition> partition,
                         TruncationRequest truncation, io::Executor& executor,
                         std::move_only_function<void(Followed)> done) {
  const auto reactor = std::ranges::find_if(
      node.reactors, [&](const auto& each) { return &each->executor == &executor; });
  CHECK(reactor != node.reactors.end());
  wire::MoldauLogBaseRequest request{.topic_id = partition->topic_id(),
                                     .partition = partition->index(),
                                     .leader_epoch = truncation.leader_epoch.value()};
  const base::BrokerId leader = partition->follower.follow_state().leader;
  node.peers->call<wire::MoldauLogBaseResponse>(
      **reactor, leader, request,
      [partition = std::move(partition), truncation = std::move(truncation), &executor,
       done = std::move(done)](const wire::MoldauLogBaseResponse* response,
                               const io::IoError& error) mutable {
        if (response == nullptr || response->error_code != wire::ErrorCode::kNone) {
          return done(log_base_failure(response, error));
        }
        // If the leader's start has passed its remote records, the next fetch is out of range.
        if (response->log_start_offset == response->local_start_offset) {
          return done({.kind = Followed::Kind::kStale});
        }
        truncation.reason = skipping_to(log_base_of(*response));
        partition->truncate(std::move(truncation), executor, std::move(done));
      });
}

}  // namespace broker
