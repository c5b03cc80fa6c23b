#include "broker/link/promotion_lookup.h"

#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <utility>

namespace broker {
namespace {

constexpr std::int32_t kHighWatermarkWaitMs = 200;
constexpr std::chrono::seconds kPromotionWarningInterval{10};

}  // namespace

struct PromotionLookup::Round {
  std::set<client::TopicPartition> partitions;
  Done done;
  std::map<base::BrokerId, PromotionQuery> by_leader;
  std::size_t missing = 1;
  PromotionOffsets offsets;
};

PromotionLookup::PromotionLookup(Node& node, base::Random random, io::Net* in_process)
    : node_(node), peers_(node, random, "promotion-lookup", in_process) {}

void PromotionLookup::run(Reactor& reactor, const meta::Image& image,
                          std::set<client::TopicPartition> partitions, Done done) {
  const auto round = std::make_shared<Round>(Round{std::move(partitions), std::move(done)});
  for (const auto& [name, index] : round->partitions) {
    const base::BrokerId leader = image.partition(name, index)->leader;
    if (leader != meta::kNoBroker) round->by_leader[leader].add(*image.topic(name), index);
  }
  for (auto& [leader, query] : round->by_leader) {
    ++round->missing;
    query.high_watermarks.replica_id = query.epoch_ends.replica_id = node_.broker_id.value();
    query.log_starts.replica_id = node_.broker_id.value();
    query.high_watermarks.timeout_ms = kHighWatermarkWaitMs;
    // A peer answers these in their order.
    peers_.call<wire::ListOffsetsResponse>(
        reactor, leader, query.high_watermarks,
        [round, &query](const wire::ListOffsetsResponse* response, const io::IoError&) {
          if (response != nullptr) query.on_high_watermarks(*response);
        });
    peers_.call<wire::ListOffsetsResponse>(
        reactor, leader, query.log_starts,
        [round, &query](const wire::ListOffsetsResponse* response, const io::IoError&) {
          if (response != nullptr) query.on_log_starts(*response);
        });
    peers_.call<wire::OffsetForLeaderEpochResponse>(
        reactor, leader, query.epoch_ends,
        [this, round, &query, &reactor](const auto* response, const io::IoError&) {
          if (response != nullptr) round->offsets.merge(query.offsets(*response));
          one_done(*round, reactor.executor.now());
        });
  }
  one_done(*round, reactor.executor.now());
}

void PromotionLookup::one_done(Round& round, base::Instant now) {
  if (--round.missing > 0) return;
  for (const auto& [topic, index] : round.partitions) {
    if (round.offsets.contains({topic, index}) || now < next_warning_.load()) continue;
    next_warning_ = now + kPromotionWarningInterval;
    node_.diag.warn("link",
                    "consumers wait for their offset until this partition has a leader and "
                    "min.insync.replicas replicas",
                    {{"partition", topic + "-" + std::to_string(index)}});
  }
  round.done(round.offsets);
}

}  // namespace broker
