#include "operator/plan/security/cluster_ca.h"

#include <algorithm>
#include <utility>

#include "operator/plan/labels.h"

namespace kube {
namespace {

// Certificates are backdated, because clocks differ.
constexpr base::WallMs kBackdatedMs = 3'600'000;
// A kubelet mounts a changed Secret within minutes, so nodes that cannot be asked delay a rotation
// by at most this long.
constexpr base::WallMs kSurelyMountedMs = 3'600'000;
// Java does not follow a longer chain of cross certificates.
constexpr std::size_t kGenerationsMax = 5;

// The field "cross" of state.json is absent if no cross certificate was possible, and empty if none
// was needed.
CrossSignature read_cross_signature(const Json& generation) {
  if (!generation.contains("cross")) return {.kind = CrossSignature::Kind::kImpossible};
  std::string certificate = text_at(generation, {"cross"});
  if (certificate.empty()) return {.kind = CrossSignature::Kind::kNotNeeded};
  return {.kind = CrossSignature::Kind::kIssued, .certificate = std::move(certificate)};
}

// Whether clients that trust only the preceding CA accept what this one signs.
bool keeps_clients(const CrossSignature& cross) {
  return cross.kind != CrossSignature::Kind::kImpossible;
}

std::string first_certificate(const std::string& pem) {
  return pem.substr(0, pem.find("-----BEGIN", 1));
}

}  // namespace

std::optional<ClusterCa> ClusterCa::read(SecretData data, const CertificateIssuer& issuer) {
  const Json state = Json::parse(data["state.json"], nullptr, false);
  const auto generation = [&](const Json& from, const std::string& key) {
    return Generation{
        .signer = {.pair = {.key = key, .certificate = text_at(from, {"certificate"})},
                   .chain = text_at(from, {"chain"}),
                   .trust = text_at(from, {"trust"}),
                   .until = number_at(from, {"until"})},
        .is_provided = flag_at(from, {"own"}),
        .since = number_at(from, {"since"}),
        .cross = read_cross_signature(from)};
  };
  ClusterCa out;
  for (const Json& each : list_at(state, {"line"}))
    out.generations_.push_back(generation(each, out.generations_.empty() ? data["ca.key"] : ""));
  if (const Json* next = find(state, {"next"})) out.next_ = generation(*next, data["next.key"]);
  out.renewed_for_ = text_at(state, {"renewedFor"});
  if (out.generations_.empty() || !issuer.not_after(out.generations_.front().signer.pair) ||
      (out.next_ && !issuer.not_after(out.next_->signer.pair)))
    return std::nullopt;
  return out;
}

SecretData ClusterCa::data() const {
  const auto json = [](const Generation& from) {
    Json out = {{"certificate", from.signer.pair.certificate},
                {"chain", from.signer.chain},
                {"trust", from.signer.trust},
                {"until", from.signer.until},
                {"own", from.is_provided},
                {"since", from.since}};
    if (keeps_clients(from.cross)) out["cross"] = from.cross.certificate;
    return out;
  };
  const KeyPair& signs = generations_.front().signer.pair;
  SecretData out{{"ca.key", signs.key}, {"ca.crt", signs.certificate}};
  Json state = {{"renewedFor", renewed_for_}};
  for (const Generation& each : generations_) state["line"].push_back(json(each));
  if (next_) {
    state["next"] = json(*next_);
    out["next.key"] = next_->signer.pair.key;
  }
  out["state.json"] = state.dump();
  return out;
}

// Each CA has a subject of its own, because clients use the first CA of a name that they find.
ClusterCa::Generation ClusterCa::make(const Facts& facts) {
  if (facts.own) return {.signer = *facts.own, .is_provided = true, .since = facts.now};
  const std::string name =
      "Moldau " + facts.cluster + " " + facts.issuer.random_password().substr(0, 8);
  const CertificateIssuer::Request request{.common_name = name,
                                           .from = facts.now - kBackdatedMs,
                                           .until = facts.now + facts.spec.ca_lifetime_ms};
  return {.signer = facts.issuer.create_ca(request), .since = facts.now};
}

ClusterCa ClusterCa::first(const Facts& facts) {
  ClusterCa out;
  out.generations_.push_back(make(facts));
  out.renewed_for_ = facts.renew;
  return out;
}

bool ClusterCa::needs_rotation(const Facts& facts) const {
  const Generation& newest = next_ ? *next_ : generations_.front();
  if (!facts.spec.own_ca_secret.empty())
    return facts.own && facts.own->trust != newest.signer.trust;
  if (newest.is_provided) return facts.spec.enabled;
  return (!facts.renew.empty() && facts.renew != renewed_for_) ||
         facts.now >= newest.signer.until - (newest.signer.until - newest.since) / 3;
}

std::optional<base::WallMs> ClusterCa::next_step_at(const Facts& facts) const {
  // Without a cross certificate, clients must load the next CA before it signs.
  if (next_)
    return next_->since + (keeps_clients(next_->cross)
                               ? 0
                               : std::min(facts.spec.overlap_ms, (until() - next_->since) / 2));
  if (generations_.size() == 1) return std::nullopt;
  return generations_[generations_.size() - 2].since +
         (generations_.size() > kGenerationsMax ? 0 : facts.spec.overlap_ms);
}

bool ClusterCa::awaits_nodes(const Facts& facts) const {
  return facts.now >= next_step_at(facts).value_or(INT64_MAX);
}

std::optional<std::string> ClusterCa::advance(const Facts& facts) {
  if (needs_rotation(facts)) {
    next_ = make(facts);
    next_->cross = facts.issuer.cross_sign(next_->signer, generations_.front().signer, facts.now);
    renewed_for_ = facts.renew;
    return keeps_clients(next_->cross) || facts.now >= until()
               ? "A new CA certificate was published."
               : "A new CA certificate was published, but the old CA cannot cross-sign it. Restart "
                 "the clients, then lower spec.security.ca.overlap.";
  }
  const auto at = next_step_at(facts);
  const bool is_time =
      at && facts.is_published && facts.now >= *at + (facts.is_in_use ? 0 : kSurelyMountedMs);
  if (next_ && (is_time || facts.now >= until())) {
    next_->since = facts.now;
    generations_.insert(generations_.begin(), *next_);
    next_.reset();
    return "The new CA has started to sign certificates.";
  }
  if (generations_.size() == 1 || (!is_time && facts.now < generations_.back().signer.until))
    return std::nullopt;
  generations_.pop_back();
  return "A previous CA was removed from the trusted CAs.";
}

std::string ClusterCa::trust() const {
  std::string out;
  for (const Generation& each : generations_) out += each.signer.trust;
  return next_ ? out + next_->signer.trust : out;
}

std::string ClusterCa::signers() const {
  std::string out;
  for (const Generation& each : generations_) out += each.signer.pair.certificate;
  return next_ ? out + next_->signer.pair.certificate : out;
}

std::string ClusterCa::chain() const {
  std::string out;
  for (const Generation& each : generations_) {
    if (&each == &generations_.back() || each.cross.kind != CrossSignature::Kind::kIssued)
      return out + each.signer.chain;
    out += each.cross.certificate;
  }
  return out;
}

base::WallMs ClusterCa::certify(SecretDraft& secret, const std::string& stem,
                                CertificateIssuer::Request request, const Facts& facts) const {
  const Signer& signer = generations_.front().signer;
  const std::int64_t lifetime = facts.spec.certificate_ms;
  const std::string asked =
      hash_of({signer.pair.certificate, request.common_name, request.names, lifetime, facts.renew});
  KeyPair pair{secret.stored(stem + ".key"), first_certificate(secret.stored(stem + ".crt"))};
  auto end = facts.issuer.not_after(pair);
  if (!end || secret.annotation_of(annotation::kRevision) != asked ||
      (facts.now >= *end - lifetime / 3 && *end < signer.until)) {
    request.from = facts.now - kBackdatedMs;
    request.until = std::min(facts.now + lifetime, signer.until);
    end = request.until;
    pair = facts.issuer.issue(request, signer);
  }
  secret.annotate(annotation::kRevision, asked);
  secret.data[stem + ".key"] = pair.key;
  secret.data[stem + ".crt"] = pair.certificate + chain();
  return *end;
}

}  // namespace kube
