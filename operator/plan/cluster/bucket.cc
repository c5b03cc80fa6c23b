// The step for spec.tieredStorage and spec.restore. It keeps the objects that the brokers need for
// the bucket, holds back Pods that would start with the wrong settings, and sets two conditions.
#include <algorithm>

#include "common/base/level.h"
#include "operator/plan/cluster/draft.h"
#include "operator/plan/render/render_bucket.h"

namespace kube {
namespace {

// Brokers claim a free prefix within seconds of their start.
constexpr base::WallMs kClaimTimeoutMs = 60'000;
constexpr const char* kTopicsUnknown =
    "The brokers keep their bucket until the controller has listed which topics are tiered.";

// The brokers keep the last spec that worked. Those of a new cluster wait.
void hold_bucket_change(Draft& draft) {
  for (DraftNode* each : draft.live(Role::kBroker)) {
    each->is_rejected = true;
    if (!draft.is_established()) each->awaits_feature_version = true;
  }
}

void keep_broker_account(Draft& draft) {
  const std::string name = draft.names.brokers();
  // Deleting it would void the tokens of the Pods that still use it.
  if (std::ranges::any_of(draft.nodes, [&](const DraftNode& each) {
        return each.pod != nullptr && text_at(*each.pod, {"spec", "serviceAccountName"}) == name;
      })) {
    draft.kept.insert("ServiceAccount/" + name);
  }
  if (!creates_broker_account(draft.spec)) return;
  if (draft.have.denied_kinds.contains("ServiceAccount")) {
    draft.degraded.push_back({reason::kPermissionMissing,
                              "The operator may not list ServiceAccounts. Apply the RBAC rules of "
                              "this release, or set spec.tieredStorage.serviceAccount.name."});
    return hold_bucket_change(draft);
  }
  if (!draft.have.unlisted_kinds.contains("ServiceAccount"))
    draft.keep(render_broker_account(draft.names, *draft.spec.tiered_storage));
  if (object_called(draft.have.objects, "ServiceAccount", name) != nullptr) return;
  draft.progress.push_back({reason::kChanging, "ServiceAccount " + name + " is being created."});
  hold_bucket_change(draft);
}

// A new broker that started without its bucket would serve clients, and could not restore any more.
void await_feature_version(Draft& draft) {
  if (draft.control != nullptr || draft.feature_versions.is_known()) return;
  for (DraftNode* each : draft.live(Role::kBroker)) each->awaits_feature_version = true;
}

// A broker that cannot use the bucket exits with the reason.
std::string complaint_of_brokers(Draft& draft) {
  for (const DraftNode* each : draft.live(Role::kBroker)) {
    if (phase_of(*each) == PodPhase::kReady) continue;
    if (const std::string words = complaint_of(*each); !words.empty())
      return " " + each->pod_name + ": " + words;
  }
  return "";
}

bool is_claim_overdue(Draft& draft) {
  const std::vector<DraftNode*> brokers = draft.live(Role::kBroker);
  return !brokers.empty() && std::ranges::all_of(brokers, [&](const DraftNode* each) {
    if (phase_of(*each) != PodPhase::kReady) return false;
    const Json& ready = condition_of(*each->pod, condition::kReady);
    const auto since = parse_timestamp(text_at(ready, {"lastTransitionTime"}));
    return since && draft.has_come(*since + kClaimTimeoutMs);
  });
}

// The brokers accept another bucket or prefix if it has a copy of the objects, or while nothing
// depends on the present one.
bool may_change_bucket(Draft& draft) {
  const BucketSeen& seen = draft.control->bucket;
  if (seen.restore == BucketSeen::Restore::kUnderWay || seen.is_drill) return false;
  const std::string former =
      draft.feature_versions.allowed(draft.spec.config)["moldau.s3.moved.from"];
  if (seen.location == former || seen.location == former + "/") return true;
  draft.questions.all_topics = true;
  // The other questions are asked as if the answer were yes.
  return draft.now == 0 || seen.has_no_tiered_topics;
}

Condition bucket_not_ready(std::vector<Note>& notes, std::string_view why, std::string message) {
  notes.push_back({why, message});
  return {condition::kBucketReady, false, why, std::move(message)};
}

Condition change_condition(Draft& draft, const std::string& wanted) {
  const BucketSeen& seen = draft.control->bucket;
  if (may_change_bucket(draft)) {
    return bucket_not_ready(draft.progress, reason::kWaitingForBucket,
                            "The cluster is changing from " + seen.location + " to " + wanted +
                                "." + complaint_of_brokers(draft));
  }
  hold_bucket_change(draft);
  const bool is_restoring = seen.is_drill || seen.restore == BucketSeen::Restore::kUnderWay;
  if (!is_restoring && !draft.control->replicas)
    return bucket_not_ready(draft.progress, reason::kWaitingForBucket, kTopicsUnknown);
  const std::string advice =
      is_restoring
          ? "during a restore or a drill."
          : "while a topic is tiered. To move, copy all objects and set moldau.s3.moved.from to " +
                seen.location + " in spec.config.";
  return bucket_not_ready(draft.degraded, reason::kBucketChanged,
                          "The cluster's objects are in " + seen.location +
                              ", but the spec names " + wanted +
                              ". The brokers keep their settings " + advice);
}

Condition bucket_condition(Draft& draft) {
  const std::int16_t needed = draft.spec.tiered_storage->feature_version;
  const bool is_too_old = draft.feature_versions.finalized() < needed;
  // The bucket can be left out as a whole, but with a part of its settings the brokers would write
  // to another service, without encryption, or in a drill.
  if (is_too_old && needed > base::kTierLevel) hold_bucket_change(draft);
  if (draft.control == nullptr) {
    return {condition::kBucketReady, false, reason::kControllersUnreachable,
            "No active controller is reachable."};
  }
  if (is_too_old) {
    return bucket_not_ready(
        draft.blocked, reason::kConfigNeedsLevel,
        "spec.tieredStorage is not applied yet, because it requires feature version " +
            std::to_string(needed) +
            (needed > base::kTierLevel ? ". Upgrade the cluster without the new settings first."
                                       : "."));
  }
  const Json& fields = draft.spec.tiered_storage->fields;
  std::string wanted = text_at(fields, {"bucket"}) + "/" + text_at(fields, {"prefix"});
  if (!wanted.ends_with('/')) wanted += '/';
  const BucketSeen& seen = draft.control->bucket;
  if (seen.location != wanted && seen.is_owned) return change_condition(draft, wanted);
  if (seen.is_drill && !seen.is_owned) {
    return bucket_not_ready(
        draft.progress, reason::kWaitingForBucket,
        "The drill has not read " + wanted + " yet." + complaint_of_brokers(draft));
  }
  if (seen.is_drill || (seen.is_owned && has_read_only_config(draft.fields))) {
    return {condition::kBucketReady, true, reason::kReadOnly,
            "The cluster only reads " + wanted + ". Nothing is uploaded or backed up."};
  }
  if (!seen.is_owned && seen.location == wanted && is_claim_overdue(draft)) {
    return bucket_not_ready(
        draft.degraded, reason::kWaitingForBucket,
        "The brokers cannot claim " + wanted +
            ", so nothing is uploaded or backed up. Either they cannot reach the bucket, "
            "or another cluster owns the prefix; their logs say which. Choose another "
            "prefix, or restore that cluster into a new Cluster with spec.restore.");
  }
  if (!seen.is_owned) {
    return bucket_not_ready(
        draft.progress, reason::kWaitingForBucket,
        "The cluster does not own " + wanted + " yet." + complaint_of_brokers(draft));
  }
  if (seen.is_clone) {
    return bucket_not_ready(draft.degraded, reason::kBucketCloned,
                            "A cluster on copies of the same volumes writes to " + wanted +
                                ", so this cluster only reads it. See `moldau cluster health`.");
  }
  if (seen.is_superseded) {
    return bucket_not_ready(draft.degraded, reason::kBucketTaken,
                            "A restored cluster has taken over " + wanted +
                                ", so this cluster no longer writes to it.");
  }
  return {condition::kBucketReady, true, reason::kReady, "The cluster owns " + wanted + "."};
}

bool names_bucket(const Json& fields) {
  return fields.contains("tieredStorage") ||
         find(fields, {"config", "moldau.s3.bucket"}) != nullptr;
}

// A broker does not start without the bucket of its tiered topics.
void check_bucket_removal(Draft& draft) {
  if (names_bucket(draft.fields) || !names_bucket(object_at(draft.saved.working, {"spec"}))) return;
  if (draft.control == nullptr) return hold_bucket_change(draft);
  draft.questions.all_topics = true;
  if (draft.now == 0 || draft.control->bucket.has_no_tiered_topics) return;
  hold_bucket_change(draft);
  if (!draft.control->replicas)
    return draft.progress.push_back({reason::kWaitingForBucket, kTopicsUnknown});
  const Note note{reason::kBucketChanged,
                  "The spec no longer names a bucket, but topics are tiered in " +
                      draft.control->bucket.location +
                      ". The brokers keep their settings until you restore spec.tieredStorage, or "
                      "disable tiering for those topics or delete them."};
  draft.degraded.push_back(note);
  draft.blocked.push_back(note);
}

Condition restore_condition(Draft& draft) {
  if (ignores_restore(draft)) {
    return {condition::kRestored, false, reason::kRestoreIgnored,
            "spec.restore is ignored, because the cluster was already in use."};
  }
  const bool is_done =
      draft.control != nullptr
          ? draft.control->bucket.restore == BucketSeen::Restore::kDone
          : text_at(condition_of(draft.have.resource, condition::kRestored), {"status"}) == "True";
  if (is_done) {
    const Json& restore = object_at(draft.fields, {"restore"});
    const bool may_stay =
        flag_at(restore, {"readOnly"}) ||
        (text_at(restore, {"time"}, "latest") == "latest" && !flag_at(restore, {"force"}));
    std::string message =
        "The restore is complete. `moldau loss list` shows what is missing and which applications "
        "to reset.";
    if (!may_stay) {
      message +=
          " Remove spec.restore now, because its time and force would apply again to any new "
          "Cluster from this manifest.";
    }
    return {condition::kRestored, true, reason::kAsWanted, message};
  }
  const std::string message =
      "The cluster is being restored from the bucket." + complaint_of_brokers(draft);
  draft.progress.insert(draft.progress.begin(), {reason::kRestoring, message});
  return {condition::kRestored, false, reason::kRestoring, message};
}

}  // namespace

bool ignores_restore(const Draft& draft) {
  if (draft.control == nullptr) {
    return text_at(condition_of(draft.have.resource, condition::kRestored), {"reason"}) ==
           reason::kRestoreIgnored;
  }
  const auto has_replicas = [](const BrokerSeen& each) { return each.replicas > 0; };
  return draft.control->bucket.restore == BucketSeen::Restore::kNone &&
         (draft.control->bucket.is_owned ||
          std::ranges::any_of(draft.control->brokers, has_replicas));
}

bool awaits_restore(const Json& cluster) {
  const Json& restored = condition_of(cluster, condition::kRestored);
  return find(cluster, {"spec", "restore"}) != nullptr && text_at(restored, {"status"}) != "True" &&
         text_at(restored, {"reason"}) != reason::kRestoreIgnored;
}

void reconcile_bucket(Draft& draft) {
  keep_broker_account(draft);
  if (!draft.spec.tiered_storage) return check_bucket_removal(draft);
  const TieredStorageSpec& storage = *draft.spec.tiered_storage;
  if (!list_at(storage.fields, {"egressPeers"}).empty())
    draft.keep(render_egress_policy(draft.names, storage));
  await_feature_version(draft);
  draft.bucket_conditions.push_back(bucket_condition(draft));
  if (!storage.restore.empty()) draft.bucket_conditions.push_back(restore_condition(draft));
}

}  // namespace kube
