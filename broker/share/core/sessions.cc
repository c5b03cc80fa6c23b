#include "broker/share/core/sessions.h"

#include <algorithm>
#include <memory>

#include "broker/share/core/limits.h"

namespace broker::share {
namespace {

using wire::ErrorCode;

SessionPlan refused_session(ErrorCode code, std::string message) {
  return {.error = {code, std::move(message)}};
}

SessionPlan too_many_partitions() {
  return refused_session(ErrorCode::kShareSessionLimitReached,
                         "The share sessions of this broker would have more than " +
                             std::to_string(limits::kSessionPartitionsMax) + " partitions.");
}

}  // namespace

SessionPlan Sessions::begin(const SessionRequest& request) {
  const Key key(request.group, request.member_id);
  if (request.epoch == SessionRequest::kOpen) return open(key, request);
  const auto found = sessions_.find(key);
  if (found == sessions_.end()) {
    return refused_session(ErrorCode::kShareSessionNotFound,
                           "The member has no share session on this broker.");
  }
  Session& session = found->second;
  SessionPlan plan{.holder = session.holder};
  if (request.epoch == SessionRequest::kClose) {
    session.holder->has_ended = true;
    erase(found);
    return plan;
  }
  if (request.epoch != session.next_epoch) {
    return refused_session(ErrorCode::kInvalidShareSessionEpoch,
                           "The share session expects epoch " + std::to_string(session.next_epoch) +
                               ", but the request has " + std::to_string(request.epoch) + ".");
  }
  if (totals_.partition_count + request.added.size() > limits::kSessionPartitionsMax) {
    const auto is_new = [&](const PartitionId& id) { return !session.partitions.contains(id); };
    if (std::ranges::any_of(request.added, is_new)) return too_many_partitions();
  }
  session.next_epoch = session.next_epoch == INT32_MAX ? 1 : session.next_epoch + 1;
  if (request.is_fetch) update(session, request, plan);
  return plan;
}

SessionPlan Sessions::open(const Key& key, const SessionRequest& request) {
  if (!request.is_fetch) {
    return refused_session(ErrorCode::kInvalidShareSessionEpoch,
                           "Only ShareFetch can open a share session.");
  }
  if (request.has_acknowledgements) {
    return refused_session(ErrorCode::kInvalidRequest,
                           "A request that opens a share session cannot acknowledge records.");
  }
  if (totals_.partition_count + request.added.size() > limits::kSessionPartitionsMax) {
    return too_many_partitions();
  }
  const auto earlier = sessions_.find(key);
  // It is counted first, so that two tables cannot both take the last place.
  if (totals_.count++ >= totals_.count_max && earlier == sessions_.end()) {
    --totals_.count;
    return refused_session(ErrorCode::kShareSessionLimitReached,
                           "This broker has " + std::to_string(totals_.count_max) +
                               " share sessions, which is group.share.max.share.sessions.");
  }
  SessionPlan plan;
  if (earlier != sessions_.end()) {
    // A member that starts over on its connection may still acknowledge what it holds, as in Kafka.
    // One that has a new connection has given up the old one, whose end may go unnoticed for long.
    const bool keeps_locks = earlier->second.connection == request.connection;
    (keeps_locks ? plan.holder : plan.replaced) = earlier->second.holder;
    earlier->second.holder->has_ended = !keeps_locks;
    erase(earlier);
  }
  if (plan.holder == nullptr) {
    const auto holder = std::make_shared<Holder>();
    holder->session = ++totals_.last_number;
    holder->member_id = request.member_id;
    holder->client_id = request.client_id.substr(0, limits::kClientIdBytesMax);
    holder->client_host = request.client_host;
    plan.holder = holder;
  }
  const auto session =
      sessions_.emplace(key, Session{.holder = plan.holder, .connection = request.connection})
          .first;
  by_connection_.emplace(request.connection, session);
  update(session->second, request, plan);
  return plan;
}

void Sessions::update(Session& session, const SessionRequest& request, SessionPlan& plan) {
  const std::size_t count_before = session.partitions.size();
  std::set<PartitionId> added;
  for (const PartitionId& id : request.added) {
    if (session.partitions.insert(id).second) added.insert(id);
  }
  if (request.epoch != SessionRequest::kOpen) {
    for (const PartitionId& id : request.forgotten) session.partitions.erase(id);
  }
  // Most requests change nothing, and then write nothing that other threads read.
  if (session.partitions.size() != count_before) {
    totals_.partition_count += session.partitions.size() - count_before;
  }
  plan.partitions.reserve(session.partitions.size());
  for (const PartitionId& id : session.partitions) {
    plan.partitions.push_back({id, added.contains(id)});
  }
}

std::vector<Sessions::Ended> Sessions::end_connection(std::uint64_t connection) {
  std::vector<Ended> ended;
  for (auto found = by_connection_.lower_bound(connection);
       found != by_connection_.end() && found->first == connection;) {
    const Table::iterator session = (found++)->second;
    session->second.holder->has_ended = true;
    ended.push_back({session->first.first, session->second.holder});
    erase(session);
  }
  return ended;
}

void Sessions::erase(Table::iterator session) {
  auto entry = by_connection_.lower_bound(session->second.connection);
  while (entry->second != session) ++entry;
  by_connection_.erase(entry);
  totals_.partition_count -= session->second.partitions.size();
  --totals_.count;
  sessions_.erase(session);
}

}  // namespace broker::share
