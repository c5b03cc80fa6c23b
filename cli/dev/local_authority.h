// A certificate authority that is a folder, for `moldau cert` and `moldau dev --secure`.
#pragma once

#include <string>
#include <vector>

namespace cli {

struct LocalOrder {
  std::string authority;  // its folder; made if there is none
  std::string to;         // gets tls.crt, tls.key and ca.crt; a key that is there stays
  std::string common_name;
  std::vector<std::string> names;
  int days = 365;
};

// Throw Failure.
void issue_locally(const LocalOrder& order);
void write_file(const std::string& path, const std::string& text, bool is_public = false);

}  // namespace cli
