#include "gateway/records/topic_cache.h"

#include <tuple>

#include "gateway/records/limits.h"

namespace gateway {
namespace {

constexpr std::size_t kLongestTopicName = 249;

}  // namespace

io::Task<client::Try<SharedTopic>> TopicCache::find(std::string name, bool creates,
                                                    base::Instant until) {
  client::Client& kafka = caller_.client();
  if (name.empty() || name.size() > kLongestTopicName) {
    co_return std::unexpected(client::refusal("the topic", wire::ErrorCode::kInvalidTopicException,
                                              "a name has 1 to 249 characters"));
  }
  const base::Instant started = kafka.now();
  if (const auto found = known_.find(name); found != known_.end()) {
    const Known known = found->second;
    if (started - known.asked_at < kTopicAgeMax / 2) co_return known.topic;
    const std::shared_ptr<Load> load = begin_load({name, creates});
    if (started - known.asked_at < kTopicAgeMax) co_return known.topic;
    const auto fresh = co_await result_of(load, load->started + kTopicRefreshWaitMax);
    if (!fresh || (!*fresh && fresh->error().retriable)) co_return known.topic;
    if (*fresh) co_return *fresh;
  }
  for (client::Retry retry(kafka, started, until);;) {
    auto found = *co_await result_of(begin_load({name, creates}), std::nullopt);
    if (found) co_return found;
    if (creates && kafka.now() < started + kTopicCreationWait &&
        found.error().code == wire::ErrorCode::kUnknownTopicOrPartition) {
      if (co_await kafka.pause(client::kRetryPauseMin)) continue;
    }
    const client::Try<void> again = co_await retry.after(std::move(found.error()));
    if (!again) co_return std::unexpected(again.error());
  }
}

io::Task<client::Try<SharedTopic>> TopicCache::reload(std::string name, bool creates) {
  const LoadKey key(std::move(name), creates);
  if (const auto earlier = loads_.find(key); earlier != loads_.end())
    std::ignore = co_await result_of(earlier->second, std::nullopt);
  co_return *co_await result_of(begin_load(key), std::nullopt);
}

std::shared_ptr<TopicCache::Load> TopicCache::begin_load(const LoadKey& key) {
  if (const auto running = loads_.find(key); running != loads_.end()) return running->second;
  auto load = std::make_shared<Load>(Load{.started = caller_.client().now()});
  loads_[key] = load;
  io::spawn(run_load(caller_.shared_from_this(), key, load));
  return load;
}

io::Task<void> TopicCache::run_load(std::shared_ptr<Caller> caller, LoadKey key,
                                    std::shared_ptr<Load> load) {
  const auto& [name, creates] = key;
  auto found =
      co_await caller->client().try_topic(name, creates, load->started + kBrokerSilenceMax);
  loads_.erase(key);
  if (found) {
    if (known_.size() >= kTopicsKeptMax && !known_.contains(name)) {
      std::erase_if(known_, [&](const auto& each) {
        return load->started - each.second.asked_at >= kTopicAgeMax;
      });
    }
    const auto topic = std::make_shared<const client::TopicInfo>(std::move(*found));
    known_[name] = {.topic = topic, .asked_at = load->started};
    load->result = topic;
  } else {
    if (!found.error().retriable) known_.erase(name);
    load->result = std::unexpected(std::move(found.error()));
  }
  for (const auto& waiter : std::exchange(load->waiters, {})) waiter->notify();
}

io::Task<std::optional<client::Try<SharedTopic>>> TopicCache::result_of(
    std::shared_ptr<Load> load, std::optional<base::Instant> until) {
  if (load->result || (until && *until <= caller_.client().now())) co_return load->result;
  const auto signal = load->waiters.emplace_back(std::make_shared<client::Signal>());
  if (!co_await caller_.client().wait(signal, until))
    co_return client::Try<SharedTopic>(std::unexpected(client::cancelled()));
  co_return load->result;
}

}  // namespace gateway
