// What a plan is made from, as plain values: what the API server holds, what the active controller
// answered. Gathered by operator/node, judged by operator/plan. All of it may be a moment old.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/auth/acl.h"
#include "common/auth/quota.h"
#include "common/auth/scram.h"
#include "operator/types/json.h"

namespace kube {

// An action of the last plan for this resource that failed; forgotten when it succeeds.
struct Failure {
  std::string action;   // describe(action)
  std::string message;  // what the API server or the controller said
};

struct SecretSeen {
  Json object;                // null: there is none, or it cannot be read
  std::string refusal;        // why it cannot
  bool is_transient = false;  // the API server did not answer
};

// What a node says at /security.
struct NodeReport {
  std::string certificates;        // their fingerprint
  std::int64_t quiet_seconds = 0;  // without a plain client
  std::set<std::string> listeners_without_keys = {};
};

// ---- what the active controller says

struct BrokerSeen {
  std::int32_t id = 0;
  std::string rack;
  bool fenced = false;    // no heartbeat comes: it is not there, or not yet
  bool draining = false;  // DrainBroker was asked for and not taken back
  std::int32_t replicas = 0;
  std::int32_t leaders = 0;
};
struct VoterSeen {
  std::int32_t id = 0;
  std::int64_t last_contact_ms = -1;    // ago; -1: never
  std::int64_t last_caught_up_ms = -1;  // ago; -1: never; of the leader 0
};
// Of ClusterHealth. Every finding is shown, and only those that a plan acts on have a kind.
struct FindingSeen {
  enum class Kind : std::uint8_t {
    kOther,
    kOffline,
    kUnderMinIsr,
    kUnderReplicated,
    kBrokerFenced,
    kReassigning,
  };
  Kind kind = Kind::kOther;
  std::int32_t count = 0;
  std::int32_t broker = -1;
  std::string message;
  bool is_problem = true;  // It makes `moldau cluster health` fail.
  bool is_notice = false;  // It does not concern the service, like a loss in the past.
};
// What the moves of replicas have yet to copy.
struct CopySeen {
  std::int64_t bytes_left = 0;
  std::int64_t bytes_per_second = 0;  // This counts all moves of the cluster.
};
// A summary of all partitions.
struct ReplicasSeen {
  std::int32_t replication_factor_max = 0;
  std::string widest_topic;        // It has that replication factor.
  std::set<std::int32_t> lagging;  // These brokers have a replica that is not in sync.
  // For each broker, this is a partition that has no other replica, or another that is not in sync.
  std::map<std::int32_t, std::string> needed_by;
};
// Of MayRestart. An error of the call counts as no, with the error as the reason.
struct MayRestart {
  bool yes = false;
  std::vector<std::string> reasons;
};
// Of DrainBroker, asked again for a broker that drains.
struct DrainSeen {
  std::int32_t replicas_left = 0;
  std::int32_t leaders_left = 0;
  std::int32_t moving = 0;
  std::vector<std::string> obstacles;
  std::optional<CopySeen> progress;
};

// What the metadata says about the bucket.
struct BucketSeen {
  enum class Restore : std::uint8_t { kNone, kUnderWay, kDone };
  std::string location;   // It is "BUCKET/PREFIX", which ends with a slash, or it is empty.
  bool is_owned = false;  // The cluster has claimed the prefix at some time.
  bool is_superseded = false;
  bool is_drill = false;
  bool is_clone = false;
  Restore restore = Restore::kNone;
  bool has_no_tiered_topics = false;  // It is false unless ClusterQuestions has asked.
};

struct ControlSeen {
  std::string cluster_id;      // 22 characters of base64
  std::int32_t leader_id = 0;  // the active controller
  std::vector<VoterSeen> voters;
  std::vector<BrokerSeen> brokers;  // registered, by id
  std::vector<FindingSeen> findings;
  bool healthy = false;
  std::int32_t feature_version = 1;            // of moldau.version, finalized
  std::int32_t supported_feature_version = 1;  // the newest that every member knows; 0: one is away
  std::map<std::string, std::string> cluster_configs;  // dynamic, of all brokers (BROKER, name "")
  BucketSeen bucket;
  // Answers to ClusterQuestions; what was not asked is absent.
  std::map<std::int32_t, MayRestart> may_restart;
  std::map<std::int32_t, DrainSeen> drains;
  std::optional<std::int32_t> even_out_moves;  // of Rebalance without execute: how many moves
  std::optional<CopySeen> rebalance;           // It is absent unless a rebalance runs.
  std::optional<ReplicasSeen> replicas;
};

// What is to be asked for this plan, beyond what is always observed. Empty for a cluster at rest.
struct ClusterQuestions {
  std::set<std::int32_t> may_restart;  // Admin/MayRestart of each
  std::set<std::int32_t> drains;       // Admin/DrainBroker of each: it drains already
  bool even_out = false;               // Admin/Rebalance without execute
  bool all_topics = false;             // Admin/DescribeTopics of all
  // These two are for the API server.
  std::vector<Json> new_objects;  // is the name of each free?
  std::vector<Json> new_pods;     // does each pass a dry run?
  friend bool operator==(const ClusterQuestions&, const ClusterQuestions&) = default;
};

// ---- all about one Cluster

struct ClusterHave {
  Json resource;  // the Cluster, as the API server has it
  // What the operator created for a Cluster of this name (ownership.h), except Secrets. Kind and
  // apiVersion are set.
  std::vector<Json> objects;
  // Nothing when no active controller answered; then control_error says why.
  std::optional<ControlSeen> control;
  std::string control_error;
  // With spec.rack, a broker's Node is in one of these two, unless it could not be read yet. The
  // first has the value of its label, and the second says why there is none.
  std::map<std::string, std::string> node_racks;
  std::map<std::string, std::string> nodes_without_rack;
  std::map<std::string, std::string> lost_volumes;  // These PVCs are local to these deleted Nodes.
  std::map<std::string, std::string> node_addresses;  // external, when a listener tells them
  std::map<std::string, SecretSeen> secrets;          // those of cluster_lookups()
  std::map<std::string, NodeReport> reports;  // by the Pod's uid; of those that answered lately
  bool may_keep_policies = true;  // rights written for an earlier release do not allow it
  // The kinds that only a gateway needs are watched once there is one. These are not listed yet,
  // and the operator may not list those in `denied_kinds`.
  std::set<std::string> unlisted_kinds;
  std::set<std::string> denied_kinds;
  // They are read only while the gateway's rollout is incomplete, or if they need their rack.
  std::vector<Json> gateway_pods;
  bool has_connects = false;                 // Their workers are admitted by the NetworkPolicies.
  std::set<std::string> connect_namespaces;  // So are the workers in these other namespaces.
  std::vector<Failure> failures;
  // The API server's answers to ClusterQuestions.
  std::set<std::string> taken;                       // "Kind/name" of foreign objects
  std::map<std::string, std::string> rejected_pods;  // by name, with the cause
};

// ---- all about one Topic

struct PartitionSeen {
  std::vector<std::int32_t> replicas;  // preferred leader first; with those being added
  std::vector<std::int32_t> isr;
  std::vector<std::int32_t> adding;
  std::vector<std::int32_t> removing;
  std::int32_t leader = -1;  // -1: nobody
};
struct TopicSeen {
  std::string id;  // 22 characters of base64
  std::vector<PartitionSeen> partitions;
  std::map<std::string, std::string> configs;  // its overrides
};
// Another resource that stands for the same topic or user of the same Cluster.
struct Rival {
  std::string name;
  std::string uid;
  std::string creation_timestamp;  // RFC 3339, as in metadata
};
// The Cluster that a Topic names.
enum class ClusterPresence : std::uint8_t {
  kAbsent,       // there is no such Cluster
  kDeleting,     // it has a deletion timestamp
  kUnreachable,  // no active controller answered: control_error
  kReachable,
};

struct TopicHave {
  Json resource;  // the Topic, as the API server has it
  ClusterPresence cluster = ClusterPresence::kAbsent;
  std::string control_error;
  std::optional<TopicSeen> topic;   // nothing: the cluster has none of that name
  std::vector<BrokerSeen> brokers;  // registered
  std::vector<Rival> rivals;        // that have no deletion timestamp
  std::vector<Failure> failures;
  std::string cluster_id;           // This is the ID in the Cluster's status.
  std::int64_t brokers_wanted = 0;  // by the Cluster's spec, in all pools
  Json grant;  // the entry of spec.topicNamespaces for the Topic's namespace; null: none
  // The partition count of each topic under the grant's prefix. It is read only before a topic is
  // created or grows under a limit.
  std::map<std::string, std::int32_t> granted_topics;
  std::string mirrored_by;  // The topic is a mirror of this link, and has not been promoted.
  // These links would mirror the absent topic if their source had it. A value is the age in
  // milliseconds of the link's last listing of the source, if that did not find the topic.
  std::map<std::string, std::optional<std::int64_t>> candidate_links;
};

// ---- all about one User

struct UserSeen {
  std::set<auth::Acl> acls;
  std::map<auth::Mechanism, auth::Credential> credentials;
  std::map<auth::QuotaKind, double> quotas;
  std::set<auth::Acl> markers;  // they record that a User manages it (user_marker.h)
  friend bool operator==(const UserSeen&, const UserSeen&) = default;
};

struct UserHave {
  Json resource;
  Json cluster;                  // null: there is none, or it is being deleted
  Json saved;                    // the Cluster's (saved_state.h); null: none yet
  std::optional<UserSeen> user;  // nothing: no controller answered, and control_error says why
  std::string control_error;
  SecretSeen ca_secret;
  SecretSeen secret;
  SecretSeen password;              // of one's own
  SecretSeen listener_certificate;  // the listener's certificate.secretName
  std::vector<Rival> rivals;
  std::vector<Failure> failures;
};

}  // namespace kube
