#include "common/client/error.h"

namespace client {

Error refusal(std::string_view subject, wire::ErrorCode code,
              const std::optional<std::string>& message) {
  const bool is_unknown_topic = code == wire::ErrorCode::kUnknownTopicOrPartition;
  const bool has_message = message && !message->empty();
  std::string_view text = has_message ? std::string_view(*message) : wire::default_message(code);
  while (text.ends_with('.')) text.remove_suffix(1);
  std::string name(wire::name(code));
  if (name == "UNKNOWN_ERROR_CODE") name = "error " + std::to_string(static_cast<int>(code));
  Error error{.what = std::string(subject),
              .retriable = wire::retriable(code) && !is_unknown_topic,
              .code = code,
              .kind = Error::Kind::kRefused};
  if (const std::size_t at = text.find(kNoControllerLeads); at != std::string_view::npos) {
    text.remove_prefix(at);
    error.kind = Error::Kind::kNoController;
  }
  if (is_unknown_topic && !has_message) {
    error.what += " does not exist (" + name + ")";
  } else if (text.empty()) {
    error.what += ": " + name;
  } else {
    error.what += ": " + std::string(text) + " (" + name + ")";
  }
  return error;
}

Error cancelled() { return {.what = "interrupted", .kind = Error::Kind::kCancelled}; }

std::string partition_name(std::string_view topic, std::int32_t partition) {
  return "partition " + std::string(topic) + "-" + std::to_string(partition);
}

}  // namespace client
