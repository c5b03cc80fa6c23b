// Who signs for a cluster, who will, and who did. All of it stands in one Secret, so each step is
// one write, and every certificate follows from what was written. Pure.
//
//   made -> next (trusted) -> nodes have it -> current (signs) -> former (trusted) -> overlap ->
//   gone
#pragma once

#include "operator/plan/secret.h"
#include "operator/types/cluster.h"

namespace kube {

class Authority {
 public:
  struct Facts {
    const SecuritySpec& spec;
    const Notary& notary;
    base::WallMs now = 0;
    std::string cluster;
    std::string renew;          // the annotation
    std::optional<Signer> own;  // of spec.authority_secret, when that is good
    bool is_published = false;  // the Secrets of all nodes follow from this state
    bool is_in_use = false;     // and the nodes say that they have read them
  };

  // Nothing when it is damaged.
  static std::optional<Authority> read(SecretData data, const Notary& notary);
  static Authority first(const Facts& facts);
  SecretData data() const;
  // One step at most. Returns what happened, for people; empty: nothing.
  std::string advance(const Facts& facts);
  // The next step waits for the nodes alone.
  bool awaits_nodes(const Facts& facts) const;

  std::string trust() const;
  // Without the roots above them, which sign for others too.
  std::string signers() const;
  std::size_t count() const { return line_.size() + (next_ ? 1 : 0); }
  base::WallMs until() const { return line_.front().signer.until; }

  // Puts STEM.crt and STEM.key: the pair that is there while it is good, else a new one. Returns
  // its end.
  base::WallMs certify(SecretDraft& secret, const std::string& stem, Notary::Order order,
                       const Facts& facts) const;

 private:
  struct Member {
    Signer signer;
    bool is_own = false;
    base::WallMs since = 0;            // it is trusted; in the line: it signs
    std::optional<std::string> cross;  // by the one before it, as Notary::bridge says
  };
  static Member make(const Facts& facts);
  bool wants_another(const Facts& facts) const;
  std::optional<base::WallMs> next_step_at(const Facts& facts) const;
  std::string chain() const;

  std::vector<Member> line_;  // who signs, then the former ones; never empty
  std::optional<Member> next_;
  std::string renewed_for_;
};

}  // namespace kube
