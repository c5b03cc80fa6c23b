#include "broker/coordination/marker_batches.h"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "common/base/mutant.h"

namespace broker {
namespace {

// A request stays far below a peer's limit on its entries.
constexpr std::size_t kBatchPartitionsMax = 5'000;

}  // namespace

MarkerBatches::MarkerBatches(Node& node)
    : by_reactor_(node.reactors.size()),
      peers_(node, base::Random(static_cast<std::uint64_t>(node.broker_id.value())),
             {.purpose = "bucket-markers",
              .request_timeout = std::chrono::seconds(30),
              .backoff_most = std::chrono::seconds(1)}) {}

void MarkerBatches::call(Reactor& reactor, base::BrokerId peer,
                         wire::WriteTxnMarkersRequest request, Done done) {
  Queue& queue = by_reactor_.at(reactor.index)[peer];
  queue.waiting.push_back({std::move(request), std::move(done)});
  if (!queue.is_sending) send_next(reactor, peer);
}

void MarkerBatches::send_next(Reactor& reactor, base::BrokerId peer) {
  Queue& queue = by_reactor_.at(reactor.index)[peer];
  queue.is_sending = !queue.waiting.empty();
  if (!queue.is_sending) return;
  wire::WriteTxnMarkersRequest request;
  std::map<std::int64_t, Done> by_producer;  // A response tells its markers apart by this ID.
  for (std::size_t count = 0; !queue.waiting.empty() && count < kBatchPartitionsMax;) {
    auto& marker = queue.waiting.front().request.markers.front();
    if (by_producer.contains(marker.producer_id)) break;
    by_producer.emplace(marker.producer_id, std::move(queue.waiting.front().done));
    for (const auto& topic : marker.topics) count += topic.partition_indexes.size();
    request.markers.push_back(std::move(marker));
    queue.waiting.pop_front();
    if (MUTANT("transport-sends-markers-one-by-one")) break;
  }
  peers_.call<wire::WriteTxnMarkersResponse>(
      reactor, peer, std::move(request),
      [this, &reactor, peer, by_producer = std::move(by_producer)](
          wire::WriteTxnMarkersResponse* response, const io::IoError& error) mutable {
        wire::WriteTxnMarkersResponse none;
        for (auto& marker : (response != nullptr ? *response : none).markers) {
          const auto caller = by_producer.extract(marker.producer_id);
          wire::WriteTxnMarkersResponse own{.markers = {std::move(marker)}};
          if (caller) caller.mapped()(&own, error);
        }
        for (auto& [producer_id, done] : by_producer) done(nullptr, error);
        send_next(reactor, peer);
      });
}

}  // namespace broker
