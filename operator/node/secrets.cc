#include "operator/node/secrets.h"

namespace kube {
namespace {

constexpr base::Duration kSecretFresh = std::chrono::seconds(10);
// Beyond them all are read anew.
constexpr std::size_t kSecretsKnownMax = 512;

}  // namespace

io::Task<SecretSeen> Secrets::read(std::string ns, std::string name) {
  std::erase_if(known_,
                [&](const auto& each) { return each.second.at + kSecretFresh <= executor_.now(); });
  if (const auto at = known_.find({ns, name}); at != known_.end()) co_return at->second.seen;
  const std::uint64_t writes = writes_;
  SecretSeen seen = co_await read_now(ns, name);
  if (known_.size() >= kSecretsKnownMax) known_.clear();
  if (writes == writes_ && !seen.is_passing) known_[{ns, name}] = {executor_.now(), seen};
  co_return seen;
}

io::Task<SecretSeen> Secrets::read_now(std::string ns, std::string name) {
  ApiCall request{Verb::kPeek, &kSecrets, ns, name};
  auto answer = co_await call(api_, std::move(request));
  SecretSeen seen;
  if (answer) {
    seen.object = std::move(*answer);
  } else if (!answer.error().is_not_found()) {
    seen.refusal = answer.error().to_string();
    seen.is_passing = answer.error().is_transient();
  }
  co_return seen;
}

void Secrets::forget(const std::string& ns, const std::string& name) {
  ++writes_;
  known_.erase({ns, name});
}

}  // namespace kube
