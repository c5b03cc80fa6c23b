// Lists the topics of a cluster whose brokers may have old metadata, as cluster_reads.h declares.
#include <algorithm>
#include <chrono>
#include <iterator>
#include <tuple>
#include <utility>

#include "broker/link/core/limits.h"
#include "broker/link/sync/cluster_reads.h"
#include "common/admin/requests.h"
#include "common/base/mutant.h"
#include "common/wire/msg/metadata_request.h"

namespace broker {
namespace {

// Each answer describes the whole cluster, so these bound the memory and the traffic.
constexpr std::size_t kViewsAtOnceMax = 4;
constexpr std::chrono::microseconds kTimePerViewedPartition{5};
constexpr std::size_t kViewedBrokersMax = 2000;
constexpr std::size_t kLaterTopicsMax = 10'000;

void keep_newer_leaders(const ListedTopic& seen, ListedTopic& known) {
  if (seen.error != wire::ErrorCode::kNone) return;
  // Nothing tells which of two topics with one name is the newer one.
  if (seen.id != known.id && !seen.id.is_zero() && !known.id.is_zero())
    known.error = wire::ErrorCode::kLeaderNotAvailable;
  known.partitions.resize(std::max(known.partitions.size(), seen.partitions.size()));
  for (std::size_t i = 0; i < seen.partitions.size(); ++i) {
    if (seen.partitions[i].leader_epoch > known.partitions[i].leader_epoch)
      known.partitions[i] = seen.partitions[i];
  }
}

// Returns the number of partitions in the view.
std::int64_t add_view(TopicListing view, TopicListing& all) {
  for (const std::int32_t broker : view.brokers) {
    if (all.brokers.size() <= kViewedBrokersMax && std::ranges::count(all.brokers, broker) == 0)
      all.brokers.push_back(broker);
  }
  std::int64_t count = 0;
  std::vector<ListedTopic> further;
  for (ListedTopic& topic : view.topics) {
    count += std::ssize(topic.partitions);
    const auto known = std::ranges::lower_bound(all.topics, topic.name, {}, &ListedTopic::name);
    if (known != all.topics.end() && known->name == topic.name) {
      keep_newer_leaders(topic, *known);
    } else {
      further.push_back(std::move(topic));
    }
  }
  std::ranges::move(further, std::back_inserter(all.topics));
  std::ranges::sort(all.topics, {}, &ListedTopic::name);
  return count;
}

}  // namespace

io::Task<std::set<std::string>> read_unlisted_topics(client::Client& client,
                                                     const TopicListing* listing) {
  constexpr std::size_t kAttemptsMax = 3;
  std::set<std::string> unlisted;
  const std::size_t count = listing->brokers.size();
  if (count < 2) co_return unlisted;
  const wire::MetadataRequest request{.topics = std::nullopt, .allow_auto_topic_creation = false};
  const std::size_t first = client.random().below(count);
  for (std::size_t i = 0, answers = 0; i < std::min(count, kAttemptsMax) && answers < 2; ++i) {
    const auto target = client::Target::broker_id(listing->brokers[(first + i) % count]);
    const auto response = admin::decode<wire::MetadataResponse>(co_await admin::send(
        client, admin::message(target, request), client.now() + kSourceSilentAfter));
    if (!response || response->cluster_id != listing->cluster_id) continue;
    ++answers;
    for (const admin::TopicMetadata& topic : response->topics) {
      if (topic.name && listing->find(*topic.name) == nullptr) unlisted.insert(*topic.name);
    }
  }
  co_return unlisted;
}

io::Task<client::Try<TopicListing>> read_newest_topics(client::Client& client) {
  auto all = co_await read_topics(client);
  if (!all || MUTANT("link-believes-one-broker")) co_return all;
  const std::size_t topics_max = all->topics.size() + kLaterTopicsMax;
  const wire::MetadataRequest request{.topics = std::nullopt, .allow_auto_topic_creation = false};
  for (std::size_t next = 0; next < all->brokers.size();) {
    base::Instant due = client.now();
    std::vector<admin::Message> messages;
    for (; next < all->brokers.size() && messages.size() < kViewsAtOnceMax; ++next)
      messages.push_back(admin::message(client::Target::broker_id(all->brokers[next]), request));
    const auto arrivals =
        co_await admin::send_all(client, std::move(messages), due + admin::kBrokerTimeout);
    for (const admin::Arrival& arrival : arrivals) {
      auto response = admin::decode<wire::MetadataResponse>(arrival);
      if (!response) co_return std::unexpected(std::move(response.error()));
      TopicListing view = listing_of(std::move(*response));
      const bool is_same_cluster = view.cluster_id == all->cluster_id;
      due += add_view(std::move(view), *all) * kTimePerViewedPartition;
      if (!is_same_cluster || all->topics.size() > topics_max ||
          all->brokers.size() > kViewedBrokersMax) {
        co_return std::unexpected(client::Error{.what = "the brokers describe different clusters"});
      }
    }
    if (client.now() < due) std::ignore = co_await client.pause(due - client.now());
  }
  co_return all;
}

}  // namespace broker
