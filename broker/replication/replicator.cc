#include "broker/replication/replicator.h"

#include <algorithm>

#include "broker/hosting/partition_table.h"
#include "broker/node/reactor_roles.h"
#include "broker/partition/partition.h"
#include "common/config/tier_config.h"
#include "common/meta/peer_listener.h"
#include "common/meta/tier/transport.h"

namespace broker {

Replicator::Replicator(Node& node, base::Random random, Options options)
    : node_(node), random_(random), options_(std::move(options)) {}

Replicator::~Replicator() = default;

Replicator::Loop& Replicator::loop(const LoopId& id, std::size_t fetcher_count) {
  Loop& out = loops_[id];
  if (out.loop != nullptr) return out;
  Reactor& reactor = node_.reactor_for(static_cast<std::uint32_t>(loops_.size()));
  FetchLoop::Options options = options_.fetch;
  options.leader = id.first;
  if (id.second == kBucketFetcher) options.downloads = downloads_;
  // Together they take as much memory as one fetcher, and exceed a throttle by as little.
  if (options_.fetchers == 0 && id.second != kBucketFetcher)
    options.response_bytes_max =
        std::max(options.response_bytes_max / static_cast<int>(fetcher_count), 1);
  out.executor = &reactor.executor;
  out.loop = std::make_shared<FetchLoop>(
      reactor.executor, reactor.net, node_.diag,
      random_.split("loop " + std::to_string(id.first.value()) + "/" + std::to_string(id.second)),
      std::move(options));
  return out;
}

void Replicator::on_change(const meta::Image& after, const meta::Delta& delta) {
  if (stopped_) return;
  std::map<LoopId, Orders> orders;
  const std::size_t fetcher_count =
      options_.fetchers > 0
          ? options_.fetchers
          : default_fetchers_per_leader(node_.reactors.size(), after.brokers().size());
  for (const auto& [id, topic] : delta.topics) look_at(topic, id, fetcher_count, orders);
  for (auto& [id, ordered] : orders) {
    Loop& each = loop(id, fetcher_count);
    tell_leader(id, each, after);
    each.executor->post([fetches = each.loop, what = std::move(ordered)]() mutable {
      if (!what.remove.empty()) fetches->remove(what.remove);
      if (!what.assign.empty()) fetches->assign(std::move(what.assign));
    });
  }
  if (delta.brokers.empty() && !delta.from_snapshot) return;
  for (auto& [id, each] : loops_) tell_leader(id, each, after);
}

void Replicator::look_at(const meta::TopicDelta& topic, base::Uuid id, std::size_t fetcher_count,
                         std::map<LoopId, Orders>& orders) {
  if (is_switching(topic, id, orders)) return;
  if (topic.after == nullptr) {
    leave_topic(id, orders);
    bucket_topics_.erase(id);
    return choice_.forget(id, 0, INT32_MAX);
  }
  const auto table = node_.partitions->snapshot();
  for (const std::int32_t index : topic.partitions) {
    const FollowKey key{id, index};
    const meta::Partition& now = topic.after->partitions[static_cast<std::size_t>(index)];
    const auto partition = table->find(id, index);
    const bool ours = std::ranges::find(now.replicas, node_.broker_id) != now.replicas.end();
    if (!ours) choice_.forget(id, index, index + 1);
    if (!ours || partition == nullptr || now.leader == meta::kNoBroker ||
        now.leader == node_.broker_id) {
      leave(key, orders);
      continue;
    }
    const LoopId to{now.leader, bucket_topics_.contains(id)
                                    ? kBucketFetcher
                                    : choice_.of(id, index, now.leader, fetcher_count)};
    const auto from = where_.find(key);
    if (from != where_.end() && from->second != to) leave(key, orders);
    const bool is_new = !where_.contains(key);
    // A change of the ISR alone is none for the follower.
    if (!is_new && topic.before != nullptr &&
        static_cast<std::size_t>(index) < topic.before->partitions.size() &&
        topic.before->partitions[static_cast<std::size_t>(index)].leader_epoch ==
            now.leader_epoch) {
      continue;
    }
    where_[key] = to;
    const auto has_consumers = [partition, before = partition->traffic.fetched_bytes.load()] {
      return partition->traffic.fetched_bytes != before;
    };
    orders[to].assign.push_back({key, options_.follower_of(partition), {}, has_consumers});
  }
}

bool Replicator::uses_bucket(const meta::Topic& topic) const {
  if (!meta::replicates_through_bucket(topic, node_.config.tier->replication_transport))
    return false;
  if (downloads_ == nullptr) {
    node_.diag.warn("replication",
                    "a topic has moldau.replication.transport=bucket, but replicates directly, "
                    "because this broker has no moldau.s3.bucket",
                    {{"topic", topic.name}});
  }
  return downloads_ != nullptr;
}

bool Replicator::is_switching(const meta::TopicDelta& topic, base::Uuid id,
                              std::map<LoopId, Orders>& orders) {
  if (const auto known = switching_.find(id); known != switching_.end()) {
    known->second = topic.after;
    return true;
  }
  if (topic.after == nullptr || (topic.before != nullptr && !topic.configs_changed)) return false;
  const bool wants_bucket = uses_bucket(*topic.after);
  if (wants_bucket == bucket_topics_.contains(id)) return false;
  if (bucket_topics_.erase(id) == 0) bucket_topics_.insert(id);
  leave_topic(id, orders);
  switching_.emplace(id, topic.after);
  scope_.spawn(end_switch(id));
  return true;
}

// Two loops must never append to one replica, so the topic gets its new loops only when every
// reactor has carried out the orders to remove it.
io::Task<void> Replicator::end_switch(base::Uuid id) {
  io::Executor& home = node_.reactors[0]->executor;
  co_await io::pause_for(home, {});
  for (const auto& reactor : node_.reactors) {
    co_await io::wait_for<void>([&](io::Executor::Work done) {
      reactor->executor.post(
          [&home, done = std::move(done)]() mutable { home.post(std::move(done)); });
    });
  }
  meta::Delta delta;
  meta::TopicDelta& topic = delta.topics[id];
  topic.after = std::move(switching_.extract(id).mapped());
  for (std::size_t i = 0; topic.after != nullptr && i < topic.after->partitions.size(); ++i)
    topic.partitions.insert(static_cast<std::int32_t>(i));
  on_change(*node_.image(), delta);
}

void Replicator::leave_topic(base::Uuid id, std::map<LoopId, Orders>& orders) {
  for (auto at = where_.lower_bound({id, 0}); at != where_.end() && at->first.topic_id == id;) {
    const FollowKey key = at->first;
    ++at;
    leave(key, orders);
  }
}

void Replicator::leave(const FollowKey& key, std::map<LoopId, Orders>& orders) {
  const auto at = where_.find(key);
  if (at == where_.end()) return;
  orders[at->second].remove.push_back(key);
  where_.erase(at);
}

void Replicator::tell_leader(const LoopId& id, Loop& loop, const meta::Image& image) {
  const meta::Broker* broker = image.broker(id.first);
  std::optional<io::Address> address;
  bool is_new_process = false;
  if (broker != nullptr) {
    if (const auto* listener = broker->listener(meta::peer_listener(node_.config, image))) {
      address = io::Address{listener->host, listener->port};
    }
    is_new_process = loop.leader_epoch != broker->epoch;
    loop.leader_epoch = broker->epoch;
  }
  if (!is_new_process && address == loop.address) return;
  loop.address = address;
  loop.executor->post(
      [to = loop.loop, address, is_new_process] { to->set_leader(address, is_new_process); });
}

void Replicator::abandon() {
  scope_.cancel();
  for (auto& [id, each] : loops_) each.loop->stop();
}

void Replicator::stop(std::move_only_function<void()> done) {
  stopped_ = true;
  scope_.cancel();
  if (loops_.empty()) return done();
  io::Executor& home = node_.reactors[0]->executor;
  auto left = std::make_shared<std::size_t>(loops_.size());
  auto shared_done = std::make_shared<std::move_only_function<void()>>(std::move(done));
  for (auto& [id, each] : loops_) {
    each.executor->post([&home, loop = each.loop, left, shared_done] {
      loop->stop();
      home.post([left, shared_done] {
        if (--*left == 0) (*shared_done)();
      });
    });
  }
}

}  // namespace broker
