// Secrets reads Secrets by name, with the dry run of an empty patch. RBAC cannot limit get, list or
// watch to the operator's own Secrets, but an admission policy can limit a patch
// (docs/decisions/0023-secrets.md). It runs on one executor.
#pragma once

#include <map>
#include <string>

#include "common/io/executor.h"
#include "operator/node/kube.h"
#include "operator/plan/observed.h"

namespace kube {

class Secrets {
 public:
  Secrets(io::Executor& executor, Api& api) : executor_(executor), api_(api) {}

  // The result may be some seconds old. The API server refuses a write that is based on a stale
  // result, because of its resource version.
  io::Task<SecretSeen> read(std::string ns, std::string name);
  io::Task<SecretSeen> read_now(std::string ns, std::string name);
  // Call this after any attempt to write the Secret. It drops the cached copy, and keeps reads that
  // are in flight out of the cache.
  void forget(const std::string& ns, const std::string& name);

 private:
  struct CacheEntry {
    base::Instant at;
    SecretSeen seen;
  };
  io::Executor& executor_;
  Api& api_;
  std::map<std::pair<std::string, std::string>, CacheEntry> cache_;
  std::uint64_t writes_ = 0;
};

}  // namespace kube
