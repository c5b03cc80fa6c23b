// A sweep removes the users whose User was deleted before the operator's finalizer ran. They have a
// marker (plan/users/user_marker.h) and no resource. A cache only ever proves that a User exists.
// The API server must confirm that it does not, and any error keeps the user. A sweep also
// brings the records of the tenants up to date with the namespaces that exist.
#include <algorithm>
#include <map>
#include <utility>

#include "operator/node/users/tenancy.h"
#include "operator/plan/cluster/saved_state.h"
#include "operator/plan/names.h"
#include "operator/plan/users/user.h"
#include "operator/plan/users/user_marker.h"

namespace kube {
namespace {

// The Cluster's reconcile waits for a sweep, so more removals are left to the next one.
constexpr std::size_t kRemovalsPerSweep = 100;
constexpr int kUsersPerPage = 250;

class UserSweep {
 public:
  UserSweep(const Sources& sources, Actor& actor, JsonPtr cluster, std::shared_ptr<Control> control,
            SecuritySpec security)
      : sources_(sources),
        actor_(actor),
        cluster_(std::move(cluster)),
        names_(*cluster_),
        control_(std::move(control)),
        security_(std::move(security)) {}

  io::Task<SweepResult> run() {
    co_await update_tenants();
    const auto markers = co_await control_->user_markers();
    if (!markers) {
      warn("failed to list the users that the operator manages", "", markers.error());
      out_.is_complete = false;
      co_return out_;
    }
    std::map<std::string, std::vector<UserMarker>> by_namespace;
    for (const UserMarker& each : *markers) {
      if (!is_cached(each)) by_namespace[each.name_space].push_back(each);
    }
    for (auto& [name_space, orphans] : by_namespace) {
      // A namespace that the Cluster does not allow has no users, whether or not it can be read.
      if (user_prefix(security_, names_.name_space(), name_space))
        orphans = co_await without_resource(name_space, std::move(orphans));
      for (const UserMarker& each : orphans) {
        if (out_.removed < kRemovalsPerSweep) {
          const bool succeeded = co_await remove(each);
          if (succeeded) continue;
        }
        out_.is_complete = false;
        co_return out_;
      }
    }
    co_return out_;
  }

 private:
  io::Task<void> update_tenants() {
    const Tenancy tenancy = co_await observe_tenants(&sources_, cluster_, nullptr);
    out_.is_complete = tenancy.error.empty();
    Plan plan;
    if (!tenancy.record) {
      const auto report = [&](const char* reason, std::string note) {
        plan.actions.emplace_back(EmitEvent{EmitEvent::Type::kWarning, reason, "Reconcile",
                                            std::move(note), std::nullopt});
      };
      for (const PrefixClaim& each : tenancy.seen.declined) {
        if (tenancy.seen.is_disputed(each)) report("PrefixDisputed", dispute_about(each));
      }
      // The Cluster's status is planned without the records, so it knows only the named overlaps.
      std::string shared =
          tenants_of(sources_.caches, *cluster_, tenancy.seen).find_named_overlap(true);
      if (!shared.empty() && !tenancy.seen.recorded.empty())
        report("PrefixShared", std::move(shared));
      if (!plan.actions.empty()) co_await actor_.carry_out(std::move(plan), cluster_, nullptr);
      co_return;
    }
    tenancy.amend(false, plan);
    co_await actor_.carry_out(std::move(plan), cluster_, control_);
    out_.is_complete = false;        // The next sweep checks the result, and reports the disputes.
    out_.has_changed_grants = true;  // A request that failed may have been carried out.
  }

  bool is_cached(const UserMarker& marker) const {
    const std::string index = subject_index(names_.name_space(), names_.cluster(), marker.user);
    return std::ranges::any_of(sources_.caches.of(Sort::kUser).of(index), [&](const JsonPtr& each) {
      return manages(*each, *cluster_, marker);
    });
  }

  // Returns those of `markers` for which the API server has no User in their namespace.
  io::Task<std::vector<UserMarker>> without_resource(std::string name_space,
                                                     std::vector<UserMarker> markers) {
    ApiCall request{.verb = Verb::kList, .kind = &kUsers, .ns = name_space, .limit = kUsersPerPage};
    do {
      const auto page = co_await call(sources_.api, request);
      if (!page) {
        warn("cannot check whether Users were deleted, so their users keep their access",
             name_space, page.error().to_string());
        // A missing permission or CRD can wait for the next periodic sweep.
        if (page.error().status != 403 && !page.error().is_not_found()) out_.is_complete = false;
        co_return std::vector<UserMarker>();
      }
      for (const Json& user : list_at(*page, {"items"})) {
        // If its namespace is not watched, nothing else handles a User that is being deleted.
        if (is_being_deleted(user)) continue;
        const std::string name = UserMarker::of(user).user;
        std::erase_if(markers, [&](const UserMarker& each) {
          return each.user == name && manages(user, *cluster_, each);
        });
      }
      request.continue_token = text_at(*page, {"metadata", "continue"});
    } while (!request.continue_token.empty());
    co_return markers;
  }

  // Returns false if the removal failed.
  io::Task<bool> remove(UserMarker marker) {
    auto seen = co_await control_->user(marker.user);
    if (!seen) {
      warn("failed to describe the user of a deleted User", marker.name_space, seen.error());
      co_return false;
    }
    if (is_cached(marker) || !seen->markers.contains(marker.acl())) co_return true;
    Plan removal;
    removal.actions.emplace_back(removal_of(marker, std::move(*seen)));
    const Outcome outcome = co_await actor_.carry_out(std::move(removal), cluster_, control_);
    if (outcome.changes == 0) co_return false;
    ++out_.removed;
    Plan report;
    report.actions.emplace_back(EmitEvent{EmitEvent::Type::kNormal, "UserRemoved", "Reconcile",
                                          "The user " + marker.user +
                                              " was removed, because its User in namespace " +
                                              marker.name_space + " was deleted or is not allowed.",
                                          std::nullopt});
    co_await actor_.carry_out(std::move(report), cluster_, nullptr);
    co_return true;
  }

  void warn(const char* what, const std::string& name_space, const std::string& error) const {
    sources_.diag.warn("users", what,
                       {{"cluster", cluster_index(names_.name_space(), names_.cluster())},
                        {"namespace", name_space},
                        {"error", error}});
  }

  const Sources& sources_;
  Actor& actor_;
  const JsonPtr cluster_;
  const Names names_;
  const std::shared_ptr<Control> control_;
  const SecuritySpec security_;
  SweepResult out_;
};

}  // namespace

io::Task<SweepResult> sweep_users(const Sources* sources, Actor* actor, JsonPtr cluster) {
  const Names names(*cluster);
  const JsonPtr saved = sources->caches.config_maps.find(names.name_space(), names.saved_state());
  auto spec = spec_in_force(*cluster, saved.get()).spec;
  if (!spec || !spec->security.enabled) co_return SweepResult();
  auto control = sources->observer.control(names.name_space(), names.cluster());
  if (!control || !saved || SavedState::read(*saved).phase == SecurityPhase::kUnsecured)
    co_return SweepResult{.is_complete = false};
  UserSweep sweep(*sources, *actor, cluster, std::move(control), std::move(spec->security));
  co_return co_await sweep.run();
}

}  // namespace kube
