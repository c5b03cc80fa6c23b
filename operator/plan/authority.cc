#include "operator/plan/authority.h"

#include <algorithm>

#include "operator/plan/labels.h"

namespace kube {
namespace {

// Clocks differ.
constexpr base::WallMs kBackdatedMs = 3'600'000;
// A kubelet mounts a changed Secret within minutes. So nodes that cannot be asked hold nothing up
// for longer.
constexpr base::WallMs kSurelyMountedMs = 3'600'000;
// Java follows no longer chain of cross certificates.
constexpr std::size_t kLineMax = 5;

std::string first_certificate(const std::string& pem) {
  return pem.substr(0, pem.find("-----BEGIN", 1));
}

}  // namespace

std::optional<Authority> Authority::read(SecretData data, const Notary& notary) {
  const Json state = Json::parse(data["state.json"], nullptr, false);
  const auto member = [&](const Json& from, const std::string& key) {
    Member out{{{key, text_at(from, {"certificate"})},
                text_at(from, {"chain"}),
                text_at(from, {"trust"}),
                number_at(from, {"until"})},
               flag_at(from, {"own"}),
               number_at(from, {"since"})};
    if (from.contains("cross")) out.cross = text_at(from, {"cross"});
    return out;
  };
  Authority out;
  for (const Json& each : list_at(state, {"line"}))
    out.line_.push_back(member(each, out.line_.empty() ? data["ca.key"] : ""));
  if (const Json* next = find(state, {"next"})) out.next_ = member(*next, data["next.key"]);
  out.renewed_for_ = text_at(state, {"renewedFor"});
  if (out.line_.empty() || !notary.end_of(out.line_.front().signer.pair) ||
      (out.next_ && !notary.end_of(out.next_->signer.pair)))
    return std::nullopt;
  return out;
}

SecretData Authority::data() const {
  const auto json = [](const Member& from) {
    Json out = {{"certificate", from.signer.pair.certificate},
                {"chain", from.signer.chain},
                {"trust", from.signer.trust},
                {"until", from.signer.until},
                {"own", from.is_own},
                {"since", from.since}};
    if (from.cross) out["cross"] = *from.cross;
    return out;
  };
  const KeyPair& signs = line_.front().signer.pair;
  SecretData out{{"ca.key", signs.key}, {"ca.crt", signs.certificate}};
  Json state = {{"renewedFor", renewed_for_}};
  for (const Member& each : line_) state["line"].push_back(json(each));
  if (next_) {
    state["next"] = json(*next_);
    out["next.key"] = next_->signer.pair.key;
  }
  out["state.json"] = state.dump();
  return out;
}

// Each has a subject of its own: clients take the first of a name that they find.
Authority::Member Authority::make(const Facts& facts) {
  if (facts.own) return {*facts.own, true, facts.now};
  const std::string name = "Moldau " + facts.cluster + " " + facts.notary.word().substr(0, 8);
  return {facts.notary.make_authority(
              {name, {}, facts.now - kBackdatedMs, facts.now + facts.spec.authority_ms}),
          false, facts.now};
}

Authority Authority::first(const Facts& facts) {
  Authority out;
  out.line_.push_back(make(facts));
  out.renewed_for_ = facts.renew;
  return out;
}

bool Authority::wants_another(const Facts& facts) const {
  const Member& newest = next_ ? *next_ : line_.front();
  if (!facts.spec.authority_secret.empty())
    return facts.own && facts.own->trust != newest.signer.trust;
  if (newest.is_own) return facts.spec.enabled;
  return (!facts.renew.empty() && facts.renew != renewed_for_) ||
         facts.now >= newest.signer.until - (newest.signer.until - newest.since) / 3;
}

std::optional<base::WallMs> Authority::next_step_at(const Facts& facts) const {
  // Without a cross certificate clients must learn of the next one before it signs.
  if (next_)
    return next_->since +
           (next_->cross ? 0 : std::min(facts.spec.overlap_ms, (until() - next_->since) / 2));
  if (line_.size() == 1) return std::nullopt;
  return line_[line_.size() - 2].since + (line_.size() > kLineMax ? 0 : facts.spec.overlap_ms);
}

bool Authority::awaits_nodes(const Facts& facts) const {
  return facts.now >= next_step_at(facts).value_or(INT64_MAX);
}

std::string Authority::advance(const Facts& facts) {
  if (wants_another(facts)) {
    next_ = make(facts);
    next_->cross = facts.notary.bridge(next_->signer, line_.front().signer, facts.now);
    renewed_for_ = facts.renew;
    return next_->cross || facts.now >= until()
               ? "A new authority is published."
               : "A new authority is published, which the old one cannot vouch for. Restart the "
                 "clients, then lower spec.security.authority.overlap.";
  }
  const auto at = next_step_at(facts);
  const bool is_time =
      at && facts.is_published && facts.now >= *at + (facts.is_in_use ? 0 : kSurelyMountedMs);
  if (next_ && (is_time || facts.now >= until())) {
    next_->since = facts.now;
    line_.insert(line_.begin(), *next_);
    next_.reset();
    return "The new authority signs from now on.";
  }
  if (line_.size() == 1 || (!is_time && facts.now < line_.back().signer.until)) return "";
  line_.pop_back();
  return "A former authority is no longer trusted.";
}

std::string Authority::trust() const {
  std::string out;
  for (const Member& each : line_) out += each.signer.trust;
  return next_ ? out + next_->signer.trust : out;
}

std::string Authority::signers() const {
  std::string out;
  for (const Member& each : line_) out += each.signer.pair.certificate;
  return next_ ? out + next_->signer.pair.certificate : out;
}

std::string Authority::chain() const {
  std::string out;
  for (const Member& each : line_) {
    if (&each == &line_.back() || !each.cross || each.cross->empty())
      return out + each.signer.chain;
    out += *each.cross;
  }
  return out;
}

base::WallMs Authority::certify(SecretDraft& secret, const std::string& stem, Notary::Order order,
                                const Facts& facts) const {
  const Signer& signer = line_.front().signer;
  const std::int64_t lifetime = facts.spec.certificate_ms;
  const std::string asked =
      hash_of({signer.pair.certificate, order.common_name, order.names, lifetime, facts.renew});
  KeyPair pair{secret.before(stem + ".key"), first_certificate(secret.before(stem + ".crt"))};
  auto end = facts.notary.end_of(pair);
  if (!end || secret.noted(annotation::kRevision) != asked ||
      (facts.now >= *end - lifetime / 3 && *end < signer.until)) {
    order.from = facts.now - kBackdatedMs;
    end = order.until = std::min(facts.now + lifetime, signer.until);
    pair = facts.notary.issue(order, signer);
  }
  secret.note(annotation::kRevision, asked);
  secret.data[stem + ".key"] = pair.key;
  secret.data[stem + ".crt"] = pair.certificate + chain();
  return *end;
}

}  // namespace kube
