// A service of a compose file, as its container would see it: the variables with what Compose fills
// into them, and the mounted files.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "cli/import/node_settings.h"

namespace cli {

class ComposeService {
 public:
  struct Variable {
    std::string name;
    std::string text;         // The compose file has this text, with ${NAME} and $$.
    std::string value;        // The container sees this value.
    bool is_unknown = false;  // It depends on the shell that runs Compose, so `value` is a guess.
    bool is_in_file = false;  // An env_file sets it too.
    bool is_listed = false;   // The field `environment` sets it.
    bool is_added = false;    // The import has set it.
    // It has no value, so it is unset instead of empty if the shell lacks it.
    bool is_passed = false;
  };
  struct Mount {
    std::string target;  // This is a path in the container.
    // This is the requested file on the host. It is empty for a named volume.
    std::string host_path;
  };

  // `read` must outlive the service.
  ComposeService(const Yaml& file, std::string name, const ReadHostFile& read);

  const std::string& name() const { return name_; }
  Yaml yaml() const { return yaml_at(file_, "services")[name_]; }
  // Returns the image without registry and tag, such as bitnami/kafka.
  std::string image() const;
  // Whether other services reach it under this host name.
  bool has_host_name(const std::string& host) const;
  const std::vector<std::string>& unread_env_files() const { return unread_env_files_; }

  const std::vector<Variable>& variables() const { return variables_; }
  const Variable* variable(const std::string& name) const;
  // `text` is in the syntax of compose files.
  void set_variable(const std::string& name, const std::string& text);
  void erase_variable(const std::string& name);
  // Returns the field `environment` for the result.
  Yaml environment() const;

  // These methods access the variables by Kafka's keys, whichever variable has a key.
  KafkaSettings settings() const;
  KafkaSettings setting_texts() const;
  std::string setting(const std::string& key) const { return setting_in(settings(), key); }
  void set(const std::string& key, const std::optional<std::string>& text);

  std::optional<Mount> mount_of(const std::string& path) const;
  // Returns nothing unless the path is mounted from a file that can be read here.
  std::optional<std::string> mounted_text(const std::string& path) const;

  // Fills in the variables of a text as Compose does.
  Variable interpolated(const std::string& text) const;

 private:
  void read_env_file(const std::string& path, bool is_required);

  Yaml file_;
  std::string name_;
  const ReadHostFile* read_;
  KafkaSettings defaults_;  // They come from the file .env.
  std::vector<Variable> variables_;
  std::vector<std::string> unread_env_files_;
};

// Returns a text that Compose turns into exactly this value.
std::string compose_literal(const std::string& value);
// Returns the elements of a list, the keys of a map, or the scalar itself.
std::vector<std::string> names_in(const Yaml& node);

}  // namespace cli
