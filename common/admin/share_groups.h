// The start offsets of share groups, which their coordinators report, and the records in flight,
// which only the partitions' leaders know.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/admin/groups.h"

namespace admin {

// Makes one attempt, with many groups in each request. The results have the order of `groups`.
io::Task<std::vector<Try<GroupOffsets>>> fetch_start_offsets_of(Client& client,
                                                                std::vector<ListedGroup> groups,
                                                                base::Duration timeout);

// Returns the error of the first partition whose share coordinator has not answered.
Try<void> check_start_offsets(const GroupOffsets& offsets);

// The next four try again until the client's timeout.

// Single partitions of the result may have an error. A group that does not exist has no offsets.
io::Task<Try<GroupOffsets>> fetch_start_offsets(Client& client, std::string group);
// Does the same, but succeeds only if no partition has an error.
io::Task<Try<GroupOffsets>> fetch_all_start_offsets(Client& client, std::string group);
// The coordinator refuses these two with kNonEmptyGroup while the group has members.
io::Task<Try<void>> alter_start_offsets(Client& client, std::string group,
                                        client::Positions offsets);
io::Task<Try<void>> delete_start_offsets(Client& client, std::string group, std::string topic);

// Consecutive records that are not finished, and have the same state.
struct InFlightRange {
  enum class State : std::uint8_t {
    kAvailable,
    kDelayed,    // They become available when the delay ends.
    kAcquired,   // A consumer holds them until it acknowledges them or the lock ends.
    kArchiving,  // They wait to be written to the dead-letter topic.
  };
  std::int64_t first_offset = 0;
  std::int64_t last_offset = 0;
  State state = State::kAvailable;
  std::int32_t delivery_count = 0;
  // These three name the holder. One that receives over HTTP is no member.
  std::optional<std::string> member_id;
  std::string client_id;
  std::string host;
  std::optional<std::int64_t> remaining_ms;  // It is the rest of the lock or of the delay.
};
// Returns a word in lower case, such as "acquired".
std::string_view name_of(InFlightRange::State state);

// The numbers of records in the states of InFlightRange.
struct InFlightCounts {
  std::int64_t available = 0;
  std::int64_t delayed = 0;
  std::int64_t acquired = 0;
  std::int64_t archiving = 0;
};

struct ShareWindow {
  InFlightCounts counts;
  std::optional<std::string> dead_letter_error;  // It says why records stay in kArchiving.
  std::vector<InFlightRange> ranges;             // A leader reports only the first 1,000.
  bool is_full = false;  // So many records are unfinished that no new one is delivered.
  std::optional<std::int64_t> oldest_age_ms;  // It is that of the first unfinished record.
  // Retention or a deletion has removed so many unfinished records under this leader.
  std::int64_t removed_count = 0;
};

struct ShareWindows {
  std::map<TopicPartition, ShareWindow> partitions;
  std::vector<Error> errors;  // They say why partitions are missing.

  // Returns null if the partition's leader has not answered.
  const ShareWindow* find(const TopicPartition& partition) const;
  // Returns the sums over the partitions, or nothing if no leader has answered.
  std::optional<InFlightCounts> total() const;
  // Returns the error of the first partition that has one.
  std::optional<std::string> dead_letter_error() const;
  std::optional<std::int64_t> oldest_age_ms() const;
  std::int64_t removed_count() const;
  // Says which partitions deliver no new records, and why.
  std::optional<std::string> stall() const;
  // Returns the number of records that each member holds, by its ID.
  std::map<std::string, std::int64_t> held_by_members() const;
};

// Asks each leader of the group's partitions once. Apache Kafka cannot answer this, and gives a
// result without partitions and errors. `group` outlives the task.
io::Task<ShareWindows> describe_share_windows(Client& client, const Group& group,
                                              base::Duration timeout = kBrokerTimeout);

}  // namespace admin
