// moldau version.
#include "cli/command/version.h"

#include "cli/command/context.h"
#include "common/base/version.h"

namespace cli {

std::string version() { return base::release_version(); }

void add_version_command(CLI::App& root, Context& context) {
  CLI::App* command = root.add_subcommand("version", "Show the version of this program");
  context.add_json_option(*command);
  command->callback([&context] {
    if (context.json()) {
      return context.print_json(
          {{"version", version()}, {"commit", base::release_commit()}, {"compiler", __VERSION__}});
    }
    context.print(base::version_line("moldau") + "\n");
  });
}

}  // namespace cli
