#include "operator/node/act.h"

#include <algorithm>
#include <utility>

#include "operator/node/cluster/deletion_check.h"
#include "operator/node/kube_checks.h"
#include "operator/node/lease.h"
#include "operator/plan/ownership.h"
#include "operator/plan/status.h"

namespace kube {
namespace {

// The same event is told again after that long at the earliest.
constexpr base::Duration kTellAgain = std::chrono::minutes(10);
constexpr std::size_t kToldMax = 4096;
constexpr std::size_t kIdleAppliesMax = 4096;  // Beyond that, they are forgotten and repeated once.
constexpr std::size_t kNoteBytesMax = 1000;    // the API server refuses more than 1 KiB

bool is_report(const Action& action) {
  return std::holds_alternative<PatchStatus>(action) || std::holds_alternative<EmitEvent>(action);
}

bool needs_any(const Action& action, const std::set<std::string>& undone) {
  return std::visit(
      [&](const auto& each) {
        if constexpr (requires { each.needs; }) {
          return std::ranges::any_of(
              each.needs, [&](const std::string& need) { return undone.contains(need); });
        }
        return false;
      },
      action);
}

std::string hash_of_apply(const Json& wanted, Json stored) {
  stored.erase("status");
  stored["metadata"].erase("resourceVersion");
  return hash_of(wanted) + hash_of(stored);
}

Json reference(const Json& object) {
  return {{"apiVersion", text_at(object, {"apiVersion"})},
          {"kind", text_at(object, {"kind"})},
          {"namespace", meta_namespace(object)},
          {"name", meta_name(object)},
          {"uid", meta_uid(object)},
          {"resourceVersion", meta_version(object)}};
}

}  // namespace

io::Task<Outcome> Actor::carry_out(Plan plan, JsonPtr resource, std::shared_ptr<Control> control,
                                   std::shared_ptr<const HttpPeer> peer) {
  Outcome out;
  std::set<std::string> undone;
  DeletionCheck check(seams_.api, resource, control, std::move(plan.baseline));
  for (Action& action : plan.actions) {
    // What only tells how things are does so also when they are bad.
    if (plan.goes_on ? needs_any(action, undone) : !undone.empty() && !is_report(action)) {
      undone.insert(describe(action));
      continue;
    }
    if (!seams_.may_write()) {
      out.outdated = true;
      co_return out;
    }
    const std::string what = describe(action);
    const bool is_object = std::holds_alternative<ApplyObject>(action) ||
                           std::holds_alternative<DeleteObject>(action) ||
                           std::holds_alternative<WriteSecret>(action);
    const auto is_safe = co_await check.passes(action);
    Result result = Step::kOutdated;
    if (!is_safe) result = std::unexpected(is_safe.error());
    if (is_safe && *is_safe && seams_.may_write())
      result = co_await act(std::move(action), resource, control, peer);
    if (!result) {
      seams_.diag.warn("act", "action failed",
                       {{"resource", meta_namespace(*resource) + "/" + meta_name(*resource)},
                        {"action", what},
                        {"error", result.error()}});
      out.failures.push_back({what, result.error()});
      undone.insert(what);
      continue;
    }
    if (*result == Step::kDone) {
      ++out.changes;
      out.has_advanced = out.has_advanced || is_object;
      seams_.diag.info(
          "act", "action completed",
          {{"resource", meta_namespace(*resource) + "/" + meta_name(*resource)}, {"action", what}});
    }
    if (*result == Step::kOutdated) {
      out.outdated = true;
      co_return out;
    }
  }
  co_return out;
}

io::Task<Actor::Result> Actor::act(Action action, JsonPtr resource,
                                   std::shared_ptr<Control> control,
                                   std::shared_ptr<const HttpPeer> peer) {
  if (auto* each = std::get_if<ApplyObject>(&action))
    co_return co_await apply(std::move(*each), resource);
  if (auto* each = std::get_if<WriteSecret>(&action)) co_return co_await write(std::move(*each));
  if (auto* each = std::get_if<AnnotatePod>(&action))
    co_return co_await annotate(each->pod, each->annotations, each->uid);
  if (auto* each = std::get_if<AnnotateVolume>(&action))
    co_return co_await annotate(each->volume, each->annotations);
  if (auto* each = std::get_if<DeleteObject>(&action)) {
    co_return co_await remove(std::move(*each));
  }
  if (auto* each = std::get_if<PatchStatus>(&action)) {
    co_return co_await patch_status(std::move(*each), resource);
  }
  if (auto* each = std::get_if<PatchFinalizers>(&action)) {
    co_return co_await patch_finalizers(std::move(*each), resource);
  }
  if (auto* each = std::get_if<EmitEvent>(&action)) {
    co_return co_await emit(std::move(*each), resource);
  }
  auto* http = peer ? std::get_if<CallHttp>(&action) : nullptr;
  if (http == nullptr && !control) co_return std::unexpected("no controller is reachable");
  ++stats_.orders;
  auto order = http != nullptr ? peer->order(std::move(*http)) : control->order(std::move(action));
  const auto result = co_await std::move(order);
  if (!result) co_return std::unexpected(result.error());
  co_return Step::kDone;
}

void Actor::remember(const Kind& kind, Json object) {
  if (Store* store = caches_.of(kind)) store->put_written(std::move(object));
}

// While the response was on its way, the watch may have cached a new object of that name.
void Actor::forget(const Kind& kind, const std::string& ns, const std::string& name,
                   const std::string& uid) {
  Store* store = caches_.of(kind);
  const JsonPtr held = store != nullptr ? store->find(ns, name) : nullptr;
  if (held && (uid.empty() || meta_uid(*held) == uid)) store->erase(ns, name);
}

io::Task<Actor::Result> Actor::apply(ApplyObject action, JsonPtr resource) {
  const Kind* kind =
      kind_named(text_at(action.object, {"kind"}), text_at(action.object, {"apiVersion"}));
  if (!kind) co_return std::unexpected("the operator does not support this kind");
  ApiCall request;
  request.verb = Verb::kApply;
  request.kind = kind;
  request.ns = meta_namespace(action.object);
  request.name = meta_name(action.object);
  const Store* store = caches_.of(*kind);
  const JsonPtr before = store ? store->find(request.ns, request.name) : nullptr;
  if (before && idle_applies_.contains(hash_of_apply(action.object, *before)))
    co_return Step::kNothing;
  const auto there = co_await find_object(seams_.api, *kind, request.ns, request.name);
  if (!there && there.error().is_not_found())
    co_return std::unexpected("the Kubernetes API server does not serve this kind in " +
                              kind->api_version());
  if (!there) co_return std::unexpected(there.error().to_string());
  if (!there->is_null() && !is_made_for(*resource, *there))
    co_return std::unexpected("the name belongs to an object that the operator did not create");
  if (!seams_.may_write()) co_return Step::kOutdated;
  request.body = action.object;
  // Either way, an object that somebody creates at this very moment is not taken over.
  request.force = !there->is_null();
  if (request.force) request.body["metadata"]["uid"] = meta_uid(*there);
  auto after = co_await call(seams_.api, std::move(request));
  if (!after) co_return std::unexpected(after.error().to_string());
  ++stats_.applied;
  const bool same = before && meta_version(*before) == meta_version(*after);
  if (idle_applies_.size() >= kIdleAppliesMax) idle_applies_.clear();
  if (same) idle_applies_.insert(hash_of_apply(action.object, *before));
  remember(*kind, std::move(*after));
  co_return same ? Step::kNothing : Step::kDone;
}

io::Task<Actor::Result> Actor::write(WriteSecret action) {
  const std::string ns = meta_namespace(action.object);
  const std::string name = meta_name(action.object);
  const bool is_new = meta_version(action.object).empty();
  ApiCall request{is_new ? Verb::kCreate : Verb::kMergePatch,
                  &kSecrets,
                  ns,
                  is_new ? "" : name,
                  "",
                  std::move(action.object)};
  const auto after = co_await call(seams_.api, std::move(request));
  secrets_.forget(ns, name);
  if (!after && (after.error().is_conflict() || after.error().is_not_found()))
    co_return Step::kOutdated;
  if (!after) co_return std::unexpected(after.error().to_string());
  ++stats_.applied;
  co_return Step::kDone;
}

io::Task<Actor::Result> Actor::annotate(ObjectName object, Json annotations, std::string uid) {
  const Kind& pods = caches_.workers.find(object.name_space, object.name) ? kWorkerPods : kPods;
  const Kind& kind = object.kind == kPods.name ? pods : *kind_named(object.kind);
  const JsonPtr seen = caches_.of(kind)->find(object.name_space, object.name);
  if (uid.empty() && !seen) co_return Step::kNothing;
  if (uid.empty()) uid = meta_uid(*seen);
  ApiCall request{Verb::kMergePatch, &kind, object.name_space, object.name};
  request.body["metadata"] = {{"uid", std::move(uid)}, {"annotations", std::move(annotations)}};
  auto after = co_await call(seams_.api, std::move(request));
  if (!after && after.error().is_not_found()) co_return Step::kNothing;
  if (!after) co_return std::unexpected(after.error().to_string());
  ++stats_.applied;
  if (seen) remember(kind, std::move(*after));
  co_return Step::kDone;
}

io::Task<Actor::Result> Actor::remove(DeleteObject action) {
  const Kind* kind = kind_named(action.object.kind, action.object.api_version);
  if (!kind) co_return std::unexpected("the operator does not support this kind");
  const std::string ns = action.object.name_space;
  ApiCall request;
  request.verb = Verb::kDelete;
  request.kind = kind;
  request.ns = ns;
  request.name = action.object.name;
  request.uid = action.uid;
  request.resource_version = action.resource_version;
  auto after = co_await call(seams_.api, std::move(request));
  if (kind == &kSecrets) secrets_.forget(ns, action.object.name);
  if (!after) {
    if (after.error().is_not_found()) {
      forget(*kind, ns, action.object.name, action.uid);
      co_return Step::kNothing;
    }
    if (after.error().is_conflict()) co_return Step::kOutdated;
    co_return std::unexpected(after.error().to_string());
  }
  ++stats_.deleted;
  // The object, which goes later, or a Status when it is gone.
  if (text_at(*after, {"kind"}) == kind->name && is_being_deleted(*after)) {
    remember(*kind, std::move(*after));
  } else {
    forget(*kind, ns, action.object.name, action.uid);
  }
  co_return Step::kDone;
}

io::Task<Actor::Result> Actor::patch_status(PatchStatus action, JsonPtr resource) {
  const Kind* kind = kind_named(text_at(*resource, {"kind"}));
  if (!kind) co_return std::unexpected("the resource has an unknown kind");
  ApiCall request;
  request.verb = Verb::kApply;
  request.kind = kind;
  request.ns = meta_namespace(*resource);
  request.name = meta_name(*resource);
  request.subresource = "status";
  const Store* store = caches_.of(*kind);
  const JsonPtr before = store ? store->find(request.ns, request.name) : nullptr;
  if (before && object_at(*before, {"status"}) == action.status) co_return Step::kNothing;
  // With the uid another resource of that name is never told this one's status.
  request.body = {
      {"apiVersion", kind->api_version()},
      {"kind", std::string(kind->name)},
      {"metadata",
       {{"name", request.name}, {"namespace", request.ns}, {"uid", meta_uid(*resource)}}},
      {"status", std::move(action.status)}};
  auto after = co_await call(seams_.api, std::move(request));
  if (!after) {
    if (after.error().is_not_found()) co_return Step::kNothing;
    if (after.error().is_conflict()) co_return Step::kOutdated;
    co_return std::unexpected(after.error().to_string());
  }
  ++stats_.statuses;
  const bool same = before && meta_version(*before) == meta_version(*after);
  remember(*kind, std::move(*after));
  co_return same ? Step::kNothing : Step::kDone;
}

io::Task<Actor::Result> Actor::patch_finalizers(PatchFinalizers action, JsonPtr resource) {
  const Kind* kind = kind_named(text_at(*resource, {"kind"}));
  if (!kind) co_return std::unexpected("the resource has an unknown kind");
  ApiCall request;
  request.verb = Verb::kMergePatch;
  request.kind = kind;
  request.ns = meta_namespace(*resource);
  request.name = meta_name(*resource);
  request.body = {{"metadata",
                   {{"finalizers", action.finalizers},
                    {"uid", meta_uid(*resource)},
                    {"resourceVersion", action.resource_version}}}};
  auto after = co_await call(seams_.api, std::move(request));
  if (!after) {
    if (after.error().is_not_found()) co_return Step::kNothing;
    if (after.error().is_conflict()) co_return Step::kOutdated;
    co_return std::unexpected(after.error().to_string());
  }
  ++stats_.finalizers;
  if (is_being_deleted(*after) && action.finalizers.empty()) {
    forget(*kind, meta_namespace(*resource), meta_name(*resource), meta_uid(*resource));
  } else {
    remember(*kind, std::move(*after));
  }
  co_return Step::kDone;
}

bool Actor::told_lately(const std::string& what) {
  const base::Instant now = seams_.executor.now();
  if (told_.size() >= kToldMax) {
    std::erase_if(told_, [&](const auto& each) { return each.second + kTellAgain <= now; });
    if (told_.size() >= kToldMax) told_.clear();
  }
  const auto [at, fresh] = told_.try_emplace(what, now);
  if (fresh) return false;
  if (at->second + kTellAgain > now) return true;
  at->second = now;
  return false;
}

io::Task<Actor::Result> Actor::emit(EmitEvent action, JsonPtr resource) {
  if (action.regarding) resource = std::make_shared<const Json>(std::move(*action.regarding));
  if (told_lately(meta_uid(*resource) + " " + action.reason + " " + action.note)) {
    co_return Step::kNothing;
  }
  Json event = {{"apiVersion", kEvents.api_version()},
                {"kind", std::string(kEvents.name)},
                {"metadata",
                 {{"generateName", shortened(meta_name(*resource), 200) + "-"},
                  {"namespace", meta_namespace(*resource)}}},
                {"eventTime", micro_time(seams_.clock.wall_ms())},
                {"type", action.type == EmitEvent::Type::kWarning ? "Warning" : "Normal"},
                {"reason", action.reason},
                {"action", action.action.empty() ? action.reason : action.action},
                {"note", shortened(action.note, kNoteBytesMax)},
                {"reportingController", "moldau.dev/operator"},
                {"reportingInstance", shortened(seams_.instance, 120)},
                {"regarding", reference(*resource)}};
  if (action.related) {
    event["related"] = {{"apiVersion", action.related->api_version},
                        {"kind", action.related->kind},
                        {"namespace", action.related->name_space},
                        {"name", action.related->name}};
  }
  ApiCall request;
  request.verb = Verb::kCreate;
  request.kind = &kEvents;
  request.ns = meta_namespace(*resource);
  request.body = std::move(event);
  const auto after = co_await call(seams_.api, std::move(request));
  if (after) {
    ++stats_.events;
  } else {
    seams_.diag.warn("act", "failed to record an Event",
                     {{"reason", action.reason}, {"error", after.error().to_string()}});
  }
  co_return Step::kNothing;
}

}  // namespace kube
