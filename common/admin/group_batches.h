// Asks about many groups with few requests to each coordinator. Only this folder uses it.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "common/admin/groups.h"

namespace admin {

using Indexes = std::vector<std::size_t>;

// The groups of one request.
struct Batch {
  Target target;
  std::vector<std::string> names;
  Indexes indexes;  // They say where each group is in the caller's list.
};

Indexes all_indexes(std::size_t count);
// `wanted` are indexes into `groups`.
std::vector<Batch> batches_of(const std::vector<ListedGroup>& groups, const Indexes& wanted);

// Stores a result for each group of each batch. A response may list its groups in any order.
template <class Response, class Entry, class Result>
void take_groups(Client& client, const std::vector<Batch>& batches,
                 const std::vector<Arrival>& arrivals, Try<Result> (*convert)(const Entry&),
                 std::vector<Try<Result>>& results) {
  for (std::size_t at = 0; at < batches.size(); ++at) {
    const Batch& batch = batches[at];
    const auto response = decode<Response>(arrivals[at]);
    std::map<std::string_view, const Entry*> entries;
    if (response) {
      for (const Entry& entry : response->groups) entries[entry.group_id] = &entry;
    }
    for (std::size_t i = 0; i < batch.names.size(); ++i) {
      Try<Result>& result = results[batch.indexes[i]];
      if (const auto entry = entries.find(batch.names[i]); entry != entries.end()) {
        result = convert(*entry->second);
      } else {
        result = std::unexpected(response ? missing_from_response("group " + batch.names[i])
                                          : response.error());
      }
      if (!result) client.forget_after(batch.target, result.error());
    }
  }
}

}  // namespace admin
