#include "broker/membership/controller_client.h"

#include <cerrno>
#include <utility>

namespace broker {
namespace {

// No answer from a controller is an answer that Kafka's clients retry.
CallError transport_error(const io::IoError& error) {
  const bool late = error.code == ETIMEDOUT;
  return {late ? wire::ErrorCode::kRequestTimedOut : wire::ErrorCode::kNotController,
          "no answer from the controller: " + error.what};
}

}  // namespace

void ControllerClient::forward(const std::string& method, std::string request,
                               base::Duration timeout, io::Executor& back, Done<std::string> done) {
  home_.post([&rpc = rpc_, method, bytes = std::move(request), timeout, &back,
              done = std::move(done)]() mutable {
    rpc.call(method, std::move(bytes), timeout,
             [&back, done = std::move(done)](io::IoResult<std::string> answer) mutable {
               auto told = answer ? std::expected<std::string, CallError>(std::move(*answer))
                                  : std::unexpected(transport_error(answer.error()));
               if (back.here()) return done(std::move(told));
               back.post([done = std::move(done), told = std::move(told)]() mutable {
                 done(std::move(told));
               });
             });
  });
}

}  // namespace broker
