// Before the operator creates or replaces an object, it asks the API server whether the name is
// free, and whether the Pod would be admitted. The caches cannot tell, because they hold only
// objects with the operator's label. Everything runs on one executor.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "common/io/executor.h"
#include "operator/node/kube.h"
#include "operator/plan/observed.h"

namespace kube {

// Returns the object of that name, whoever created it, or null if there is none.
io::Task<ApiResult<Json>> find_object(Api& api, const Kind& kind, std::string ns, std::string name);

// Creates `pod` in a dry run. `present` is the Pod that it is to replace, or null.
io::Task<ApiResult<void>> try_pod(Api& api, Json pod, Json present);

// This class answers the questions of plans, and caches the answers for some seconds. A check that
// fails reports no conflict, because the Actor checks again before it writes.
class ApiChecks {
 public:
  ApiChecks(io::Executor& executor, Api& api) : executor_(executor), api_(api) {}

  io::Task<void> answer(ClusterQuestions questions, ClusterHave& have);

 private:
  struct CacheEntry {
    base::Instant at;
    std::optional<std::string> conflict;  // It says why the object cannot be created.
  };
  io::Task<bool> is_taken(Json object, const Json& cluster);
  io::Task<std::optional<std::string>> rejection(Json pod, Json present);

  io::Executor& executor_;
  Api& api_;
  std::map<std::string, CacheEntry> cache_;
};

}  // namespace kube
