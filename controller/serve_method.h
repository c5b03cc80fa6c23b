// Defines how the controller serves a method: it decides the request against the log's end, appends
// the records, and replies once they are committed. Only the *services.cc files include it.
#pragma once

#include <cstddef>
#include <string>
#include <type_traits>
#include <utility>

#include "controller/cluster/verdict.h"
#include "controller/core.h"
#include "controller/node/wal_format.h"
#include "proto/methods.h"

namespace controller {

// A larger entry would not fit into one message between controllers.
inline constexpr std::size_t kEntryBytesMax = 32 << 20;
static_assert(kEntryBytesMax <= wal::kEntryBytesMax);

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
void Controller::Core::answer(const std::string& bytes, Decide& decide, io::RpcReply reply) {
  using Decision = decltype(decide(std::declval<const Request&>()));
  using Reply = decltype(Decision::reply);
  if (!ready()) return reply(refused<Reply>(not_ready()));
  Request request;
  if (!request.ParseFromString(bytes)) {
    return reply(refused<Reply>({wire::ErrorCode::kInvalidRequest, "the request cannot be read"}));
  }
  Decision decision = decide(request);
  raft::Index index = member_->raft().log().last_index();
  if (!decision.records.empty()) {
    std::size_t size = 0;
    for (const auto& each : decision.records) size += each.ByteSizeLong() + 8;
    if (size > kEntryBytesMax) {
      return reply(refused<Reply>({wire::ErrorCode::kPolicyViolation,
                                   "the change is too large for one entry of the metadata log"}));
    }
    index = append(decision.records);
  }
  if constexpr (requires { decision.reply.set_offset(0); }) {
    decision.reply.set_offset(decision.records.empty() ? -1 : index.value());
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
