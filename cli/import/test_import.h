// Runs an import on texts, for the tests of this folder.
#pragma once

#include <map>
#include <string>

#include "cli/import/forms.h"

namespace cli {

using HostFiles = std::map<std::string, std::string>;

inline Imported import_text(const std::string& name, const std::string& text,
                            const HostFiles& files = {}) {
  return import_files({{name, text}},
                      [&](const std::string& path) -> std::expected<std::string, std::string> {
                        if (!files.contains(path)) return std::unexpected("cannot read " + path);
                        return files.at(path);
                      });
}

}  // namespace cli
