// Every reader of the console's request bodies refuses with status 400 or gives a valid result.
#include <string_view>

#include "common/base/check.h"
#include "gateway/admin/bodies.h"

namespace fuzz {
namespace {

template <class T>
T value_or_empty(gateway::Try<T> result) {
  CHECK(result || (result.error().code == 400 && !result.error().message.empty()));
  return result ? std::move(*result) : T();
}

}  // namespace

void fuzz_admin(std::string_view input) {
  using namespace gateway::console_api;
  const auto body = gateway::parse_json(input);
  if (!body) return;
  CHECK(value_or_empty(read_new_topic(*body)).partitions != 0);
  CHECK(value_or_empty(read_partition_count(*body)) >= 0);
  CHECK(value_or_empty(read_seek(*body)).to.value >= 0);
  value_or_empty(read_new_user(*body));
  value_or_empty(read_password(*body));
  for (const auto& change : value_or_empty(read_config_edit(*body)).changes)
    CHECK(!change.name.empty());
  // Only the empty object may empty a whole topic.
  const auto deletion = read_record_deletion(*body);
  CHECK(!deletion || !deletion->empty() || (body->is_object() && body->empty()));
  for (const auto& [where, offset] : value_or_empty(read_preview(*body)))
    CHECK(where.second >= 0 && offset.next >= 0);
  for (const auto& [where, replicas] : value_or_empty(read_reassignments(*body)))
    CHECK(replicas && !replicas->empty());
  for (const auto& [where, replicas] : value_or_empty(read_cancellations(*body))) CHECK(!replicas);
  for (const auth::Acl& acl : value_or_empty(read_acls(*body))) {
    gateway::Json again;
    again["acls"].push_back(acl_json(acl));
    CHECK(value_or_empty(read_acls(again)) == std::vector{acl});
  }
}

}  // namespace fuzz
