#include "cli/dev/dev_files.h"

#include <algorithm>

#include "cli/dev/dev_config.h"
#include "cli/dev/dev_texts.h"
#include "cli/dev/local_ca.h"
#include "common/config/memory_defaults.h"

namespace cli {

std::string config_file(const std::string& directory, const DevMember& member) {
  return folder_of(directory, member) + "/moldau.yaml";
}

void write_member_files(const DevOptions& options, const DevMembers& members,
                        const config::GivenValues& given) {
  const DevSecurity security(options.data_dir);
  const auto broker_count =
      static_cast<std::uint64_t>(std::ranges::count(members, DevRole::kBroker, &DevMember::role));
  const std::uint64_t memory =
      share_memory(options, broker_count, members.size() - broker_count).broker_bytes;
  for (const DevMember& member : members) {
    config::GivenValues own = given;
    if (member.role == DevRole::kBroker)
      own.try_emplace(std::string(config::kMemoryKey), std::to_string(memory), "moldau dev");
    if (options.secure || security.was_secured()) {
      const auto role =
          member.role == DevRole::kBroker ? base::NodeRole::kBroker : base::NodeRole::kController;
      security.add_settings(role, member.id, own);
      security.create_secrets(role, member.id, own);
    }
    write_file(config_file(options.data_dir, member),
               config_text(member, members, own, options.data_dir));
  }
}

DevSecurity::Lines write_client_files(const DevOptions& options, const DevMembers& members,
                                      config::GivenValues given) {
  const DevSecurity security(options.data_dir);
  if ((!options.secure && !security.was_secured()) || texts::addresses(members).empty()) return {};
  security.add_settings(base::NodeRole::kBroker, 1, given);
  return security.write_client_files(given, texts::addresses(members),
                                     "127.0.0.1:" + std::to_string(members.front().http));
}

}  // namespace cli
