// Sends the dead letters of a share group (KIP-1191) back to the topics that they came from.
//
// The progress is the offsets that the consumer group redrive_group() has committed in the
// dead-letter topic. A round commits after its records are acknowledged, so a redrive that is
// killed loses nothing, and the next one repeats at most that round. The progress does not expire,
// and a redrive that starts before it does not move it back.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "common/admin/limits.h"
#include "common/admin/redrive_letter.h"
#include "common/admin/redrive_plan.h"
#include "common/admin/requests.h"
#include "common/client/fetcher.h"
#include "common/client/producer/buffered_producer.h"

namespace admin {

// One task uses it at a time, and does not use it again after an error.
class Redrive {
 public:
  struct Options {
    bool is_dry_run = false;            // It then counts, and neither produces nor commits.
    std::optional<std::int64_t> limit;  // It ends after so many dead letters.
    // It skips the copies that do not say whether their original was aborted, if that is gone.
    bool skips_unverified = false;
    // The user vouches that the transactions that were open during a copy have been committed.
    bool sends_undecided = false;
    // The user vouches that a link or a restore has copied a topic from one of these.
    std::vector<base::Uuid> former_topic_ids;
  };
  struct Outcome {
    std::int64_t originals = 0;  // These were sent from their topic, with their headers.
    std::int64_t copies = 0;     // These were sent from the copy in the dead letter.
    // So many of the copies did not say whether their original was aborted.
    std::int64_t unverified_copies = 0;
    std::int64_t undecided_copies = 0;  // These were made while their transaction was open.
    std::int64_t skipped = 0;  // These cannot be sent, and a later redrive does not try again.
    std::vector<std::string> reasons;  // They explain the first ones that were skipped.
  };

  Redrive(Client& client, RedrivePlan plan, Options options);
  Redrive(const Redrive&) = delete;
  Redrive& operator=(const Redrive&) = delete;

  // Sends some dead letters and commits the progress. They get the timestamp `now`, so that
  // retention does not delete them at once. It fails if another redrive of the group has begun.
  io::Task<Try<void>> run_round(base::WallMs now);
  bool is_finished() const;
  std::int64_t remaining() const { return plan_.remaining(); }
  std::int64_t unsent() const { return plan_.unsent(); }
  const Outcome& outcome() const { return outcome_; }

 private:
  using Letters = std::span<const DeadLetter>;
  // Of a partition's originals below `end`, a read_committed consumer gets these.
  struct Committed {
    std::set<std::int64_t> offsets;
    std::int64_t end = 0;
  };

  io::Task<Try<void>> begin();
  io::Task<Try<void>> read_letters();
  io::Task<Try<void>> check_progress();
  io::Task<Try<void>> commit_progress();
  io::Task<Try<void>> send_to_topic(Letters letters);
  io::Task<Try<void>> send_to_partition(client::BufferedProducer& producer, Letters letters,
                                        std::int64_t end);
  io::Task<Try<void>> send_next_originals(client::BufferedProducer& producer, Letters& letters,
                                          std::int64_t end, Committed& committed);
  io::Task<Try<void>> find_committed(client::TopicInfo topic, Letters letters,
                                     Committed& committed);
  void add(client::BufferedProducer& producer, const DeadLetter& letter,
           const client::FetchedRecord* original, const Committed& committed);
  void count_sent(const DeadLetter& letter, bool is_original);
  client::BufferedProducer& producer_for(const client::TopicInfo& topic);
  void skip(const DeadLetter& letter, const std::string& reason);

  Client& client_;
  RedrivePlan plan_;
  const Options options_;
  // It is the metadata of our commits, by which we notice those of another redrive.
  const std::string run_id_;
  bool has_begun_ = false;
  client::Fetcher fetcher_;
  std::set<std::string> group_topics_;
  std::map<std::string, client::BufferedProducer> producers_;
  std::int64_t letter_count_ = 0;
  Outcome outcome_;
  // These belong to the current round.
  base::WallMs now_ = 0;
  // A first pass only looks for open transactions and sends nothing, because every repetition of a
  // round that has failed halfway would send its first records again.
  bool is_checking_ = false;
  std::vector<DeadLetter> letters_;
  std::vector<bool> is_original_;  // It has the indexes of `letters_`.
};

// Returns whether a round has failed because another redrive of the group has begun.
bool is_other_redrive(const Error& error);

}  // namespace admin
