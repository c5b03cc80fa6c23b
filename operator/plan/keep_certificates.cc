// The Secrets of a locked cluster: its authority, and what follows from that for nodes, the
// operator and clients.
#include <algorithm>

#include "operator/plan/authority.h"
#include "operator/plan/draft.h"
#include "operator/plan/labels.h"

namespace kube {
namespace {

constexpr base::WallMs kEndingMs = 30LL * 86'400'000;

class Certificates {
 public:
  explicit Certificates(Draft& draft)
      : draft_(draft),
        facts_{draft.spec.security, *draft.settings.notary, draft.now, draft.names.cluster()} {}

  void keep() {
    // It stays with the volumes: clients of a Cluster that is applied again trust it still.
    auto secret =
        open(draft_.names.authority(), draft_.spec.deletion_policy == DeletionPolicy::kDelete);
    if (!secret) return;
    const SecretSeen& seen = draft_.have.secrets.at(draft_.names.authority());
    auto authority = Authority::read(data_of(seen), facts_.notary);
    if (!authority && !seen.object.is_null())
      return refuse("Secret " + draft_.names.authority() +
                    " is damaged. Restore it, or delete it for a new authority.");
    if (authority) publish(*authority);
    facts_.renew = text_at(draft_.have.resource, {"metadata", "annotations", annotation::kRenew});
    if (!read_own() && !authority) return;
    const std::string news =
        authority ? authority->advance(facts_) : "The cluster has a new authority.";
    if (!authority) authority = Authority::first(facts_);
    secret->data = authority->data();
    write(*secret);
    if (!news.empty())
      draft_.event(EmitEvent::Type::kNormal, reason::kAuthorityChanging, "Renew", news);
    if (authority->awaits_nodes(facts_) || !news.empty()) {
      draft_.wants_reports = true;
      draft_.progress.push_back(
          {reason::kAuthorityChanging, "The nodes read their new certificates."});
    }
    if (!facts_.spec.authority_secret.empty() && authority->until() < draft_.now + kEndingMs)
      draft_.degraded.push_back({reason::kAuthorityEnding,
                                 "The authority ends at " + timestamp(authority->until()) + "."});
  }

 private:
  void refuse(const std::string& why, bool is_passing = false) {
    draft_.degraded.push_back({is_passing ? reason::kActionFailed : reason::kSecretRefused, why});
  }

  // Nothing when it was not read yet, or is not ours.
  std::optional<SecretDraft> open(const std::string& name, bool owned = true) {
    const auto seen = draft_.have.secrets.find(name);
    if (seen == draft_.have.secrets.end()) return std::nullopt;
    SecretDraft secret(draft_.names.object("v1", "Secret", name, owned), draft_.have.resource,
                       seen->second);
    if (secret.trouble().empty()) return secret;
    refuse(secret.trouble(), seen->second.is_passing);
    return std::nullopt;
  }

  bool write(const SecretDraft& secret) {
    const auto change = secret.change();
    if (change) draft_.actions.emplace_back(*change);
    return change.has_value();
  }

  bool read_own() {
    const std::string& name = facts_.spec.authority_secret;
    const auto seen = draft_.have.secrets.find(name);
    if (seen == draft_.have.secrets.end()) return name.empty();
    std::string why = why_not_shared(name, seen->second);
    if (why.empty()) {
      SecretData data = data_of(seen->second);
      auto own =
          facts_.notary.adopt({data["tls.key"], data["tls.crt"]}, data["ca.crt"], draft_.now);
      if (own) {
        facts_.own = std::move(*own);
        return true;
      }
      why = "Secret " + name + " " + own.error() + ".";
    }
    refuse(why, seen->second.is_passing);
    return false;
  }

  // All that follows from the authority as it is written.
  void publish(const Authority& authority) {
    facts_.is_published = facts_.is_in_use = true;
    first_end_ = authority.until();
    if (auto secret = open(draft_.names.trust())) {
      secret->put_trust(authority.trust(), facts_.notary);
      write(*secret);
    }
    if (auto secret = open(draft_.names.operator_tls()))
      certify(authority, *secret, "operator", {});
    for (const DraftNode& each : draft_.nodes) keep_node(authority, each);
    draft_.security = {
        {"authorityExpires", timestamp(authority.until())},
        {"certificatesExpire", timestamp(first_end_)},
        {"authorities", authority.count()},
        {"revision", hash_of({authority.trust(), std::to_underlying(draft_.record.lock)})}};
  }

  // False when it was so already. No User has a blank in its subject, so none has a node's.
  bool certify(const Authority& authority, SecretDraft& secret, const std::string& who,
               std::set<std::string> names) {
    names.insert(draft_.names.uri() + "/" + who);
    first_end_ = std::min(first_end_, authority.certify(secret, "tls",
                                                        {draft_.names.cluster() + " " + who,
                                                         {names.begin(), names.end()}},
                                                        facts_));
    secret.data["ca.crt"] = authority.trust();
    secret.data["clients.crt"] = authority.signers();
    if (!write(secret)) return false;
    facts_.is_published = false;
    return true;
  }

  void keep_node(const Authority& authority, const DraftNode& node) {
    const std::string called = Names::tls(node.pod_name);
    auto secret = open(called);
    if (!secret) {
      facts_.is_published = facts_.is_published && node.pod == nullptr;
      return;
    }
    // A certificate that names the machine is made when there is one. The Pod waits for its mount.
    if (!node.lives() || (awaits_machine(node) && !is_running(node))) {
      const Json& there = draft_.have.secrets.at(called).object;
      if (node.pod == nullptr && !there.is_null()) draft_.remove(there, false);
      return;
    }
    if (certify(authority, *secret, std::string(name(node.role)) + "/" + std::to_string(node.id),
                hosts_of(node)))
      return;
    if (!is_running(node) || lock_of(*node.pod) == Lock::kOpen) return;
    const std::string fingerprint =
        auth::word_from(secret->data["tls.crt"] + secret->data["ca.crt"]);
    if (text_at(*node.pod, {"metadata", "annotations", annotation::kCertificates}) != fingerprint)
      draft_.actions.emplace_back(
          AnnotatePod{name_of(*node.pod), {{annotation::kCertificates, fingerprint}}});
    const NodeReport* report = draft_.report_of(node);
    if (report == nullptr || report->certificates != fingerprint) facts_.is_in_use = false;
  }

  bool awaits_machine(const Node& node) const {
    return node.role == Role::kBroker &&
           std::ranges::any_of(std::array{kHostIp, kNodeIp}, [&](std::string_view which) {
             return tells(draft_.spec, which) && draft_.machine_address(node, which).empty();
           });
  }

  std::set<std::string> hosts_of(const Node& node) const {
    if (node.role == Role::kController) return {};
    const Names& names = draft_.names;
    std::set<std::string> out{names.bootstrap(), names.bootstrap() + "." + names.name_space()};
    for (const std::string& each :
         {names.address(names.bootstrap()), names.address(node.role, node.pod_name)})
      out.insert({each, each + ".cluster.local"});
    for (const ListenerSpec& listener : draft_.spec.listeners) {
      for (const Json& each : list_at(listener.fields, {"alternativeNames"}))
        out.insert(text_at(each, {}));
      out.insert(bootstrap_address(names, listener, draft_.have.objects).first);
      out.insert(broker_address(names, listener, node, draft_.have.objects).first);
    }
    // Who begins at one machine may be handed to any broker.
    for (const std::string_view which : {kHostIp, kNodeIp}) {
      if (out.erase(std::string(which)) == 0) continue;
      for (const DraftNode& each : draft_.nodes) out.insert(draft_.machine_address(each, which));
    }
    out.erase("");
    return out;
  }

  Draft& draft_;
  Authority::Facts facts_;
  base::WallMs first_end_ = 0;
};

}  // namespace

void keep_certificates(Draft& draft) {
  if (draft.record.lock == Lock::kOpen || draft.settings.notary == nullptr) return;
  Certificates(draft).keep();
  const bool by_machine = tells(draft.spec, kHostIp) || tells(draft.spec, kNodeIp);
  for (DraftNode& node : draft.nodes) {
    const auto seen = draft.have.secrets.find(Names::tls(node.pod_name));
    const bool is_there = seen != draft.have.secrets.end() && !seen->second.object.is_null();
    // A Pod that is missing is made also when its Secret cannot be looked at.
    const bool may_try =
        node.pod == nullptr && seen != draft.have.secrets.end() &&
        (!seen->second.refusal.empty() || (by_machine && node.role == Role::kBroker));
    node.lacks_certificate = !is_there && !may_try;
  }
}

}  // namespace kube
