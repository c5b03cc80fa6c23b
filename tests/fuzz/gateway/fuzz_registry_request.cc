// Runs any requests against the registry. Each line of the input is a letter for the operation, the
// subject, and after a tab the body. What is registered must be found again, and compaction must
// change nothing.
#include <algorithm>
#include <array>
#include <string_view>

#include "common/base/check.h"
#include "common/base/text.h"
#include "gateway/registry/subject_name.h"
#include "gateway/registry/test_registry.h"

namespace fuzz {

void fuzz_registry_request(std::string_view input) {
  constexpr std::size_t kRequestsMax = 16;
  // The letter "a" is the second entry, and its capital sets the flags.
  constexpr std::array<registry::Operation, 8> kOperations = {
      registry::delete_version,     registry::register_schema, registry::look_up_schema,
      registry::put_config,         registry::delete_subject,  registry::put_mode,
      registry::test_compatibility, registry::get_version};
  registry::TestRegistry registry;
  auto lines = base::split(input, '\n');
  lines.resize(std::min(lines.size(), kRequestsMax));
  for (const std::string_view line : lines) {
    const std::size_t tab = line.find('\t');
    if (tab == 0 || tab == std::string_view::npos) continue;
    const auto letter = static_cast<unsigned char>(line.front());
    const bool flag = letter < 'a';
    const registry::Request request{
        .subject = registry::resolved_in(registry::kDefaultContext, line.substr(1, tab - 1)),
        .version = "latest",
        .normalize = flag,
        .permanent = flag,
        .force = flag,
        .verbose = flag,
        .body = gateway::parse_json(line.substr(tab + 1)).value_or(registry::Json())};
    const registry::Operation operation = kOperations[letter % kOperations.size()];
    const auto reply = gateway::parse_json(registry.run(operation, request));
    CHECK(reply.has_value());
    if (operation == registry::register_schema && reply->is_object()) {
      const std::string id = gateway::to_text(reply->at("id"));
      const auto has_id = [&](const auto& context) {
        return context.second.schemas.contains(std::stoi(id));
      };
      CHECK(std::ranges::any_of(registry.state.contexts(), has_id));
    }
  }
  CHECK(registry.problems.empty());
  const registry::Request all{
      .subject_prefix = ":*:", .deleted = true, .accepts_new_members = true};
  CHECK(registry.compacted()->run(registry::list_schemas, all) ==
        registry.run(registry::list_schemas, all));
}

}  // namespace fuzz
