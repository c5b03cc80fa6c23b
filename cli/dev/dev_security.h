// What `moldau dev --secure` adds. In its data directory, secrets/ has the authority, the nodes'
// certificates, the password of admin and the token for metrics; clients/ has what clients need.
// What writes throws Failure.
#pragma once

#include <string>

#include "common/base/node_identity.h"
#include "common/config/broker_config.h"

namespace cli {

class DevSecurity {
 public:
  explicit DevSecurity(const std::string& data_dir);
  // What ran locked once stays so.
  bool was_locked() const;

  // Settings of one node, where they are not given.
  void add_settings(base::NodeRole role, std::int32_t id, config::GivenValues& given) const;
  // The authority and the password stay; the node's certificate is renewed.
  void make_secrets(base::NodeRole role, std::int32_t id, const config::GivenValues& given) const;
  // Writes the clients' files. Returns lines to paste: the first for `moldau`, the second for
  // others.
  struct Lines {
    std::string profile;
    std::string others;
  };
  Lines invite(const config::GivenValues& given, const std::string& brokers,
               const std::string& http) const;

 private:
  std::string folder_of(const base::NodeIdentity& node) const;

  std::string secrets_;
  std::string clients_;
};

}  // namespace cli
