// A member of a Streams group, as a thread of Kafka Streams behaves. It sends heartbeats, takes its
// time to give up tasks, restores state and commits offsets. When it misbehaves, it leaves, dies,
// or sends a heartbeat or a commit from long ago.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/group/streams/assign/tasks.h"
#include "broker/group/streams/streams_member.h"
#include "tests/sim/groups/epoch_consumer.h"
#include "tests/sim/groups/ownership.h"
#include "tests/sim/groups/shard_connection.h"
#include "tests/sim/groups/shard_server.h"
#include "tests/sim/world.h"

namespace sim {

// Subtopology 0 reads the first topic and writes to a repartition topic. Subtopology 1 reads that
// and has a changelog. Subtopology 2 reads the second topic.
inline constexpr std::array<const char*, 3> kStreamsInputs = {"first", "repartition", "second"};

class StreamThread;

// What the threads of one application share with each other and with the checks.
struct StreamsApplication {
  World& world;
  ShardServer& server;
  std::shared_ptr<SimTopics> topics;
  Ownership ownership;
  std::string group = "application";
  bool reports_offsets = false;  // Clients do since Kafka 4.4.
  // For each process, this has the changelog offsets of the tasks in its state directory.
  std::map<std::string, std::map<broker::group::TaskId, std::int64_t>> state = {};
  // This is called after a thread has taken a task or changed its role.
  std::function<void(const StreamThread&, const broker::group::TaskId&)> on_taken = {};
};

class StreamThread {
 public:
  StreamThread(StreamsApplication& application, std::size_t index, std::string process,
               bool is_static);

  void start();
  void set_faulty(bool faulty) { faulty_ = faulty; }
  // The thread ends for good without telling the coordinator.
  void retire();
  bool is_retired() const { return retired_; }
  const std::string& group() const { return application_.group; }
  const std::string& process() const { return process_; }
  const std::string& member_id() const { return member_id_; }
  std::int32_t epoch() const { return epoch_; }
  const std::map<broker::group::TaskId, broker::group::TaskRole>& tasks() const { return tasks_; }

 private:
  struct FormerTask {
    broker::group::TaskId task;
    std::int64_t position = 0;
    std::int32_t epoch = 0;
  };

  void send(std::int16_t version, GroupRequest request, GroupDone next);
  void later(std::int64_t ms_min, std::int64_t ms_max, void (StreamThread::*what)());
  void begin();
  void join();
  broker::group::StreamsHeartbeat heartbeat(std::int32_t epoch) const;
  void report(wire::StreamsGroupHeartbeatRequest& request) const;
  void beat();
  void on_beaten(const broker::group::StreamsHeartbeatAnswer& answer);
  void create_topics(const broker::group::CreateStreamsTopics& order);
  void take(const wire::StreamsGroupHeartbeatResponse& response);
  void give_up_revoked();
  void drop_all();
  void tick();
  void restore();
  void fetch(const broker::group::TaskId& task);
  broker::group::CommitOffsets commit_request(const FormerTask& what) const;
  void commit();
  void on_error(wire::ErrorCode error);
  void misbehave();
  void commit_late();
  void beat_late();

  StreamsApplication& application_;
  const std::string name_;
  const std::string process_;
  const bool is_static_;
  base::Random random_;
  bool faulty_ = true;
  bool retired_ = false;
  ShardConnection connection_;
  std::uint64_t plan_ = 0;  // Only what `later` planned last happens.
  std::uint64_t lives_ = 0;

  std::string member_id_;
  std::int32_t epoch_ = 0;
  std::array<std::int32_t, 2> epochs_before_{};  // The older one is first, and 0 means none.
  std::map<broker::group::TaskId, broker::group::TaskRole> tasks_;
  broker::group::Tasks revoked_;  // It still has these, but is going to give them up.
  // This has the active tasks whose committed offset it has read.
  std::map<broker::group::TaskId, std::int64_t> positions_;
  std::optional<FormerTask> former_;
};

}  // namespace sim
