// Makes typed calls to the active controller. Any thread may call. `done` runs exactly once, on the
// executor `back`, and never before the call has returned. A call that reached no active controller
// fails with an error code that Kafka's clients retry. Errors of single items are in the reply. To
// see its own change in the image, a caller passes the reply's offset to
// MetadataFollower::when_reached.
#pragma once

#include <expected>
#include <functional>
#include <string>
#include <type_traits>
#include <utility>

#include "common/base/time.h"
#include "common/io/executor.h"
#include "common/io/rpc.h"
#include "common/wire/error_code.h"
#include "proto/controller.pb.h"
#include "proto/methods.h"

namespace broker {

struct CallError {
  wire::ErrorCode code;
  std::string message;  // for people
};

class ControllerClient {
 public:
  template <class Reply>
  using Done = std::move_only_function<void(std::expected<Reply, CallError>)>;

  // `home` is the executor that `rpc` was made with. Both must outlive the client and every call.
  ControllerClient(io::Executor& home, io::RpcClient& rpc) : home_(home), rpc_(rpc) {}

  // The error of the whole reply becomes a CallError.
  template <class Request, class Reply>
  void call(proto::Method<Request, Reply> method, const std::type_identity_t<Request>& request,
            base::Duration timeout, io::Executor& back, std::type_identity_t<Done<Reply>> done) {
    forward(method.name, request.SerializeAsString(), timeout, back,
            [done = std::move(done)](const std::expected<std::string, CallError>& bytes) mutable {
              if (!bytes) return done(std::unexpected(bytes.error()));
              done(parse<Reply>(*bytes));
            });
  }
  // Passes the bytes through, so the caller must read the reply's own error.
  void forward(const std::string& method, std::string request, base::Duration timeout,
               io::Executor& back, Done<std::string> done);

 private:
  template <class Reply>
  static std::expected<Reply, CallError> parse(const std::string& bytes) {
    Reply reply;
    if (!reply.ParseFromString(bytes)) {
      return std::unexpected(CallError{.code = wire::ErrorCode::kUnknownServerError,
                                       .message = "the controller's reply cannot be read"});
    }
    if (reply.error().code() != 0) {
      return std::unexpected(CallError{.code = static_cast<wire::ErrorCode>(reply.error().code()),
                                       .message = reply.error().message()});
    }
    return reply;
  }

  io::Executor& home_;
  io::RpcClient& rpc_;
};

}  // namespace broker
