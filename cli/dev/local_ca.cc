#include "cli/dev/local_authority.h"

#include <openssl/x509v3.h>

#include <filesystem>

#include "cli/failure.h"
#include "common/auth/scram.h"
#include "common/host/authority.h"
#include "common/host/entropy.h"
#include "common/host/secret_file.h"
#include "common/host/system_clock.h"

namespace cli {
namespace {

constexpr base::WallMs kDayMs = 86'400'000;
constexpr int kAuthorityDays = 3650;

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
  std::error_code told_by_the_write;
  std::filesystem::create_directories(std::filesystem::path(path).parent_path(), told_by_the_write);
  if (const auto written = host::write_secret(path, text, is_public); !written)
    throw Failure(written.error());
}

void issue_locally(const LocalOrder& order) {
  const base::WallMs now = host::SystemClock().wall_ms();
  const base::WallMs from = now - kDayMs;  // clocks differ
  if (!is_there(order.authority + "/tls.crt") && !is_there(order.authority + "/tls.key")) {
    const std::string name =
        "Moldau authority " + auth::word_from(host::system_secret()).substr(0, 8);
    write_pair(order.authority,
               host::issue({name, {}, from, now + kAuthorityDays * kDayMs, true}, nullptr));
  }
  const host::KeyStore authority = read_pair(order.authority);
  if (!can_sign(authority)) throw Failure(order.authority + " holds no authority");
  const host::KeyStore before =
      is_there(order.to + "/tls.crt") ? read_pair(order.to) : host::KeyStore();
  if (before.key && can_sign(before))
    throw Failure(order.to + " holds an authority", "give the certificate a folder of its own");
  write_pair(order.to,
             host::issue({order.common_name, order.names, from, now + order.days * kDayMs},
                         &authority, before.key ? before.key : host::new_key()));
  // Other authorities stay trusted: one may be taking over from another.
  const std::string trusted = host::read_small_file(order.to + "/ca.crt").value_or("");
  const std::string own = host::to_pem({nullptr, authority.certificates});
  if (!trusted.contains(own)) write_file(order.to + "/ca.crt", own + trusted, true);
}

}  // namespace cli
