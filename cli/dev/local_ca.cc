#include "cli/dev/local_ca.h"

#include <openssl/x509v3.h>

#include <filesystem>

#include "common/auth/scram.h"
#include "common/cli/failure.h"
#include "common/host/entropy.h"
#include "common/host/secret_file.h"
#include "common/host/system_clock.h"
#include "common/host/tls/ca.h"

namespace cli {
namespace {

constexpr base::WallMs kDayMs = 86'400'000;
constexpr int kCaDays = 3650;

bool is_there(const std::string& path) {
  std::error_code ignored;
  return std::filesystem::exists(path, ignored);
}

host::KeyStore read_pair(const std::string& folder) {
  std::string pem;
  for (const char* file : {"/tls.crt", "/tls.key"}) {
    const auto read = host::read_small_file(folder + file);
    if (!read) throw Failure(read.error());
    pem += *read;
  }
  const auto store = host::parse_store(pem, "");
  if (!store) throw Failure(folder + " " + store.error());
  if (!store->key || store->certificates.empty())
    throw Failure(folder + " lacks a key or its certificate");
  return *store;
}

void write_pair(const std::string& folder, const host::KeyStore& store) {
  write_file(folder + "/tls.key", host::to_pem({store.key}));
  write_file(folder + "/tls.crt", host::to_pem({nullptr, store.certificates}), true);
}

bool can_sign(const host::KeyStore& store) {
  return X509_check_ca(store.certificates.front().get()) != 0;
}

}  // namespace

void write_file(const std::string& path, const std::string& text, bool is_public) {
  std::error_code ignored;
  std::filesystem::create_directories(std::filesystem::path(path).parent_path(), ignored);
  if (const auto written = host::write_secret(path, text, is_public); !written)
    throw Failure(written.error());
}

void issue_locally(const LocalCertificateRequest& request) {
  const base::WallMs now = host::SystemClock().wall_ms();
  const base::WallMs from = now - kDayMs;  // Clocks differ.
  if (!is_there(request.ca + "/tls.crt") && !is_there(request.ca + "/tls.key")) {
    const std::string name = "Moldau CA " + auth::base36_digest(host::system_secret()).substr(0, 8);
    write_pair(request.ca, host::issue({name, {}, from, now + kCaDays * kDayMs, true}, nullptr));
  }
  const host::KeyStore ca = read_pair(request.ca);
  if (!can_sign(ca)) throw Failure(request.ca + " does not hold a CA");
  const host::KeyStore before =
      is_there(request.to + "/tls.crt") ? read_pair(request.to) : host::KeyStore();
  if (before.key && can_sign(before))
    throw Failure(request.to + " holds a CA", "give the certificate a directory of its own");
  write_pair(request.to,
             host::issue({request.common_name, request.names, from, now + request.days * kDayMs},
                         &ca, before.key ? before.key : host::new_key()));
  // Other CAs stay trusted, because a rotation may be in progress.
  const std::string trusted = host::read_small_file(request.to + "/ca.crt").value_or("");
  const std::string own = host::to_pem({nullptr, ca.certificates});
  if (!trusted.contains(own)) write_file(request.to + "/ca.crt", own + trusted, true);
}

}  // namespace cli
