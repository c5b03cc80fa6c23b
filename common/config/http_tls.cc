#include "common/config/http_tls.h"

#include "common/config/def.h"

namespace config {

std::optional<TlsSettings> http_tls(const GivenValues& given) {
  const BrokerLayers layers{.given = &given};
  const auto value = [&](std::string_view key) { return layers.value(key).value_or(""); };
  if (value("moldau.http.tls.location").empty()) return std::nullopt;
  return TlsSettings{.keystore = value("moldau.http.tls.location"),
                     .keystore_password = value("ssl.keystore.password"),
                     .key_password = value("ssl.key.password"),
                     .protocols = split_list(value("ssl.enabled.protocols")),
                     .cipher_suites = split_list(value("ssl.cipher.suites"))};
}

}  // namespace config
