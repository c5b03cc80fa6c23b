// moldau config import.
#include <filesystem>
#include <fstream>
#include <iostream>

#include "cli/command/leaf.h"
#include "cli/import/import.h"
#include "common/cli/table.h"
#include "common/host/secret_file.h"

namespace cli {
namespace {

// This limits all files together. Parsed YAML takes many times the memory of its text.
constexpr std::size_t kImportBytesMax = 16 << 20;

// `room` is the number of bytes that may still be read. The function reduces it.
std::string read_import(const std::string& name, std::size_t& room) {
  std::ifstream file(name == "-" ? "" : name);
  if (name != "-" && (!file || std::filesystem::is_directory(name)))
    throw Failure("cannot read " + name);
  std::istream& from = name == "-" ? std::cin : file;
  std::string text;
  for (char block[1 << 14]; from.read(block, sizeof block).gcount() > 0;) {
    text.append(block, static_cast<std::size_t>(from.gcount()));
    if (text.size() > room) {
      throw Failure("the input is larger than " + std::to_string(kImportBytesMax >> 20) + " MiB",
                    "import the topics and users in several parts");
    }
  }
  room -= text.size();
  return text;
}

void import_and_print(const std::vector<std::string>& names, ConnectImport connect,
                      Context& context) {
  std::vector<ImportFile> files;
  files.reserve(names.size());
  for (std::size_t room = kImportBytesMax; const std::string& name : names)
    files.push_back({name, read_import(name, room)});
  const Imported made = import_files(files, host::read_small_file, connect);
  context.print(made.yaml);
  for (const std::string& each : made.notes) context.remark(escape_control(each));
  if (made.problems.empty()) return;
  for (const std::string& each : made.problems) context.remark("problem: " + escape_control(each));
  context.flush();
  throw Failure("the result cannot be used as it is", "correct the problems above in the result");
}

}  // namespace

void add_import_command(CLI::App& config, Context& context) {
  auto names = std::make_shared<std::vector<std::string>>();
  CLI::App* command = config.add_subcommand(
      "import", "Convert server.properties, a compose file or Strimzi's manifests");
  command->add_option("FILE", *names, "The files to convert; - is the standard input")->required();
  auto connect = std::make_shared<bool>(false);
  command->add_flag("--connect", *connect, "Also convert KafkaConnect and KafkaConnector");
  command->footer(
      "The result is written to stdout. Settings that were skipped are listed on stderr.\n"
      "The command exits with status 1 if the result cannot be used without your corrections.\n"
      "Without --connect, Kafka Connect is converted only if there is nothing else to convert.\n"
      "Apply its resources only after the old workers have stopped and their offsets are copied.\n"
      "Example: kubectl get kafka,kafkanodepool,kafkatopic,kafkauser -o yaml | moldau config "
      "import -");
  command->callback([names, connect, &context] {
    import_and_print(*names, *connect ? ConnectImport::kAlways : ConnectImport::kIfNothingElse,
                     context);
  });
}

}  // namespace cli
