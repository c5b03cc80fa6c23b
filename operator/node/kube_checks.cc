#include "operator/node/kube_checks.h"

#include <utility>

#include "operator/plan/cluster/resource_quota.h"
#include "operator/plan/ownership.h"
#include "operator/plan/status.h"

namespace kube {
namespace {

constexpr base::Duration kAnswerTtl = std::chrono::seconds(10);
constexpr std::size_t kCauseBytesMax = 700;  // The cause and its sentence fit into an Event.

// Such an error says nothing about the Pod, or goes away once a new namespace has been set up.
bool is_temporary(const ApiError& error) {
  return error.is_transient() || error.status == 401 || error.is_conflict() ||
         error.message.contains("serviceaccount \"default\" not found") ||
         error.message.contains("status unknown for quota");
}

}  // namespace

// It uses a list, because the operator may not get routes and NetworkPolicies.
io::Task<ApiResult<Json>> find_object(Api& api, const Kind& kind, std::string ns,
                                      std::string name) {
  ApiCall request{
      .verb = Verb::kList, .kind = &kind, .ns = std::move(ns), .only_name = std::move(name)};
  const auto listed = co_await call(api, std::move(request));
  if (!listed) co_return std::unexpected(listed.error());
  const Json& items = list_at(*listed, {"items"});
  Json out = items.empty() ? Json() : items.front();
  if (out.is_object()) out["kind"] = kind.name;
  co_return out;
}

io::Task<ApiResult<void>> try_pod(Api& api, Json pod, Json present) {
  // Pods are applied, and an apply refuses duplicate list items that a create accepts. That is all
  // it can tell while the Pod exists.
  ApiCall request{
      .verb = Verb::kTryApply, .kind = &kPods, .ns = meta_namespace(pod), .name = meta_name(pod)};
  request.body = std::move(pod);
  const auto applied = co_await call(api, request);
  if (!applied && applied.error().message.contains("failed to create typed patch object"))
    co_return std::unexpected(
        ApiError{.status = 422, .reason = "Invalid", .message = applied.error().message});
  request.verb = Verb::kTry;
  request.name.clear();
  const auto answer = co_await call(api, std::move(request));
  // The API server looks at the name last, and at quotas just before that.
  if (answer || answer.error().reason == "AlreadyExists" ||
      fits_quota_without(present, answer.error().message))
    co_return ApiResult<void>();
  co_return std::unexpected(answer.error());
}

io::Task<void> ApiChecks::answer(ClusterQuestions questions, ClusterHave& have) {
  std::erase_if(cache_,
                [&](const auto& each) { return each.second.at + kAnswerTtl <= executor_.now(); });
  for (const Json& each : questions.new_objects) {
    const bool taken = co_await is_taken(each, have.resource);
    if (taken) have.taken.insert(text_at(each, {"kind"}) + "/" + meta_name(each));
  }
  for (const Json& each : questions.new_pods) {
    const Json* found = object_called(have.objects, "Pod", meta_name(each));
    Json present = found != nullptr ? *found : Json();
    auto cause = co_await rejection(each, std::move(present));
    if (cause) have.rejected_pods[meta_name(each)] = std::move(*cause);
  }
}

io::Task<bool> ApiChecks::is_taken(Json object, const Json& cluster) {
  const ObjectName called = name_of(object);
  const std::string key = meta_uid(cluster) + "/" + called.kind + "/" + called.name;
  if (const auto at = cache_.find(key); at != cache_.end())
    co_return at->second.conflict.has_value();
  const Kind* kind = kind_named(called.kind, called.api_version);
  if (kind == nullptr) co_return false;
  const auto found = co_await find_object(api_, *kind, called.name_space, called.name);
  if (!found) co_return false;
  const bool taken = !found->is_null() && !is_ours(Names(cluster), *found);
  cache_[key] = {
      .at = executor_.now(),
      .conflict = taken ? std::optional<std::string>("the name is taken") : std::nullopt};
  co_return taken;
}

io::Task<std::optional<std::string>> ApiChecks::rejection(Json pod, Json present) {
  const std::string key = meta_uid(present) + "/" + hash_of(pod);
  if (const auto at = cache_.find(key); at != cache_.end()) co_return at->second.conflict;
  // A missing Pod is tried every time: its predecessor may only just have left the quota.
  const bool is_missing = present.is_null();
  const auto tried = co_await try_pod(api_, std::move(pod), std::move(present));
  if (!tried && is_temporary(tried.error())) co_return std::nullopt;
  std::optional<std::string> cause;
  if (!tried) {
    const auto& error = tried.error();
    cause = shortened(error.message.empty() ? error.to_string() : error.message, kCauseBytesMax);
  }
  if (!is_missing) cache_[key] = {.at = executor_.now(), .conflict = cause};
  co_return cause;
}

}  // namespace kube
