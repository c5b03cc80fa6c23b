// Reads Secrets by name. The operator may not get, list or watch them: no right can be limited to
// ours, but a patch passes the admission policy that can (docs/decisions/0023-secrets.md). One
// executor.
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

  // Some seconds old at most. A write by an old look is refused for its resource version.
  io::Task<SecretSeen> read(std::string ns, std::string name);
  io::Task<SecretSeen> read_now(std::string ns, std::string name);
  // It was written, or should have been: what is known of it, or on its way, does not count.
  void forget(const std::string& ns, const std::string& name);

 private:
  struct Known {
    base::Instant at;
    SecretSeen seen;
  };
  io::Executor& executor_;
  Api& api_;
  std::map<std::pair<std::string, std::string>, Known> known_;
  std::uint64_t writes_ = 0;
};

}  // namespace kube
