// Carries out a plan: its actions in order, without those that a failure rules out. What was
// written is in the caches at once. Nothing is written unless may_write() says so at that moment;
// before a Pod or a volume is deleted, the API server must still have the plan's baseline, and the
// controllers must still permit a restart. Before an object is applied, it is read too, and
// left alone if it is foreign. One executor.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/base/diag.h"
#include "common/io/clock.h"
#include "common/io/executor.h"
#include "operator/node/caches.h"
#include "operator/node/control.h"
#include "operator/node/http_peer.h"
#include "operator/node/secrets.h"
#include "operator/plan/action.h"
#include "operator/plan/observed.h"

namespace kube {

struct Outcome {
  int changes = 0;            // that had an effect
  bool has_advanced = false;  // an object was changed, not only a status
  std::vector<Failure> failures;
  // The plan was no longer right, for something changed meanwhile: no failure, plan again.
  bool outdated = false;
};

struct ActStats {
  std::uint64_t applied = 0;
  std::uint64_t deleted = 0;
  std::uint64_t statuses = 0;
  std::uint64_t finalizers = 0;
  std::uint64_t events = 0;
  std::uint64_t orders = 0;  // to controllers and gateways
};

class Actor {
 public:
  struct Seams {
    io::Executor& executor;
    Api& api;
    io::Clock& clock;
    base::Diag& diag;
    std::function<bool()> may_write;
    std::string instance;  // this process, as events name it
  };
  Actor(Seams seams, Caches& caches, Secrets& secrets)
      : seams_(std::move(seams)), caches_(caches), secrets_(secrets) {}

  // `resource` is what the plan is for, as it was observed; `control` and `peer` may be null.
  io::Task<Outcome> carry_out(Plan plan, JsonPtr resource, std::shared_ptr<Control> control,
                              std::shared_ptr<const HttpPeer> peer = nullptr);
  const ActStats& stats() const { return stats_; }

 private:
  enum class Step : std::uint8_t { kDone, kNothing, kOutdated };
  using Result = std::expected<Step, std::string>;

  io::Task<Result> act(Action action, JsonPtr resource, std::shared_ptr<Control> control,
                       std::shared_ptr<const HttpPeer> peer);
  io::Task<Result> apply(ApplyObject action, JsonPtr resource);
  io::Task<Result> write(WriteSecret action);
  io::Task<Result> annotate(ObjectName object, Json annotations, std::string uid = {});
  io::Task<Result> remove(DeleteObject action);
  io::Task<Result> patch_status(PatchStatus action, JsonPtr resource);
  io::Task<Result> patch_finalizers(PatchFinalizers action, JsonPtr resource);
  io::Task<Result> emit(EmitEvent action, JsonPtr resource);
  bool told_lately(const std::string& what);
  void remember(const Kind& kind, Json object);
  void forget(const Kind& kind, const std::string& ns, const std::string& name,
              const std::string& uid);

  const Seams seams_;
  Caches& caches_;
  Secrets& secrets_;
  ActStats stats_;
  std::map<std::string, base::Instant> told_;  // events, and when
  // Each of these applies has changed nothing in the object as it then was, which happens if an
  // admission policy rewrites it. It is a hash of both.
  std::set<std::string> idle_applies_;
};

}  // namespace kube
