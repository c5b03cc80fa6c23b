// Defines how the controller serves a method: it decides the request against the log's end, appends
// the records, and replies once they are committed. Only the *services.cc files include it.
#pragma once

#include <cstddef>
#include <string>
#include <type_traits>
#include <utility>

#include "controller/cluster/capacity.h"
#include "controller/cluster/verdict.h"
#include "controller/core.h"
#include "controller/node/wal_format.h"
#include "proto/methods.h"

namespace controller {

// A larger entry would not fit into one message between controllers.
inline constexpr std::size_t kEntryBytesMax = 32 << 20;
static_assert(kEntryBytesMax <= wal::kEntryBytesMax);

// These requests can be decided twice, because that has no effect beyond the records.
template <class Request>
inline constexpr bool kHasPureDryRun =
    std::is_same_v<Request, proto::CreateTopicsRequest> ||
    std::is_same_v<Request, proto::CreatePartitionsRequest> ||
    std::is_same_v<Request, proto::AlterConfigsRequest> ||
    std::is_same_v<Request, proto::IncrementalAlterConfigsRequest> ||
    std::is_same_v<Request, proto::AlterAccessRequest>;

template <class Request, class Reply, class Decide>
void Controller::Core::serve_method(proto::Method<Request, Reply> method, Decide decide) {
  static_assert(std::is_same_v<Reply, decltype(decide(std::declval<const Request&>()).reply)>);
  seams_.rpc.serve(method.name, [weak = weak_from_this(), decide](std::string request,
                                                                  io::RpcReply reply) mutable {
    if (auto self = weak.lock()) {
      self->template answer<Request>(request, decide, std::move(reply));
    } else {
      Reply out;
      cluster::set_error(out.mutable_error(),
                         {wire::ErrorCode::kNotController, "this controller has stopped"});
      reply(out.SerializeAsString());
    }
  });
}

template <class Request, class Decide>
cluster::Verdict<void> Controller::Core::check_size(Request request, Decide& decide,
                                                    const std::vector<proto::Record>& records) {
  if constexpr (kHasPureDryRun<Request>) {
    // A dry run has no records, but must get the answer that the real request would get.
    if (request.validate_only()) {
      request.set_validate_only(false);
      return check_size(request, decide, decide(request).records);
    }
  }
  // Of several entries, only the last can be too large.
  if (cluster::size_of(cluster::split_change(records, config_.split_after_bytes).back()) >
      kEntryBytesMax) {
    return cluster::refuse(wire::ErrorCode::kPolicyViolation,
                           "the change is too large for one entry of the metadata log");
  }
  // A restore brings back what a cluster has accepted before.
  if constexpr (requires { request.restored(); }) return {};
  return cluster::check_capacity(records, state_.head());
}

template <class Request, class Decide>
void Controller::Core::answer(const std::string& bytes, Decide& decide, io::RpcReply reply) {
  using Decision = decltype(decide(std::declval<const Request&>()));
  using Reply = decltype(Decision::reply);
  if (!ready()) return reply(refused<Reply>(not_ready()));
  Request request;
  if (!request.ParseFromString(bytes)) {
    return reply(refused<Reply>({wire::ErrorCode::kInvalidRequest, "the request cannot be read"}));
  }
  Decision decision = decide(request);
  if (const auto fits = check_size(std::move(request), decide, decision.records); !fits)
    return reply(refused<Reply>(fits.error()));
  const raft::Index index =
      decision.records.empty() ? member_->raft().log().last_index() : append(decision.records);
  if constexpr (requires { decision.reply.set_offset(0); }) {
    decision.reply.set_offset(decision.records.empty() ? -1 : index.value());
  }
  // A link's coordinator also asks in order to learn whether its metadata is current.
  if constexpr (std::is_same_v<Reply, proto::SyncLinkReply>) {
    if (decision.records.empty()) decision.reply.set_offset(state_.head()->offset().value());
  }
  if constexpr (std::is_same_v<Reply, proto::RegisterBrokerReply>) {
    if (!decision.records.empty()) decision.reply.set_broker_epoch(index.value());
  }
  // A reply without records may speak of an entry that is not committed yet: it waits too.
  // This object outlives what waits in it.
  const bool changes = !decision.records.empty();
  state_.when_committed(index, [this, changes, bytes_out = decision.reply.SerializeAsString(),
                                reply = std::move(reply)](bool committed) mutable {
    reply(committed ? std::move(bytes_out) : refused<Reply>(changes ? lost() : not_ready()));
  });
}

}  // namespace controller
