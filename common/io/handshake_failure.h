// How ConnectionHandler::on_closed learns that the TLS handshake of an accepted connection failed.
// The handler knows the listener, so it is the one that logs the failure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace io {

struct HandshakeFailure {
  std::string why;
  std::string subject;  // of the certificate that the peer presented, if any; it proves nothing

  std::string to_error() const {
    return std::string(kPrefix) + why + (subject.empty() ? "" : std::string(kSubject) + subject);
  }
  static std::optional<HandshakeFailure> from_error(std::string_view error) {
    if (!error.starts_with(kPrefix)) return std::nullopt;
    error.remove_prefix(kPrefix.size());
    const std::size_t at = error.find(kSubject);
    if (at == std::string_view::npos) return HandshakeFailure{std::string(error), ""};
    return HandshakeFailure{std::string(error.substr(0, at)),
                            std::string(error.substr(at + kSubject.size()))};
  }

  static constexpr std::string_view kPrefix = "TLS: ";
  static constexpr std::string_view kSubject = "; the certificate's subject is ";
};

}  // namespace io
