// Reads a dead letter for a redrive, and recognizes its original. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/time.h"
#include "common/base/uuid.h"
#include "common/client/record.h"

namespace admin {

// A dead letter, with what its headers say about the record that failed.
struct DeadLetter {
  std::string topic;
  std::int32_t partition = 0;
  std::int64_t offset = 0;
  std::optional<base::Uuid> topic_id;  // Apache Kafka does not write it.
  std::optional<std::string> fingerprint;
  bool has_copy = false;  // The next three are then the original's.
  std::optional<std::string> key;
  std::optional<std::string> value;
  std::vector<std::pair<std::string, std::optional<std::string>>> headers;
  std::optional<bool> is_aborted;  // Only a copy says so, and not one of Kafka or an older release.
  bool is_undecided = false;       // The copy was made while its transaction may have been open.
  base::WallMs written_at = 0;
  std::string place;  // It is the dead letter's own partition and offset, for messages.
};
// Returns nothing unless the record is a well-formed dead letter of the group.
std::optional<DeadLetter> parse_dead_letter(const client::FetchedRecord& record,
                                            std::string_view group);

// A leader that fails while it writes a dead letter leaves it to its successor to write again. Of
// those, this keeps the one that says most. A restore or a truncation gives the same offset to
// another record, so letters count as repeats only if they differ in nothing that both of them say.
// `letters` are in the order of the dead-letter topic, and the result is ordered by topic,
// partition, offset and then that order.
std::vector<DeadLetter> without_repeats(std::vector<DeadLetter> letters);

// The offset may hold another record by now, if the topic was created again or its log truncated.
bool is_original_of(const DeadLetter& letter, const client::FetchedRecord& record,
                    base::Uuid topic_id, std::span<const base::Uuid> former_ids);

}  // namespace admin
