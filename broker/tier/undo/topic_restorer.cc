#include "broker/tier/undo/topic_restorer.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <utility>

#include "broker/membership/controller_client.h"
#include "broker/membership/registrar.h"
#include "broker/tier/core/manifest_edits.h"
#include "broker/tier/undo/partition_clone.h"
#include "broker/tier/undo/past_topic.h"
#include "broker/tier/undo/restored_configs.h"
#include "common/base/return_if_error.h"
#include "common/client/offsets.h"
#include "common/meta/apply.h"
#include "common/meta/reportable_text.h"
#include "common/meta/tier/loss.h"
#include "common/text/when.h"
#include "proto/topic_restore_methods.h"

namespace broker::tier {

// The work on one restore. It ends when the restore does, or when another broker makes the backup.
class TopicRestorer::Attempt {
 public:
  Attempt(TopicRestorer& parent, meta::TopicRestore restore, const meta::Image& image)
      : node_(parent.node_),
        calls_(*parent.calls_),
        restore_(std::move(restore)),
        generation_(image.bucket()->generation),
        began_at_(image.offset()),
        context_{.services = {parent.store_, calls_.home(), parent.ownership_},
                 .disk = node_.disk,
                 .prefix = calls_.config().prefix,
                 .staging_path = calls_.config().cache_dir + "/" + restore_.topic_id.to_string() +
                                 "." + std::to_string(began_at_.value()) + ".restore"} {
    scope_.spawn(run());
    scope_.spawn(report_progress());
  }

  bool is_for(const meta::TopicRestore& restore, std::int64_t generation) const {
    return restore.topic_id == restore_.topic_id && generation == generation_;
  }

 private:
  using Stage = meta::TopicRestore::Stage;

  io::Task<void> run() {
    while (!context_.services.ownership.may_write()) {
      context_.problem = context_.services.ownership.problem();
      co_await io::pause_for(calls_.home(), undo_limits::kRetryFirst);
    }
    context_.problem.clear();
    const CopyResult<> done = co_await restore();
    if (done) co_return;
    node_.diag.error("restore", "a topic cannot be restored",
                     {{"topic", restore_.name}, {"why", done.error().message}});
    while (!co_await report(Stage::kFailed, done.error().message, {}))
      co_await io::pause_for(calls_.home(), undo_limits::kRetryMax);
  }

  io::Task<CopyResult<>> restore() {
    auto found =
        co_await find_past_topic(&context_, &calls_, restore_.source_name, restore_.time_ms);
    CO_RETURN_IF_ERROR(found);
    source_ = std::move(*found);
    RestoredConfigs configs(source_.topic, restore_.configs);
    proto::BackupMetadata::Topic& topic = *outcome_.mutable_topic() = source_.topic;
    configs.put(topic);
    // The controller checks the topic before anything is copied.
    const auto begun =
        co_await context_.insist([this] { return report(Stage::kCopying, progress(), outcome_); });
    CO_RETURN_IF_ERROR(begun);
    for (; partition_ < topic.partitions(); ++partition_) {
      const auto manifest = co_await restore_partition();
      CO_RETURN_IF_ERROR(manifest);
      configs.protect(*manifest, layers_in(*node_.image()), node_.clock.wall_ms());
      topic.set_leader_epoch(std::max(topic.leader_epoch(), manifest->name.leader_epoch.value()));
    }
    if (context_.copied_segments == 0 && missing_count_ > 0) {
      co_return copy_error(
          "The bucket has none of the topic's records. The first missing ones are " +
          first_missing_);
    }
    configs.put(topic);
    co_return co_await finish(configs.notes());
  }

  io::Task<CopyResult<>> finish(std::string notes) {
    std::string message = "The topic was created with " + amount() +
                          ", and with the configs of the backup of " +
                          text::format_when(source_.backup_ms) + "." + notes;
    if (guessed_count_ > 0) {
      message += " The records' timestamps decided the end of " + std::to_string(guessed_count_) +
                 (guessed_count_ == 1 ? " partition." : " partitions.");
    }
    if (missing_count_ > 0)
      message += " Records are or may be missing, and `moldau loss list` names them.";
    if (missing_count_ > undo_limits::kLossesMax) {
      *outcome_.add_losses() = meta::record_of(
          new_loss("The log of broker " + std::to_string(node_.broker_id.value()) + " names " +
                   std::to_string(missing_count_ - undo_limits::kLossesMax) +
                   " further ranges of records that were not restored."));
    }
    co_return co_await context_.insist([&] {
      return report(missing_count_ > 0 ? Stage::kIncomplete : Stage::kDone, message, outcome_);
    });
  }

  io::Task<CopyResult<Manifest>> restore_partition() {
    auto past = co_await context_.insist([this] { return find_partition(); });
    CO_RETURN_IF_ERROR(past);
    const ManifestName name = name_after(past->manifest);
    CloneOrder order{
        .source = source_.query(partition_).origin,
        .target = {.topic = restore_.name, .topic_id = restore_.topic_id, .partition = partition_},
        .manifest = std::move(past->manifest),
        .name = name,
        .now = node_.clock.wall_ms(),
        .unlisted = std::move(past->unlisted)};
    if (past->ends_by_timestamps) ++guessed_count_;
    auto cloned = co_await clone_partition(&context_, std::move(order));
    CO_RETURN_IF_ERROR(cloned);
    for (const MissingRange& range : cloned->missing) note_missing(range);
    for (const MissingRange& range : past->missing) note_missing(range);
    co_return std::move(cloned->manifest);
  }

  // The metadata's offset orders the attempts, so the late manifest of a broker that has lost its
  // role is never the newest.
  ManifestName name_after(const Manifest& old) const {
    constexpr std::int64_t kSequences = std::int64_t{1} << 31U;
    std::int32_t epoch = source_.topic.leader_epoch();
    if (!old.epochs.empty()) epoch = std::max(epoch, old.epochs.back().leader_epoch.value());
    return {.generation = generation_,
            .leader_epoch = base::LeaderEpoch(
                epoch + 1 + static_cast<std::int32_t>(began_at_.value() / kSequences)),
            .sequence = static_cast<std::uint32_t>(1 + (began_at_.value() % kSequences))};
  }

  // The end of the bucket's records does not show where the log ended.
  io::Task<CopyResult<PastPartition>> find_partition() {
    PastQuery query = source_.query(partition_);
    add_source_losses(query);
    auto past = co_await find_past_partition(&context_, query);
    if (!past || past->end == PastPartition::End::kExact) co_return past;
    if (past->manifest.end < query.start_min) trim(past->manifest, query.start_min);
    MissingRange rest{past->manifest.end, meta::Loss::kUnknownEnd,
                      "If the partition had these records at that time, they are missing, because "
                      "the bucket does not have them."};
    if (past->end == PastPartition::End::kOpen) {
      if (partition_ < source_.after.partitions_size()) {
        const auto& later = source_.after.partitions(partition_);
        if (later.has_end() && base::Offset(later.end()) >= rest.start)
          rest.end = base::Offset(later.end());
      }
      if (rest.start < rest.end) {
        const auto asked = co_await ask_source(&rest);
        CO_RETURN_IF_ERROR(asked);
      }
    }
    rest.end = std::max(rest.end, query.end_min);
    if (rest.start < rest.end) past->missing.push_back(std::move(rest));
    co_return past;
  }

  void add_source_losses(PastQuery& query) const {
    using enum meta::LossKind;
    const meta::ImagePtr image = node_.image();
    for (const meta::Loss* loss : meta::losses_of(*image, source_.id(), partition_)) {
      if (loss->kind == kDropped || loss->kind == kSkipped ||
          (loss->kind == kGap && loss->is_acknowledged))
        query.given_up.push_back(
            {loss->start, loss->end,
             "The source has lost these records, as loss " + std::to_string(loss->id) + " tells."});
      if (loss->kind == kUnclean && loss->time_ms > restore_.time_ms)
        query.replaced_from = std::min(query.replaced_from, loss->start);
    }
  }

  // Narrows `rest` down if the source still exists. Returns a passing error while an upload is due.
  io::Task<CopyResult<>> ask_source(MissingRange* rest) {
    const meta::ImagePtr image = node_.image();
    const meta::Topic* topic = image->topic(source_.id());
    if (topic == nullptr || image->partition(topic->name, partition_) == nullptr ||
        source_.generations.front().generation != generation_)
      co_return CopyResult<>();
    const base::WallMs now = node_.clock.wall_ms();
    const auto offsets = co_await source_offsets();
    if (!offsets) {
      if (!silent_since_ms_) silent_since_ms_ = now;
      if (now - *silent_since_ms_ > undo_limits::kUploadPatienceMs) co_return CopyResult<>();
      co_return passing_undo_error("The source does not tell its end: " + offsets.error().what +
                                   ".");
    }
    const auto [first_later, start, end] = *offsets;
    if (end < rest->start || node_.image()->topic(source_.id()) == nullptr)
      co_return CopyResult<>();
    rest->end = std::min(rest->end, first_later >= rest->start ? first_later : end);
    if (std::max(start, rest->start) >= rest->end) co_return CopyResult<>();
    rest->why = "These records have not been uploaded. The topic " + topic->name +
                " still has those from offset " +
                std::to_string(std::max(start, rest->start).value()) + " on.";
    const auto config = config::TopicConfig::resolve(topic->configs, layers_in(*image));
    const bool is_due =
        config.remote_storage_enable && !config.remote_copy_disable &&
        config.remote_upload_max_ms >= 0 &&
        now - restore_.time_ms - undo_limits::kUploadPatienceMs < config.remote_upload_max_ms;
    if (!is_due) co_return CopyResult<>();
    co_return passing_undo_error(
        "The restore waits until the source has uploaded its records of that time. Lower its "
        "moldau.remote.upload.max.ms to shorten the wait.");
  }

  // Returns the first offset after the time or -1, the log's start, and its end.
  io::Task<Try<std::array<base::Offset, 3>>> source_offsets() {
    const auto topic = co_await calls_.client().topic(restore_.source_name);
    CO_RETURN_IF_ERROR(topic);
    const std::array<std::int64_t, 3> times = {restore_.time_ms + 1, client::kEarliest,
                                               client::kLatest};
    std::array<base::Offset, 3> offsets{};
    for (std::size_t i = 0; i < times.size(); ++i) {
      const std::vector<client::OffsetQuery> query{{partition_, times[i]}};
      const auto answer = co_await client::list_offsets(calls_.client(), *topic, query, false);
      CO_RETURN_IF_ERROR(answer);
      offsets[i] = base::Offset(answer->front().value_or(-1));
    }
    co_return offsets;
  }

  config::BrokerLayers layers_in(const meta::Image& image) const {
    return {.broker = &image.broker_configs(node_.broker_id),
            .cluster = &image.cluster_configs(),
            .controllers = &image.controller_configs(),
            .given = &node_.config.given,
            .level = image.level()};
  }

  meta::Loss new_loss(const std::string& why) const {
    return {.kind = meta::LossKind::kNotRestored,
            .topic = restore_.name,
            .topic_id = restore_.topic_id,
            .message = meta::reportable_text(
                "The topic was restored as of " + text::format_when(restore_.time_ms) + ". " + why,
                meta::kLossTextBytesMax),
            .time_ms = node_.clock.wall_ms()};
  }

  void note_missing(const MissingRange& range) {
    meta::Loss loss = new_loss(range.why);
    loss.partition = partition_;
    loss.start = range.start;
    loss.end = range.end;
    node_.diag.warn("restore", "records are not restored",
                    {{"records", loss.subject()}, {"why", range.why}});
    if (missing_count_++ < undo_limits::kLossesMax) *outcome_.add_losses() = meta::record_of(loss);
    loss.topic = restore_.source_name;
    if (missing_count_ == 1) first_missing_ = loss.subject() + ". " + range.why;
  }

  std::string amount() const {
    return std::to_string(context_.copied_bytes) + " bytes in " +
           std::to_string(context_.copied_segments) +
           (context_.copied_segments == 1 ? " segment" : " segments");
  }

  std::string progress() const {
    const std::string done = source_.id().is_zero()
                                 ? "The restore looks for the topic in the backups."
                                 : "The restore has copied " + std::to_string(partition_) + " of " +
                                       std::to_string(source_.topic.partitions()) +
                                       " partitions, and " + amount() + ".";
    return context_.problem.empty() ? done : done + " " + context_.problem;
  }

  io::Task<void> report_progress() {
    for (std::string told;;) {
      co_await io::pause_for(calls_.home(), undo_limits::kReportEvery);
      const std::string next = progress();
      if (next != told && co_await report(Stage::kCopying, next, {})) told = next;
    }
  }

  io::Task<CopyResult<>> report(Stage stage, std::string message,
                                proto::ReportTopicRestoreRequest request) {
    request.set_broker_id(node_.broker_id.value());
    request.set_broker_epoch(node_.registrar->epoch().value());
    meta::to_proto(restore_.topic_id, request.mutable_topic_id());
    request.set_stage(std::to_underlying(stage));
    request.set_message(meta::reportable_text(message, message.size()));
    using Reply = std::expected<proto::TopicRestoreReply, CallError>;
    const Reply reply = co_await io::wait_for<Reply>([&](auto done) {
      node_.controller->call(proto::methods::kReportTopicRestore, request,
                             undo_limits::kControllerTimeout, calls_.home(), std::move(done));
    });
    if (reply) co_return CopyResult<>();
    // The metadata has no room for the topic.
    if (reply.error().code == wire::ErrorCode::kPolicyViolation)
      co_return copy_error(reply.error().message);
    co_return passing_undo_error(reply.error().message);
  }

  Node& node_;
  BucketCalls& calls_;
  const meta::TopicRestore restore_;
  const std::int64_t generation_;
  const base::Offset began_at_;  // The metadata named this broker at this offset.
  UndoContext context_;
  PastTopic source_;
  std::int32_t partition_ = 0;
  std::optional<base::WallMs> silent_since_ms_;  // The source first failed to answer at this time.
  std::size_t missing_count_ = 0;
  std::string first_missing_;
  std::size_t guessed_count_ = 0;
  proto::ReportTopicRestoreRequest outcome_;
  io::TaskScope scope_;
};

TopicRestorer::TopicRestorer(Node& node, io::ObjectStore& store, const Ownership& ownership,
                             base::Random random)
    : node_(node), store_(store), ownership_(ownership), random_(random) {}

TopicRestorer::~TopicRestorer() {
  attempt_.reset();
  if (calls_ != nullptr) calls_->client().shut_down();
}

void TopicRestorer::on_change() {
  const meta::ImagePtr image = node_.image();
  const meta::Bucket* bucket = image->bucket();
  if (bucket == nullptr || meta::backup_broker(*image) != node_.broker_id ||
      image->broker(node_.broker_id)->epoch != node_.registrar->epoch())
    return attempt_.reset();
  const auto next = std::ranges::find_if(bucket->topic_restores, &meta::TopicRestore::is_under_way);
  if (next == bucket->topic_restores.end()) return attempt_.reset();
  if (attempt_ != nullptr && attempt_->is_for(*next, bucket->generation)) return;
  if (calls_ == nullptr) calls_ = std::make_unique<BucketCalls>(node_, store_, random_);
  attempt_ = std::make_unique<Attempt>(*this, *next, *image);
}

}  // namespace broker::tier
