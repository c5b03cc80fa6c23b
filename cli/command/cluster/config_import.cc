// moldau config import.
#include <fstream>
#include <iostream>

#include "cli/command/leaf.h"
#include "cli/import/import.h"
#include "cli/text/table.h"

namespace cli {
namespace {

void import_and_print(const std::vector<std::string>& names, Context& context) {
  std::vector<ImportFile> files;
  for (const std::string& name : names) {
    std::ifstream file(name);
    if (name != "-" && (!file || std::filesystem::is_directory(name)))
      throw Failure("cannot read " + name);
    files.push_back({name, {std::istreambuf_iterator<char>(name == "-" ? std::cin : file), {}}});
  }
  const Imported made = import_files(files);
  context.print(made.yaml);
  for (const std::string& each : made.notes) context.remark(escape_control(each));
}

}  // namespace

void add_import_command(CLI::App& config, Context& context) {
  auto names = std::make_shared<std::vector<std::string>>();
  CLI::App* command = config.add_subcommand(
      "import", "Convert server.properties, a compose file or Strimzi's manifests");
  command->add_option("FILE", *names, "What to convert; - is the input")->required();
  command->footer(
      "Ours goes to the output. What was left out, and why, goes to stderr.\n"
      "Example: kubectl get kafka,kafkanodepool,kafkatopic,kafkauser -o yaml | moldau config "
      "import -");
  command->callback([names, &context] { import_and_print(*names, context); });
}

}  // namespace cli
