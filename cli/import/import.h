// Turns what was written for Apache Kafka into ours: server.properties, compose files, Strimzi's
// manifests. Pure.
#pragma once

#include <string>
#include <vector>

namespace cli {

struct ImportFile {
  std::string name;
  std::string text;
};

struct Imported {
  std::string yaml;
  std::vector<std::string> notes;  // what was left out or changed, and why
};

// Manifests may be spread over several files. Throws Failure.
Imported import_files(const std::vector<ImportFile>& files);

}  // namespace cli
