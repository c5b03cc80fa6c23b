#include "common/host/load_config.h"

#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string_view>

#include "common/config/broker_config_warnings.h"
#include "common/config/load/yaml_config.h"
#include "common/host/secret_file.h"

extern char** environ;

namespace host {

std::expected<config::GivenValues, std::string> load_config(const std::string& file,
                                                            const std::vector<std::string>& sets,
                                                            config::Program program) {
  config::LoadInput input;
  if (!file.empty()) {
    std::ifstream text(file);
    std::error_code ignored;
    if (!text || std::filesystem::is_directory(file, ignored))
      return std::unexpected("cannot read " + file);
    input.file_name = file;
    input.file_text.assign(std::istreambuf_iterator<char>(text), {});
  }
  for (char** each = environ; *each != nullptr; ++each) {
    const std::string_view variable(*each);
    const auto equals = variable.find('=');
    if (equals == std::string_view::npos) continue;
    input.environment.emplace_back(variable.substr(0, equals), variable.substr(equals + 1));
  }
  input.sets = sets;
  input.program = program;
  input.read_file = read_small_file;
  std::vector<std::string> notes;
  auto loaded = config::load(input, &notes);
  for (const std::string& each : notes) std::fprintf(stderr, "note: %s\n", each.c_str());
  if (!loaded) return loaded;
  for (const std::string& each : config::warnings_at_start(*loaded))
    std::fprintf(stderr, "warning: %s\n", each.c_str());
  return loaded;
}

}  // namespace host
