#include "broker/share/share_reactor.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "broker/share/core/limits.h"
#include "common/base/level.h"
#include "common/config/memory_defaults.h"
#include "common/config/number.h"

namespace broker::share {
namespace {

// So often, idle share partitions learn of new configs and leaders, and the gauges are updated.
constexpr std::chrono::seconds kSweepEvery{1};

void add_to_gauges(std::map<std::string, QueueGauges>& by_topic, SharePartition& share,
                   base::WallMs now_ms) {
  const Window* window = share.state().window();
  if (window == nullptr) return;
  QueueGauges& gauges = by_topic[share.partition()->topic()];
  const auto age_ms = share.age().age_ms(now_ms);
  gauges.oldest_age_ms = std::max(gauges.oldest_age_ms, age_ms.value_or(0));
  if (!age_ms && share.age().has_backlog()) ++gauges.unknown_ages;
  const Totals& totals = window->ranges().totals();
  ++gauges.partitions;
  gauges.acquired += totals.acquired;
  gauges.delayed += totals.delayed;
  gauges.archiving += totals.archiving;
  if (window->is_full()) ++gauges.full_windows;
  if (share.is_blocked_by_dead_letters()) gauges.blocked += totals.archiving;
}

}  // namespace

ShareReactor::ShareReactor(Node& node, Reactor& reactor, QueueSums& queue_sums)
    : node_(node),
      executor_(reactor.executor),
      index_(reactor.index),
      queue_sums_(queue_sums),
      cache_(config::scaled_to_memory(node.config.given, limits::kBatchCacheBytesMax) /
             node.reactors.size()),
      sweep_timer_([this] { sweep(); }) {}

void ShareReactor::start(std::shared_ptr<Operation> operation) {
  const Request& request = operation->request();
  Group& group = groups_[request.group];
  configure(request.group, group, node_.image());
  if (!sweep_timer_.is_set() && !is_stopped_) {
    executor_.timers().set(sweep_timer_, executor_.now() + kSweepEvery);
  }
  // A counter would give each of several clients that take turns the same partition every time.
  rotation_ = (rotation_ * 6364136223846793005ULL) + 1442695040888963407ULL;
  Operation::Setting setting{
      .lock_duration = request.lock_duration
                           ? std::min(*request.lock_duration, group.lock_duration_max)
                           : std::chrono::milliseconds(group.config->record_lock_duration_ms),
      .rotation = rotation_ >> 40};
  setting.partitions.reserve(request.items.size());
  for (const Item& item : request.items) {
    setting.partitions.push_back(item.partition ? find_or_open(request.group, group, item)
                                                : nullptr);
  }
  const auto place = group.operations.insert(group.operations.end(), operation);
  operation->start(std::move(setting), [&group, place] { group.operations.erase(place); });
  if (request.closes_session) release(request.group, *request.holder);
}

void ShareReactor::configure(const std::string& name, Group& group, const meta::ImagePtr& image) {
  if (group.configured_by.lock() == image) return;
  group.configured_by = image;
  const config::BrokerLayers layers{.broker = &image->broker_configs(node_.broker_id),
                                    .cluster = &image->cluster_configs(),
                                    .given = &node_.config.given};
  auto resolved = config::ShareGroupConfig::resolve(image->group_configs(name), layers);
  resolved.stores_locks = image->level() >= base::kLossLevel;
  const auto lock_ms_max = layers.set_value("group.share.max.record.lock.duration.ms");
  group.lock_duration_max =
      lock_ms_max ? std::chrono::milliseconds(config::number<std::int32_t>(*lock_ms_max))
                  : limits::kLockMax;
  if (group.config != nullptr && *group.config == resolved) return;
  group.config = std::make_shared<const config::ShareGroupConfig>(std::move(resolved));
  for (const auto& [id, share] : group.partitions) {
    share->state().configure(group.config);
    share->schedule();
  }
}

std::shared_ptr<SharePartition> ShareReactor::find_or_open(const std::string& name, Group& group,
                                                           const Item& item) {
  std::shared_ptr<SharePartition>& share = group.partitions[item.id];
  if (share != nullptr) {
    if (share->partition() != item.partition) share->close();
    share->refresh();
    if (!share->state().is_closed()) return share;
  }
  std::shared_ptr<Dropped>& dropped = group.dropped[item.partition->topic()];
  if (dropped == nullptr) dropped = std::make_shared<Dropped>();
  share = std::make_shared<SharePartition>(node_, executor_, stats_, cache_, dropped, name,
                                           item.partition, group.config);
  if (is_stopped_) share->close();
  share->refresh();
  return share;
}

void ShareReactor::release(const std::string& name, const Holder& holder) {
  const auto found = groups_.find(name);
  if (found == groups_.end()) return;
  Group& group = found->second;
  for (const auto& [id, share] : group.partitions) {
    Window* window = share->state().window();
    if (window == nullptr || window->ranges().totals().acquired == 0) continue;
    window->release_all(holder);
    share->schedule();
  }
  for (auto next = group.operations.begin(); next != group.operations.end();) {
    Operation& operation = **next++;
    if (operation.request().holder.get() == &holder) operation.advance();
  }
}

void ShareReactor::sweep() {
  const meta::ImagePtr image = node_.image();
  const base::WallMs now_ms = node_.clock.wall_ms();
  cache_.sweep();
  std::vector<QueueGauges> gauges;
  for (auto& [name, group] : groups_) {
    configure(name, group, image);
    std::map<std::string, QueueGauges> by_topic;
    std::erase_if(group.partitions, [&](const auto& entry) {
      if (!image->has_share_groups()) entry.second->close();
      if (!entry.second->sweep(entry.second.use_count() > 1)) return true;
      add_to_gauges(by_topic, *entry.second, now_ms);
      return false;
    });
    take_dropped(name, group, by_topic);
    for (auto& [topic, each] : by_topic) {
      each.group = name;
      each.topic = topic;
      gauges.push_back(std::move(each));
    }
  }
  std::erase_if(groups_, [](const auto& entry) {
    return entry.second.dropped.empty() && entry.second.operations.empty();
  });
  if (!groups_.empty() || !cache_.is_empty())
    executor_.timers().set(sweep_timer_, executor_.now() + kSweepEvery);
  queue_sums_.publish(index_, std::move(gauges), executor_.now());
}

void ShareReactor::take_dropped(const std::string& name, Group& group,
                                std::map<std::string, QueueGauges>& by_topic) {
  for (const auto& [topic, counts] : group.dropped) {
    const Dropped dropped = std::exchange(*counts, {});
    if (dropped == Dropped()) continue;
    by_topic[topic].add(
        {.exhausted = dropped.exhausted, .rejected = dropped.rejected, .removed = dropped.removed});
    if (dropped.removed == 0) continue;
    node_.diag.warn(
        "share",
        "retention or DeleteRecords has removed records that a share group had not finished",
        {{"group", name}, {"topic", topic}, {"offsets", std::to_string(dropped.removed)}});
  }
  std::erase_if(group.dropped, [](const auto& entry) { return entry.second.use_count() == 1; });
}

void ShareReactor::stop() {
  is_stopped_ = true;
  sweep_timer_.cancel();
  for (const auto& [name, group] : groups_) {
    for (const auto& [id, share] : group.partitions) share->close();
  }
}

}  // namespace broker::share
