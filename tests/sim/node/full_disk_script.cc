// The disk of one node is repeatedly filled to the last byte, and freed by retention, DeleteRecords
// or the deletion of a topic. The metadata log shares the disk, as in `moldau dev`. The node may be
// killed or restarted while the disk is full.
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/wire/msg/delete_records_request.h"
#include "common/wire/msg/delete_records_response.h"
#include "common/wire/msg/delete_topics_request.h"
#include "common/wire/msg/delete_topics_response.h"
#include "common/wire/msg/incremental_alter_configs_request.h"
#include "common/wire/msg/incremental_alter_configs_response.h"
#include "common/wire/msg/produce_request.h"
#include "common/wire/msg/produce_response.h"
#include "tests/sim/node/scripted_life.h"
#include "tests/sim/node/workloads.h"

namespace sim {
namespace {

using wire::ErrorCode;

constexpr int kRounds = 4;
constexpr std::uint64_t kHeadroom = 32 << 10;
constexpr std::uint64_t kSpace = 300 << 10;
constexpr const char* kReserve = "/data/logs/.moldau-reserve";
constexpr const char* kFillerFile = "/ballast";

class FullDiskRun : public ScriptedLife {
 public:
  explicit FullDiskRun(World& world)
      : ScriptedLife(world, {}, {{.name = kKept, .partitions = 1, .configs = {}}}),
        random_(world.random("full disk")),
        client_(world, facts_.network, "operator") {
    node_.disk.traits.headroom_bytes = kHeadroom;
    node_.disk.traits.copies_on_write = random_.chance(1, 2);
    node_.on_crash = [this](bool) { fit_restored_files(); };
  }

  void run() {
    if (!begin() || !produce(5)) return;
    node_.disk.faults.capacity_bytes = used_bytes() + kSpace;
    for (int round = 0; round < kRounds; ++round) {
      if (!fill_and_free("bulk" + std::to_string(round))) return;
    }
    read_everything(true);
  }

 private:
  std::uint64_t used_bytes() {
    const auto capacity = std::exchange(node_.disk.faults.capacity_bytes, std::nullopt);
    const io::Space space = node_.disk.space("/").value();
    node_.disk.faults.capacity_bytes = capacity;
    return space.total_bytes - space.free_bytes;
  }
  // A real file system reuses space only once its release is durable. The simulated one does not
  // wait, so a loss of power may bring back more than fits.
  void fit_restored_files() {
    auto& capacity = node_.disk.faults.capacity_bytes;
    capacity = std::max(*capacity, used_bytes());
  }

  bool fill_and_free(const std::string& topic) {
    const bool rolls = random_.chance(1, 2);
    if (!fill(topic, rolls)) return false;
    // An operator has removed the reserve to gain its space. Then there must be whole segments to
    // delete.
    const bool has_reserve = !rolls || random_.chance(2, 3);
    if (!has_reserve) (void)node_.disk.remove(kReserve);
    fill_remaining_space();
    if (!until("the full disk is not reported", [&] { return reported_full(); })) return false;
    if (has_reserve && !restart()) return false;
    const auto way = random_.below(3);
    const bool accepted = way == 0   ? lower_retention(topic)
                          : way == 1 ? delete_records(topic)
                                     : delete_topic(topic);
    if (!accepted) return false;
    (void)node_.disk.remove(kFillerFile);
    if (!until("the disk is not freed", [&] { return is_freed(); })) return false;
    (void)node_.disk.sync_filesystem("/");  // A file system syncs every few seconds.
    return produce(3);
  }

  bool fill(const std::string& topic, bool rolls) {
    TopicSpec spec{.name = topic, .partitions = 1, .configs = {}};
    if (rolls) spec.configs["segment.ms"] = "10";
    creators_.push_back(
        std::make_unique<Administrator>(facts_, "creator of " + topic, std::vector{spec}));
    creators_.back()->create_all();
    if (!until("a topic is not created", [&] { return creators_.back()->created(); })) return false;
    for (base::WallMs time = 1'700'000'000'000; !world_.failed(); ++time) {
      const base::Bytes bytes = make_value_batch({facts_.new_value()}, time, 4000);
      wire::ProduceRequest request;
      request.acks = -1;
      request.timeout_ms = 1000;
      auto& data = request.topic_data.emplace_back();
      data.name = topic;
      data.partition_data.push_back({.index = 0, .records = wire::Records::of(bytes)});
      const auto error = ask<wire::ProduceResponse>(request, 9, [](const auto& response) {
        return response.responses.at(0).partition_responses.at(0).error_code;
      });
      if (error == ErrorCode::kKafkaStorageError) return true;
    }
    return false;
  }

  // Fills the disk, as another process would.
  void fill_remaining_space() {
    const auto file = node_.disk.open(kFillerFile, io::OpenMode::kCreate);
    if (file) (void)(*file)->truncate((*file)->size().value() + node_.disk.space("/")->free_bytes);
  }

  bool restart() {
    const auto how = random_.below(4);
    if (how == 0) return true;
    const int life = node_.lives();
    how == 1 ? node_.stop([] {}) : node_.crash(how == 2);
    if (!until("the node does not stop", [&] { return !node_.up() || node_.lives() > life; }))
      return false;
    fill_remaining_space();
    return until("the node does not start on a full disk", [&] { return node_.serving(); }) &&
           until("the full disk is not reported after a restart", [&] { return reported_full(); });
  }

  bool reported_full() {
    if (!node_.serving()) return false;
    const meta::ImagePtr image = node_.broker()->node().image();
    return !image->broker(base::BrokerId(1))->full_directories.empty();
  }
  bool is_freed() { return !reported_full() && node_.disk.space("/")->free_bytes > kSpace / 2; }

  // ---- the ways to free a disk

  bool lower_retention(const std::string& topic) {
    wire::IncrementalAlterConfigsRequest request;
    auto& resource = request.resources.emplace_back();
    resource.resource_type = 2;  // The resource is a topic.
    resource.resource_name = topic;
    auto& config = resource.configs.emplace_back();
    config.name = "retention.bytes";
    config.value = "0";
    return insist<wire::IncrementalAlterConfigsResponse>(
        "retention cannot be lowered", request, 1,
        [](const auto& response) { return response.responses.at(0).error_code; });
  }

  bool delete_records(const std::string& topic) {
    wire::DeleteRecordsRequest request;
    request.timeout_ms = 2000;
    auto& in = request.topics.emplace_back();
    in.name = topic;
    in.partitions.push_back({.partition_index = 0, .offset = -1});
    return insist<wire::DeleteRecordsResponse>(
        "records cannot be deleted", request, 2,
        [](const auto& response) { return response.topics.at(0).partitions.at(0).error_code; });
  }

  bool delete_topic(const std::string& topic) {
    wire::DeleteTopicsRequest request;
    request.timeout_ms = 2000;
    request.topic_names.push_back(topic);
    return insist<wire::DeleteTopicsResponse>(
        "a topic cannot be deleted", request, 5,
        [](const auto& response) { return response.responses.at(0).error_code; });
  }

  // Returns the error of the response, or nothing if the connection was lost.
  template <class Response>
  std::optional<ErrorCode> ask(const auto& request, std::int16_t version, auto error_of) {
    const auto error = std::make_shared<std::optional<ErrorCode>>();
    client_.call<Response>(request, version, [error, error_of](const Response* response) {
      if (response != nullptr) *error = error_of(*response);
    });
    until("a request is not answered", [&] { return client_.idle(); });
    return *error;
  }
  // Only a lost connection is a reason to ask again.
  template <class Response>
  bool insist(const std::string& otherwise, const auto& request, std::int16_t version,
              auto error_of) {
    auto error = ask<Response>(request, version, error_of);
    if (!error) error = ask<Response>(request, version, error_of);
    if (error == ErrorCode::kNone) return true;
    wrong(otherwise + " on a full disk: " + std::string(error ? wire::name(*error) : "no answer"));
    return false;
  }

  base::Random random_;
  KafkaClient client_;
  std::vector<std::unique_ptr<Administrator>> creators_;
};

}  // namespace

void run_node_full_disk(World& world) {
  auto run = std::make_unique<FullDiskRun>(world);
  run->run();
}

}  // namespace sim
