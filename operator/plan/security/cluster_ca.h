// A cluster's current CA, its successor and its predecessors. They are all stored in one Secret, so
// each step of a rotation is one write, and every certificate follows from what was written. This
// code is pure.
//
//   created -> next (trusted) -> loaded by all nodes -> current (signs) -> previous (trusted)
//   -> removed after the overlap
#pragma once

#include "operator/plan/secret.h"
#include "operator/types/cluster.h"

namespace kube {

class ClusterCa {
 public:
  struct Facts {
    const SecuritySpec& spec;
    const CertificateIssuer& issuer;
    base::WallMs now = 0;
    std::string cluster;
    std::string renew;          // This is the value of the annotation moldau.dev/renew.
    std::optional<Signer> own;  // This is the CA in spec.own_ca_secret, if it is valid.
    bool is_published = false;  // The Secrets of all nodes follow from this state.
    bool is_in_use = false;     // All nodes report that they have loaded those Secrets.
  };

  // Returns nothing if the data is corrupt.
  static std::optional<ClusterCa> read(SecretData data, const CertificateIssuer& issuer);
  static ClusterCa first(const Facts& facts);
  SecretData data() const;
  // Takes at most one step of a rotation. Returns the text for an event if it took one.
  std::optional<std::string> advance(const Facts& facts);
  // Whether the next step is due and waits only for the nodes.
  bool awaits_nodes(const Facts& facts) const;

  std::string trust() const;
  // Returns the CA certificates without the roots above them, which also sign for others.
  std::string signers() const;
  std::size_t count() const { return generations_.size() + (next_ ? 1 : 0); }
  base::WallMs until() const { return generations_.front().signer.until; }

  // Sets STEM.crt and STEM.key, to the stored pair while that is still good and otherwise to a new
  // one. Returns when the certificate expires.
  base::WallMs certify(SecretDraft& secret, const std::string& stem,
                       CertificateIssuer::Request request, const Facts& facts) const;

 private:
  struct Generation {
    Signer signer;
    bool is_provided = false;
    // The next CA is trusted since then, and the others have signed since then.
    base::WallMs since = 0;
    CrossSignature cross;  // The preceding generation signed it.
  };
  static Generation make(const Facts& facts);
  bool needs_rotation(const Facts& facts) const;
  std::optional<base::WallMs> next_step_at(const Facts& facts) const;
  std::string chain() const;

  // The current CA comes first, then its predecessors. It is never empty.
  std::vector<Generation> generations_;
  std::optional<Generation> next_;
  std::string renewed_for_;
};

}  // namespace kube
