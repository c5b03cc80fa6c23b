// Several things in one command: each refusal is told, and the command fails at the end.
#pragma once

#include <string>
#include <vector>

#include "cli/client/client_error.h"
#include "common/cli/failure.h"

namespace cli {

class Refusals {
 public:
  void add(const ClientError& trouble) {
    if (!what_.empty()) what_ += "\nerror: ";
    what_ += trouble.what;
    if (hint_.empty()) hint_ = trouble.hint;
  }
  void throw_if_any() const {
    if (!what_.empty()) throw Failure(what_, hint_);
  }

 private:
  std::string what_;
  std::string hint_;
};

// For Cluster::call: the error of the response as a whole.
inline auto whole_refusal(std::string subject) {
  return [subject = std::move(subject)](const auto& response) -> std::optional<ClientError> {
    if (response.error_code == wire::ErrorCode::kNone) return std::nullopt;
    return refusal(subject, response.error_code, response.error_message);
  };
}

// The same for the first of its `results` that has one.
auto any_refusal(std::string subject, auto results) {
  return [of_one = whole_refusal(std::move(subject)),
          results](const auto& response) -> std::optional<ClientError> {
    for (const auto& each : response.*results) {
      if (auto trouble = of_one(each)) return trouble;
    }
    return std::nullopt;
  };
}

}  // namespace cli
