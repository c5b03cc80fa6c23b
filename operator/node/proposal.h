// These functions observe and plan the resources that refer to a Cluster. The table in kinds.cc
// names them. They run on one executor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "common/base/diag.h"
#include "common/io/clock.h"
#include "operator/node/act.h"
#include "operator/node/observe.h"

namespace kube {

class ImageVolumeCheck;

// Whether the cache of a kind is complete for a namespace.
enum class Listing : std::uint8_t { kPending, kComplete, kDenied };

// Observations come from these objects. The operator owns all of them, and outlives every
// reconcile.
struct Sources {
  io::Executor& executor;
  Api& api;
  io::Clock& clock;
  base::Diag& diag;
  Caches& caches;
  Secrets& secrets;
  Observer& observer;
  const OperatorSettings& settings;
  const SendHttp& send_http;
  ImageVolumeCheck& image_volumes;
  std::function<Listing(const Kind& kind, const std::string& ns)> listing_of;
};

struct Proposal {
  Plan plan;
  // It sends the plan's requests to the controllers, and is null if no controller is running.
  std::shared_ptr<Control> control;
  std::shared_ptr<const HttpPeer> peer;  // It sends the plan's CallHttp actions.
};

struct SweepResult {
  std::size_t removed = 0;
  bool is_complete = true;  // An incomplete sweep is repeated soon.
  bool has_changed_grants = false;
};

// `failures` are those of the resource's last plan.
io::Task<Proposal> propose_topic(const Sources* sources, JsonPtr resource,
                                 std::vector<Failure> failures);
io::Task<Proposal> propose_user(const Sources* sources, JsonPtr resource,
                                std::vector<Failure> failures);
io::Task<Proposal> propose_schema(const Sources* sources, JsonPtr resource,
                                  std::vector<Failure> failures);
io::Task<Proposal> propose_link(const Sources* sources, JsonPtr resource,
                                std::vector<Failure> failures);
io::Task<Proposal> propose_connector(const Sources* sources, JsonPtr resource,
                                     std::vector<Failure> failures);
io::Task<Proposal> propose_connect(const Sources* sources, JsonPtr resource,
                                   std::vector<Failure> failures);
io::Task<std::string> poll_mirrors(const Sources* sources, JsonPtr cluster);
io::Task<std::string> poll_gateway(const Sources* sources, JsonPtr cluster);
io::Task<std::string> poll_listener_trust(const Sources* sources, JsonPtr cluster);
io::Task<SweepResult> sweep_users(const Sources* sources, Actor* actor, JsonPtr cluster);

// Returns the number of brokers in all pools of the Cluster's spec.
std::int64_t brokers_wanted_by(const Json& cluster);
// Whether a topic that is created now would get fewer replicas than it should.
bool lacks_brokers(const Json& cluster, const TopicHave& have);
// Sets `mirrored_by` and `candidate_links`. The topic has been observed already.
void add_link_facts(const Caches& caches, const LinksSeen& links, TopicHave& have);

// Returns those of `all` that are neither `resource` nor being deleted.
std::vector<Rival> rivals_of(const std::vector<JsonPtr>& all, const Json& resource);

}  // namespace kube
