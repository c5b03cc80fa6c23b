#include "controller/cluster/tier/decide_topic_restore.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "common/base/return_if_error.h"
#include "common/base/timed_uuid.h"
#include "common/meta/apply.h"
#include "common/meta/reportable_text.h"
#include "common/meta/tier/bucket.h"
#include "controller/cluster/brokers/broker_epoch.h"
#include "controller/cluster/health/decide_losses.h"
#include "controller/cluster/tier/decide_alter_bucket.h"
#include "controller/cluster/topics/tiering_rules.h"
#include "controller/cluster/topics/topic_rules.h"

namespace controller::cluster {
namespace {

using meta::TopicRestore;
using wire::ErrorCode;
using RestoreDecision = Decision<proto::TopicRestoreReply>;

RestoreDecision refuse_restore(const Verdict<void>& verdict) {
  RestoreDecision out;
  set_error(out.reply.mutable_error(), verdict.error());
  return out;
}

const TopicRestore* running_restore(const meta::Image& image, const auto& is_wanted) {
  if (image.bucket() == nullptr) return nullptr;
  for (const TopicRestore& each : image.bucket()->topic_restores) {
    if (each.is_under_way() && is_wanted(each)) return &each;
  }
  return nullptr;
}

// Adds the restore to the bucket's record, or replaces it there.
RestoreDecision store_restore(TopicRestore restore, const meta::Image& image) {
  restore.message = meta::reportable_text(restore.message, kTopicRestoreTextBytesMax);
  meta::Bucket bucket = *image.bucket();
  std::vector<TopicRestore>& all = bucket.topic_restores;
  auto place = std::ranges::find(all, restore.topic_id, &TopicRestore::topic_id);
  if (place == all.end()) {
    if (all.size() >= kTopicRestoresMax) {
      const auto finished = std::ranges::find(all, false, &TopicRestore::is_under_way);
      if (finished == all.end()) {
        return refuse_restore(
            refuse(ErrorCode::kPolicyViolation,
                   std::to_string(all.size()) +
                       " restores are under way. Wait until one of them has finished."));
      }
      all.erase(finished);
    }
    place = all.emplace(all.end());
  }
  *place = restore;
  RestoreDecision out;
  const proto::BucketRecord record = meta::record_of(bucket);
  *out.reply.mutable_restore() = record.topic_restores(static_cast<int>(place - all.begin()));
  *out.records.emplace_back().mutable_bucket() = record;
  if (restore.stage == TopicRestore::Stage::kFailed) {
    // The cleanup then treats the copies like the objects of a deleted topic.
    auto* deleted = out.records.emplace_back().mutable_deleted_topic();
    meta::to_proto(restore.topic_id, deleted->mutable_topic_id());
    deleted->set_offset(image.offset().value() + 1);
  }
  return out;
}

Verdict<void> check_may_restore_topics(const meta::Image& image) {
  if (image.level() < base::kLossLevel) {
    return refuse(ErrorCode::kInvalidRequest, "Restoring a topic needs feature version " +
                                                  std::to_string(base::kLossLevel) +
                                                  ". Finalize the upgrade first.");
  }
  const meta::Bucket* bucket = image.bucket();
  if (bucket == nullptr)
    return refuse(ErrorCode::kInvalidRequest,
                  "The cluster has no bucket. Only tiered topics can be restored.");
  if (bucket->generation == 0 || bucket->superseded ||
      bucket->access != meta::BucketAccess::kOwner) {
    return refuse(
        ErrorCode::kInvalidRequest,
        "Restoring a topic writes to the bucket, and this cluster does not own its prefix.");
  }
  return {};
}

Verdict<void> check_restored_name(const std::string& name, const meta::Image& image) {
  RETURN_IF_ERROR(check_topic_name(name));
  if (meta::is_internal_topic(name) || name == "__cluster_metadata")
    return refuse(ErrorCode::kInvalidTopicException, "The topic name is reserved.");
  if (image.topic(name) != nullptr) {
    return refuse(
        ErrorCode::kTopicAlreadyExists,
        "Topic '" + name +
            "' exists, and a restore never overwrites a topic. Choose another name with --as.");
  }
  if (const std::string* other = image.colliding_topic(name)) {
    return refuse(ErrorCode::kInvalidTopicException,
                  "Topic '" + name + "' collides with existing topic: " + *other);
  }
  return {};
}

Verdict<void> check_restored_configs(const meta::Configs& configs, const meta::Image& image,
                                     const ConfigRules& rules) {
  if (auto why =
          rules.validate ? rules.validate(proto::CONFIG_RESOURCE_TOPIC, configs) : std::nullopt)
    return refuse(ErrorCode::kInvalidConfig, *std::move(why));
  return check_config_versions(proto::CONFIG_RESOURCE_TOPIC, configs, image, rules);
}

Verdict<void> check_restore_request(const proto::RestoreTopicRequest& request,
                                    const meta::Image& image, const Settings& settings) {
  RETURN_IF_ERROR(check_may_restore_topics(image));
  RETURN_IF_ERROR(check_topic_name(request.source_name()));
  RETURN_IF_ERROR(check_restored_name(request.name(), image));
  RETURN_IF_ERROR(check_not_restoring(request.name(), image));
  if (request.time_ms() <= 0) return refuse(ErrorCode::kInvalidRequest, "The time is missing.");
  meta::Configs configs;
  std::size_t size = 0;
  for (const std::string& each : request.configs()) {
    size += each.size();
    if (size > kTopicRestoreTextBytesMax) {
      return refuse(
          ErrorCode::kInvalidConfig,
          "The configs have more than " + std::to_string(kTopicRestoreTextBytesMax) + " bytes.");
    }
    const std::size_t equals = each.find('=');
    if (equals == std::string::npos)
      return refuse(ErrorCode::kInvalidConfig, "No value is given for the config " + each);
    configs[each.substr(0, equals)] = each.substr(equals + 1);
  }
  return check_restored_configs(configs, image, settings.config_rules);
}

// Returns the records that create the new topic.
Verdict<std::vector<proto::Record>> restored_topic_records(
    const TopicRestore& restore, const proto::BackupMetadata::Topic& source,
    const meta::Image& image, const Settings& settings, base::Random& random) {
  RETURN_IF_ERROR(check_restored_name(restore.name, image));
  meta::Configs configs;
  for (const auto& entry : source.configs()) configs[entry.key()] = entry.value();
  if (!meta::enables_tiering(configs))
    return refuse(ErrorCode::kInvalidConfig,
                  "A restored topic must be tiered, because its records are in the bucket.");
  RETURN_IF_ERROR(check_restored_configs(configs, image, settings.config_rules));
  RETURN_IF_ERROR(check_tiering(restore.name, configs, image, settings));
  proto::BackupMetadata metadata;
  proto::BackupMetadata::Topic& topic = *metadata.add_topics() = source;
  topic.set_name(restore.name);
  meta::to_proto(restore.topic_id, topic.mutable_topic_id());
  std::vector<proto::Record> records;
  RETURN_IF_ERROR(restore_metadata(metadata, image, random, records));
  return records;
}

Verdict<void> check_restore_report(const proto::ReportTopicRestoreRequest& request,
                                   const meta::Image& image) {
  using enum TopicRestore::Stage;
  RETURN_IF_ERROR(check_broker_epoch(request.broker_id(), request.broker_epoch(), image));
  if (meta::backup_broker(image).value() != request.broker_id())
    return refuse(ErrorCode::kBrokerNotAvailable, "Another broker restores topics now.");
  const auto is_at = [&](TopicRestore::Stage stage) {
    return request.stage() == std::to_underlying(stage);
  };
  if (is_at(kCopying) || is_at(kFailed) ||
      (request.has_topic() && (is_at(kDone) || is_at(kIncomplete))))
    return {};
  return refuse(ErrorCode::kInvalidRequest, "The report has an invalid stage, or lacks its topic.");
}

}  // namespace

RestoreDecision begin_topic_restore(const proto::RestoreTopicRequest& request,
                                    const meta::Image& image, const Settings& settings,
                                    base::Random& random, base::WallMs now) {
  if (const TopicRestore* running = running_restore(
          image, [&](const TopicRestore& each) { return each.name == request.name(); })) {
    if (running->source_name == request.source_name() && running->time_ms == request.time_ms() &&
        std::ranges::equal(running->configs, request.configs()))
      return {.reply = store_restore(*running, image).reply};
    return refuse_restore(refuse(ErrorCode::kTopicAlreadyExists,
                                 "Another restore is creating the topic '" + request.name() +
                                     "'. Wait for it, or cancel it."));
  }
  if (const auto good = check_restore_request(request, image, settings); !good)
    return refuse_restore(good);
  return store_restore({.name = request.name(),
                        .topic_id = base::timed_uuid(now, random).signed_by(image.cluster_id()),
                        .source_name = request.source_name(),
                        .time_ms = request.time_ms(),
                        .configs = {request.configs().begin(), request.configs().end()},
                        .message = "The restore waits for its turn."},
                       image);
}

RestoreDecision cancel_topic_restore(const proto::CancelTopicRestoreRequest& request,
                                     const meta::Image& image) {
  const TopicRestore* running =
      running_restore(image, [&](const TopicRestore& each) { return each.name == request.name(); });
  if (running == nullptr)
    return refuse_restore(
        refuse(ErrorCode::kResourceNotFound, "No restore is creating a topic with this name."));
  TopicRestore restore = *running;
  restore.stage = TopicRestore::Stage::kFailed;
  restore.message = "The restore was cancelled.";
  return store_restore(std::move(restore), image);
}

RestoreDecision report_topic_restore(const proto::ReportTopicRestoreRequest& request,
                                     const meta::Image& image, const Settings& settings,
                                     base::Random& random) {
  if (const auto good = check_restore_report(request, image); !good) return refuse_restore(good);
  const base::Uuid id = meta::from_proto(request.topic_id());
  const TopicRestore* running =
      running_restore(image, [&](const TopicRestore& each) { return each.topic_id == id; });
  if (running == nullptr)
    return refuse_restore(refuse(ErrorCode::kResourceNotFound, "The restore has ended."));
  TopicRestore restore = *running;
  restore.stage = static_cast<TopicRestore::Stage>(request.stage());
  restore.message = request.message();
  if (!request.has_topic() || restore.stage == TopicRestore::Stage::kFailed)
    return store_restore(std::move(restore), image);

  restore.source_id = meta::from_proto(request.topic().topic_id());
  auto records = restored_topic_records(restore, request.topic(), image, settings, random);
  if (!records) {
    restore.stage = TopicRestore::Stage::kFailed;
    restore.message = records.error().message;
  }
  RestoreDecision out = store_restore(restore, image);
  if (!records || restore.is_under_way()) return out;
  std::ranges::move(*records, std::back_inserter(out.records));
  proto::ReportLossesRequest losses;
  losses.set_broker_id(request.broker_id());
  losses.set_broker_epoch(request.broker_epoch());
  *losses.mutable_losses() = request.losses();
  std::ranges::move(report_losses(losses, image).records, std::back_inserter(out.records));
  return out;
}

Decision<proto::ListTopicRestoresReply> list_topic_restores(const meta::Image& image) {
  Decision<proto::ListTopicRestoresReply> out;
  if (image.bucket() != nullptr)
    *out.reply.mutable_restores() = meta::record_of(*image.bucket()).topic_restores();
  return out;
}

}  // namespace controller::cluster
