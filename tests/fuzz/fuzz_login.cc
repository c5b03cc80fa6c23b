// Fuzzes what a broker parses before authentication, beyond the frames and messages of the other
// targets. The first byte chooses the messages of a SASL mechanism, a key set, a certificate, a
// keystore, or the start of TLS.
#include <sys/socket.h>

#include "common/auth/sasl_server.h"
#include "common/base/check.h"
#include "common/base/text.h"
#include "common/host/tls/ca.h"
#include "common/host/tls/key_store.h"
#include "common/host/tls/tls_context.h"
#include "common/host/tls/tls_hello.h"
#include "common/host/tls/tls_stream.h"

namespace {

void authenticate(auth::Mechanism mechanism, std::string_view messages) {
  static const auth::Credential kUser{.salt = "salt", .stored_key = std::string(64, 'k')};
  static const auth::KeySet kKeys{
      {"k", "", auth::PublicKey::rsa(std::string(256, '\xFF'), "\3").value()}};
  const auth::JaasOptions nobody;
  const auth::TokenRules rules;
  const auth::SaslContext facts{
      [](const std::string& user, auth::Mechanism) { return user == "u" ? &kUser : nullptr; },
      nobody,
      kKeys,
      rules,
      "cluster",
      "N"};
  auth::SaslServer server(mechanism);
  for (const std::string_view message : base::split(messages, '\n')) {
    const auto kind = server.step(message, facts).kind;
    CHECK(kind != auth::SaslStep::Kind::kAccepted);
    if (kind != auth::SaslStep::Kind::kChallenge) return;
  }
}

void handshake(std::string_view bytes) {
  static const auto kServer =
      host::TlsContext::make({.key_pem = to_pem(host::issue({"server"}, nullptr))},
                             host::TlsContext::Side::kServer)
          .value();
  int ends[2];
  CHECK(socketpair(AF_UNIX, SOCK_STREAM, 0, ends) == 0);
  const host::Descriptor ours(ends[0]);
  const host::Descriptor theirs(ends[1]);
  send(theirs.get(), bytes.data(), bytes.size(), MSG_DONTWAIT);
  shutdown(theirs.get(), SHUT_WR);
  std::ignore = host::peek_hello(ours.get());
  host::TlsStream stream(ours.get(), {kServer.get(), kServer.get()});
  while (stream.handshake() && stream.flush()) CHECK(!stream.is_secured());
}

// Without a password no integrity check hides what follows it.
void open_store(const std::string& bytes) {
  for (const char* password : {"", "changeit"}) {
    const host::StoreOptions options{password, "of-the-key", /*iterations_max=*/7000};
    std::ignore = host::parse_keystore(bytes, options);
    std::ignore = host::parse_truststore(bytes, options);
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const std::string rest(data + 1, data + size);
  const int choice = data[0] % 8;
  if (choice == 0) {
    handshake(rest);
  } else if (choice <= 4) {
    authenticate(static_cast<auth::Mechanism>(choice), rest);
  } else if (choice == 5) {
    std::ignore = auth::parse_key_set(rest);
  } else if (choice == 7) {
    open_store(rest);
  } else if (const auto store = host::parse_store(rest, "")) {
    for (const auto& each : store->certificates)
      std::ignore = std::pair(host::subject_of(*each), host::node_of(*each));
  }
  return 0;
}
