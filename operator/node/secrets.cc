#include "operator/node/secrets.h"

namespace kube {
namespace {

constexpr base::Duration kSecretTtl = std::chrono::seconds(10);
// The cache is cleared when it reaches this size.
constexpr std::size_t kCachedSecretsMax = 512;

}  // namespace

io::Task<SecretSeen> Secrets::read(std::string ns, std::string name) {
  std::erase_if(cache_,
                [&](const auto& each) { return each.second.at + kSecretTtl <= executor_.now(); });
  if (const auto at = cache_.find({ns, name}); at != cache_.end()) co_return at->second.seen;
  const std::uint64_t writes = writes_;
  SecretSeen seen = co_await read_now(ns, name);
  if (cache_.size() >= kCachedSecretsMax) cache_.clear();
  if (writes == writes_ && !seen.is_transient)
    cache_[{ns, name}] = {.at = executor_.now(), .seen = seen};
  co_return seen;
}

io::Task<SecretSeen> Secrets::read_now(std::string ns, std::string name) {
  ApiCall request{.verb = Verb::kPeek, .kind = &kSecrets, .ns = ns, .name = name};
  auto answer = co_await call(api_, std::move(request));
  SecretSeen seen;
  if (answer) {
    seen.object = std::move(*answer);
  } else if (!answer.error().is_not_found()) {
    seen.refusal = answer.error().to_string();
    seen.is_transient = answer.error().is_transient();
  }
  co_return seen;
}

void Secrets::forget(const std::string& ns, const std::string& name) {
  ++writes_;
  cache_.erase({ns, name});
}

}  // namespace kube
