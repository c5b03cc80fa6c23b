// Which broker a Fetcher asks for each partition, and with what request.
#include <algorithm>
#include <set>
#include <utility>

#include "common/client/fetcher.h"
#include "common/client/limits.h"

namespace client {

io::Task<Try<void>> Fetcher::send_all(base::Instant until) {
  std::set<std::int32_t> brokers;
  for (auto& [name, topic] : topics_) {
    for (Partition& partition : topic.partitions) {
      if (partition.is_done) continue;
      const std::int32_t leader = topic.info.leader_of(partition.index);
      partition.source =
          client_.read_replicas().source_of(name, partition.index, leader, client_.now());
      if (leader >= 0) {
        if (!pending_.contains(partition.source)) brokers.insert(partition.source);
        continue;
      }
      auto tolerated = tolerate(
          refusal(partition_name(name, partition.index), wire::ErrorCode::kLeaderNotAvailable));
      if (!tolerated) co_return tolerated;
    }
  }
  for (const std::int32_t broker : brokers) {
    const auto connection =
        co_await client_.connect(Target::broker_id(broker), client_.deadline(), Lane::kFetch);
    if (connection) {
      send(broker, *connection, until);
    } else if (auto tolerated = tolerate_at(broker, connection.error()); !tolerated) {
      co_return tolerated;
    }
  }
  ++turn_;
  co_return Try<void>();
}

void Fetcher::send(std::int32_t broker, const std::shared_ptr<Connection>& connection,
                   base::Instant until) {
  const FetchCall call = call_for(broker, until);
  Pending pending{.assignment = assignment_, .has_rack = !call.request.rack_id.empty()};
  for (const auto& [name, topic] : topics_) {
    for (const Partition& each : topic.partitions) {
      if (!each.is_done && each.source == broker && topic.info.leader_of(each.index) != broker)
        pending.followed[{name, each.index}] = each.range.next;
    }
  }
  auto timeout = options_.response_timeout;
  if (!pending.followed.empty() && (!timeout || *timeout > kFollowerSilenceMax))
    timeout = kFollowerSilenceMax;
  Exchange::Options how{.signal = signal_};
  if (timeout) how.deadline = client_.now() + options_.long_poll + *timeout;
  pending.exchange = Exchange::start(connection, call.request, call.versions, how);
  pending_[broker] = std::move(pending);
}

FetchCall Fetcher::call_for(std::int32_t broker, base::Instant until) const {
  using std::chrono::milliseconds;
  const auto left = std::chrono::ceil<milliseconds>(until - client_.now());
  FetchCall call;
  wire::FetchRequest& request = call.request;
  request.max_wait_ms =
      static_cast<std::int32_t>(std::clamp(left, milliseconds(0), options_.long_poll).count());
  request.min_bytes = 1;
  request.max_bytes = options_.bytes_max;
  request.isolation_level = options_.read_committed ? 1 : 0;
  const std::string rack = client_.rack();
  if (client_.read_replicas().sends_rack_to(broker, client_.now())) request.rack_id = rack;
  for (const auto& [name, topic] : topics_) {
    for (const Partition& partition : topic.partitions) {
      if (partition.is_done || partition.source != broker) continue;
      // Without the epoch, a former leader would go on serving, and never name a follower.
      const auto& known = topic.info.partitions[static_cast<std::size_t>(partition.index)];
      call.add(name, topic.info.id,
               {.partition = partition.index,
                .current_leader_epoch = rack.empty() ? -1 : known.leader_epoch,
                .fetch_offset = partition.range.next,
                .last_fetched_epoch = partition.range.leader_epoch,
                .partition_max_bytes = kFetchPartitionBytesMax});
    }
  }
  // The broker fills the response from the front, so topics and partitions take turns there.
  const auto rotate = [](auto& items, std::size_t turn) {
    if (items.empty()) return;
    std::ranges::rotate(items, items.begin() + static_cast<std::ptrdiff_t>(turn % items.size()));
  };
  rotate(request.topics, turn_);
  for (auto& topic : request.topics) rotate(topic.partitions, turn_ / request.topics.size());
  return call;
}

bool Fetcher::accept(std::int32_t broker, const Pending& pending, const Topic& topic,
                     const Partition& partition, const FetchAnswer& data,
                     const wire::FetchResponse& response) {
  if (!pending.has_rack && pending.followed.empty()) return true;
  const auto followed = pending.followed.find({topic.info.name, partition.index});
  const bool is_followed = followed != pending.followed.end();
  const std::int32_t leader = is_followed ? topic.info.leader_of(partition.index) : broker;
  // The leader may have moved the position while the follower was asked, or have been replaced.
  if (is_followed && (followed->second != partition.range.next || leader == broker)) return false;
  return client_.read_replicas().accept({.topic = topic.info.name,
                                         .partition = partition.index,
                                         .leader = leader,
                                         .broker = broker,
                                         .offset = partition.range.next,
                                         .has_rack = pending.has_rack,
                                         .expects_records = partition.range.end.has_value()},
                                        data, response, client_.now());
}

// If the broker also leads some of the partitions, their next request meets the error again.
Try<void> Fetcher::tolerate_at(std::int32_t broker, Error error) {
  if (client_.read_replicas().leave(broker, client_.now())) error.retriable = true;
  return tolerate(std::move(error));
}

}  // namespace client
