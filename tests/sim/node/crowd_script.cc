// Many producers send long requests at once to a node with little memory. Some of them send
// slowly, or stall or disconnect in the middle of a request.
#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "common/wire/msg/produce_request.h"
#include "common/wire/msg/produce_response.h"
#include "tests/sim/node/cluster_facts.h"
#include "tests/sim/node/raw_peer.h"
#include "tests/sim/node/scripted_life.h"
#include "tests/sim/node/workloads.h"

namespace sim {
namespace {

constexpr const char* kBulk = "bulk";
constexpr std::size_t kInFlightBytes = 8 << 20;
constexpr std::size_t kRequestsEach = 2;
// A producer that waits holds one window of the simulated network, which is 256 KiB.
constexpr int kProducers = 14;
// The stalled requests stay below half of the limit, above which the broker may close connections.
constexpr int kStalledMax = 2;
constexpr std::chrono::milliseconds kPieceEvery{70};

class CrowdRun : public ScriptedLife {
 public:
  explicit CrowdRun(World& world)
      : ScriptedLife(world, {}, {{.name = kKept, .partitions = 1, .configs = {}}}),
        creator_(facts_, "creator", {{.name = kBulk, .partitions = 1, .configs = {}}}),
        random_(world.random("crowd")),
        executor_(world, "crowd"),
        net_(facts_.network.join("crowd", executor_)) {
    node_.given["moldau.inflight.max.bytes"].value = std::to_string(kInFlightBytes);
  }

  void run() {
    if (!begin()) return;
    creator_.create_all();
    if (!until("a topic is not created", [&] { return creator_.created(); })) return;
    std::vector<std::shared_ptr<RawPeer>> peers;
    peers.reserve(kProducers);
    for (int i = 0; i < kProducers; ++i) peers.push_back(connect());
    const auto is_connected = [](const auto& peer) { return peer->connection != nullptr; };
    if (!until("a producer cannot connect",
               [&] { return std::ranges::all_of(peers, is_connected); }))
      return;
    for (const auto& peer : peers) send(peer);
    if (!produce(5)) return;
    const auto is_done = [](const auto& peer) {
      return peer->closed || peer->frames().size() == kRequestsEach;
    };
    if (!until("a long request is not answered",
               [&] { return std::ranges::all_of(patient_, is_done); }))
      return;
    for (const auto& peer : patient_) {
      if (peer->closed) return wrong("a producer was disconnected instead of being slowed down");
      if (!std::ranges::all_of(peer->frames(), is_success)) return wrong("a long request failed");
    }
    read_everything(true);
  }

 private:
  static bool is_success(base::BytesView frame) {
    wire::Reader in(frame.subspan(sizeof(std::int32_t)));
    wire::ProduceResponse response;
    return response.decode(in, 8) &&
           response.responses.at(0).partition_responses.at(0).error_code == wire::ErrorCode::kNone;
  }

  std::shared_ptr<RawPeer> connect() {
    auto peer = std::make_shared<RawPeer>();
    net_->connect({kNodeHost, kNodePort}, [peer](auto connection) {
      if (connection) peer->connection = *connection;
      return peer;
    });
    return peer;
  }

  base::Bytes long_request() {
    const auto padding = static_cast<std::size_t>(random_.between(700'000, 1'000'000));
    const base::Bytes batch = make_value_batch({Value{}}, 1'700'000'000'000, padding);
    wire::ProduceRequest request{.acks = 1, .timeout_ms = 30'000};
    request.topic_data.push_back(
        {.name = kBulk, .partition_data = {{.records = wire::Records::of(batch)}}});
    return framed(request, 8, 1);
  }

  void send_slowly(const std::shared_ptr<RawPeer>& peer) {
    const std::ptrdiff_t piece_bytes = random_.between(20'000, 100'000);
    std::chrono::milliseconds delay{0};
    for (std::size_t i = 0; i < kRequestsEach; ++i) {
      const base::Bytes request = long_request();
      for (auto from = request.begin(); from != request.end();) {
        const auto to = from + std::min(piece_bytes, request.end() - from);
        world_.after(delay += kPieceEvery, [peer, piece = base::Bytes(from, to)] {
          if (!peer->closed) peer->send(piece);
        });
        from = to;
      }
    }
    patient_.push_back(peer);
  }

  void send(const std::shared_ptr<RawPeer>& peer) {
    if (random_.chance(1, 6)) return send_slowly(peer);
    if (random_.chance(5, 6)) {
      for (std::size_t i = 0; i < kRequestsEach; ++i) peer->send(long_request());
      return patient_.push_back(peer);
    }
    base::Bytes request = long_request();
    request.resize(random_.below(request.size()));
    peer->send(std::move(request));
    if (random_.chance(1, 2) && ++stalled_count_ <= kStalledMax) return;
    world_.after(std::chrono::milliseconds(random_.between(0, 200)),
                 [peer] { peer->connection->close(); });
  }

  Administrator creator_;
  base::Random random_;
  SimExecutor executor_;
  std::unique_ptr<io::Net> net_;
  std::vector<std::shared_ptr<RawPeer>> patient_;
  int stalled_count_ = 0;
};

}  // namespace

void run_node_crowd(World& world) { std::make_unique<CrowdRun>(world)->run(); }

}  // namespace sim
