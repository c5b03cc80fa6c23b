// Applies any records to the registry's state. Each line of the input is a key, and after a tab its
// value. The indexes must agree with the versions, and a new schema must get an unused ID.
#include <algorithm>
#include <string_view>

#include "common/base/check.h"
#include "common/base/text.h"
#include "gateway/registry/subject_name.h"
#include "gateway/registry/test_registry.h"

namespace fuzz {
namespace {

void check_indexes(const registry::State& state) {
  std::size_t schema_count = 0;
  for (const auto& [name, context] : state.contexts()) {
    for (const auto& [id, schema] : context.schemas) {
      ++schema_count;
      CHECK(id <= context.highest_id && !schema.versions.empty());
      CHECK(std::ranges::count(state.with_guid(schema.guid), &schema) == 1);
      for (const registry::SubjectVersion& which : schema.versions)
        CHECK(state.find(which)->schema == &schema);
    }
  }
  CHECK(schema_count == state.schema_count());
  for (const auto& [subject, versions] : state.subjects()) {
    CHECK(!versions.empty());
    for (const auto& [number, version] : versions)
      CHECK(state.find(registry::context_of(subject), version.schema->id) == version.schema);
  }
}

}  // namespace

void fuzz_schema_topic(std::string_view input) {
  registry::TestRegistry registry;
  for (const std::string_view line : base::split(input, '\n')) {
    const std::size_t tab = line.find('\t');
    registry::Record record{.key = std::string(line.substr(0, tab))};
    if (tab != std::string_view::npos) record.value = line.substr(tab + 1);
    registry.append(record);
  }
  check_indexes(registry.state);
  registry.run(registry::list_schemas,
               {.subject_prefix = ":*:", .format = "resolved", .deleted = true});
  registry.run(registry::get_config, {.subject = "s", .default_to_global = true});
  registry.run(registry::delete_version, {.subject = "s", .version = "latest"});
  const std::size_t problem_count = registry.problems.size();
  registry.add("s", R"("int")");
  CHECK(registry.problems.size() == problem_count);
  check_indexes(registry.state);
}

}  // namespace fuzz
