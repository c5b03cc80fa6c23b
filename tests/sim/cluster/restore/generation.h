// One of the clusters that own the prefix in turn, with its clients and what they were told.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/tier/backup/backups.h"
#include "tests/sim/cluster/link/link_producer.h"
#include "tests/sim/cluster/link/site.h"
#include "tests/sim/cluster/restore/partial_copy.h"

namespace sim {

inline constexpr std::int32_t kRestoredPartitions = 2;

class Generation {
 public:
  // What a restore to one instant must and may bring back.
  struct Moment {
    base::WallMs time_ms = 0;
    std::array<std::int64_t, kRestoredPartitions> copied{};
    std::array<std::int64_t, kRestoredPartitions> end{};
    // The group had committed this offset before the last backup began.
    std::int64_t committed = -1;
    // The first generation had acknowledged so many records of the compacted topic by then.
    std::size_t keyed_count = 0;
  };

  // Its clients begin at once, so they also try while the cluster is being restored.
  Generation(Facts& facts, SimBucket& bucket, const std::string& name, std::int32_t brokers,
             const config::GivenValues& settings);

  // The first generation calls this, and the others check_restored().
  bool create_topics();
  struct Expected {
    Moment moment;
    bool is_cut = false;          // The restore goes to the moment's time.
    bool rewinds = true;          // It is moldau.s3.restore.rewind.
    PartialCopy* copy = nullptr;  // It is null if the bucket is whole.

    bool gives_up() const { return copy != nullptr && copy->gives_up(); }
  };
  // Runs the world until everything is read, and fails the run if anything is wrong. `first` is the
  // first generation.
  void check_restored(const Generation& source, const Expected& expected, const Generation& first);

  Moment moment();
  bool is_restored();
  // Returns the status of the broker, or nothing if it has none yet.
  static std::optional<broker::tier::BackupStatus> status_of(BrokerMachine& broker);
  // Ends all processes and clients.
  void lose();
  // Runs the world until `objection` returns "", and fails the run if that takes too long.
  bool await(const std::string& otherwise, const std::function<std::string()>& objection);

  Site site;

 private:
  using Records = std::map<std::pair<std::int32_t, std::int64_t>, std::string>;
  struct Progress {
    base::WallMs time_ms = 0;
    std::int64_t committed = -1;
    std::size_t keyed_count = 0;
  };

  io::Task<void> read_first_offset(client::Client* kafka);
  io::Task<void> run_pipeline(client::Client* kafka);
  io::Task<client::Try<void>> read_topic(std::string topic, std::vector<KnownRecord>* records,
                                         std::int32_t partition);
  std::vector<KnownRecord> read(const std::string& topic, std::int32_t partition);
  Records known_records() const;
  void check_partition(std::int32_t partition, const Generation& source);
  void check_account(std::int32_t partition, const Generation& source);
  void check_offset(const Generation& source, std::int64_t restored_end,
                    std::int64_t first_new_offset);
  void check_results();
  void check_keyed(const LinkProducer& producer, std::size_t count);
  void wrong(const std::string& why) { site.cluster.facts.wrong(site.name + ": " + why); }

  client::Client& reader_;
  Expected expected_;
  std::vector<std::unique_ptr<LinkProducer>> producers_;
  std::unique_ptr<LinkProducer> keyed_producer_;
  Records restored_records_;
  std::optional<std::int64_t> first_offset_;  // The first answer about the group had it, or -1.
  std::set<std::int64_t> offered_offsets_;  // The group has had these, or has tried to commit them.
  std::vector<Progress> progress_{1};
};

}  // namespace sim
