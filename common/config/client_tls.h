// The keys with which Java's clients and librdkafka name their certificates.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "common/config/tls_settings.h"

namespace config {

inline constexpr std::pair<std::string_view, std::string TlsSettings::*> kClientTlsKeys[] = {
    {"ssl.ca.location", &TlsSettings::truststore},
    {"ssl.ca.pem", &TlsSettings::trust_pem},
    {"ssl.certificate.location", &TlsSettings::keystore},
    {"ssl.certificate.pem", &TlsSettings::chain_pem},
    {"ssl.endpoint.identification.algorithm", &TlsSettings::endpoint_identification},
    {"ssl.key.location", &TlsSettings::key_file},
    {"ssl.key.password", &TlsSettings::key_password},
    {"ssl.key.pem", &TlsSettings::key_pem},
    {"ssl.keystore.certificate.chain", &TlsSettings::chain_pem},
    {"ssl.keystore.key", &TlsSettings::key_pem},
    {"ssl.keystore.location", &TlsSettings::keystore},
    {"ssl.keystore.password", &TlsSettings::keystore_password},
    {"ssl.truststore.certificates", &TlsSettings::trust_pem},
    {"ssl.truststore.location", &TlsSettings::truststore},
    {"ssl.truststore.password", &TlsSettings::truststore_password}};

}  // namespace config
