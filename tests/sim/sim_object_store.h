// io::ObjectStore for the simulator and for unit tests. A SimBucket holds the objects and outlives
// every process. Each process reaches it through a SimObjectStore of its own. A request travels to
// the bucket, takes effect there at one instant, and its answer travels back. What a process has
// sent still takes effect after the process is killed.
//
// The faults are what callers see after the real store's retries.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/io/object_store.h"
#include "tests/sim/world.h"

namespace sim {

class SimBucket {
 public:
  enum class Operation : std::uint8_t { kPut, kGet, kList, kDelete, kAbortUploads };
  enum class Fault : std::uint8_t {
    kNone,
    kRefused,     // The bucket answers 503, and nothing happens.
    kAnswerLost,  // The request takes effect, and the caller gets an error.
    kHalfDone,    // A put leaves an unfinished upload; a get or a delete does half of its work.
    kLate,        // The caller gets an error, and the request takes effect afterwards.
    kRepeated,    // The request succeeds, and an earlier attempt takes effect afterwards.
  };
  struct Faults {
    base::Duration delay_min = std::chrono::milliseconds(1);  // in each direction
    base::Duration delay_max = std::chrono::milliseconds(15);
    std::uint32_t slow_percent = 0;  // of the ways there and back, which take up to `slow_max`
    base::Duration slow_max = std::chrono::seconds(5);
    std::uint32_t refused_percent = 0;
    std::uint32_t answer_lost_percent = 0;
    std::uint32_t half_done_percent = 0;
    std::uint32_t late_percent = 0;
    std::uint32_t repeated_percent = 0;
    base::Duration late_max = std::chrono::seconds(10);
    std::uint32_t damaged_percent = 0;  // of the gets, which return one wrong byte
    // While this is set, every request fails with it. kUnavailable is an outage.
    std::optional<io::ObjectError::Kind> error;
    std::set<std::string> cut_off;  // the clients that cannot reach the bucket

    // Returns faults of every kind except damage, each for a few percent of the requests.
    static Faults unreliable();
  };
  struct Request {
    std::string client;
    Operation operation = Operation::kPut;
    std::string key;  // the prefix of a list, or the first key of a delete
  };
  struct Object {
    std::string bytes;
    base::WallMs modified_ms = 0;
  };
  struct UnfinishedUpload {
    std::string key;
    base::Instant begun;
  };

  explicit SimBucket(World& world, std::string name = "bucket");

  const std::string& name() const { return name_; }
  // Returns how many requests of this kind were sent.
  std::uint64_t count(Operation operation) const;

  Faults faults;
  // If set, this is asked for every request that is sent. A fault that it returns replaces the
  // random one.
  std::function<std::optional<Fault>(const Request& request)> choose_fault;
  // If set, this is called after an object was written (`object` is set) or deleted.
  std::function<void(const std::string& client, const std::string& key, const Object* object)>
      on_change;
  // The bucket's clock. By default it agrees with a SimClock that has not been moved.
  std::function<base::WallMs()> wall_ms;

  // Tests may read and change these directly.
  std::map<std::string, Object> objects;
  std::vector<UnfinishedUpload> unfinished_uploads;

 private:
  friend class SimObjectStore;
  Fault draw_fault(const Request& request);
  base::Duration draw_delay();
  void write(const std::string& client, const std::string& key, const std::string& bytes);
  void erase(const std::string& client, const std::string& key);
  io::ObjectResult<io::ObjectData> read(const io::GetObject& request);
  io::ObjectListing list(const io::ListObjects& request) const;

  World& world_;
  const std::string name_;
  base::Random random_;
  std::map<Operation, std::uint64_t> counts_;
};

// Destroy it with its process, before the executors that were given to it. No answer arrives and no
// file is touched afterwards.
class SimObjectStore final : public io::ObjectStore {
 public:
  SimObjectStore(SimBucket& bucket, std::string client);
  ~SimObjectStore() override;
  SimObjectStore(const SimObjectStore&) = delete;
  SimObjectStore& operator=(const SimObjectStore&) = delete;

  const std::string& bucket() const override { return bucket_.name(); }
  void put(io::PutObject request, io::Executor& executor, Done<void> done) override;
  void get(io::GetObject request, io::Executor& executor, Done<io::ObjectData> done) override;
  void list(io::ListObjects request, io::Executor& executor, Done<io::ObjectListing> done) override;
  void remove(io::DeleteObjects request, io::Executor& executor, Done<void> done) override;
  void abort_uploads(io::AbortUploads request, io::Executor& executor,
                     Done<std::size_t> done) override;

 private:
  // This runs at the bucket and may outlive the process, so it holds nothing of the process.
  using Effect = std::function<void(bool is_half)>;
  using Answer = std::move_only_function<void(std::optional<io::ObjectError> error)>;
  struct Waiting {
    io::Executor* executor;
    Answer answer;
  };
  using WaitingById = std::map<std::uint64_t, Waiting>;

  void send(SimBucket::Operation operation, const std::string& key, Effect effect, Waiting waiting);

  SimBucket& bucket_;
  const std::string client_;
  std::shared_ptr<WaitingById> waiting_ = std::make_shared<WaitingById>();
  std::uint64_t last_id_ = 0;
};

}  // namespace sim
