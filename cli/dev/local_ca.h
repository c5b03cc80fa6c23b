// Issues certificates from a CA that is stored in a directory, for `moldau cert` and `moldau dev
// --secure`.
#pragma once

#include <string>
#include <vector>

namespace cli {

struct LocalCertificateRequest {
  std::string ca;  // A CA is created in this directory if it has none.
  std::string to;  // This directory gets tls.crt, tls.key and ca.crt. An existing key is kept.
  std::string common_name;
  std::vector<std::string> names;
  int days = 365;
};

// These functions throw Failure.
void issue_locally(const LocalCertificateRequest& request);
void write_file(const std::string& path, const std::string& text, bool is_public = false);

}  // namespace cli
