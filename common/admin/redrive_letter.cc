#include "common/admin/redrive_letter.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <tuple>

#include "common/admin/limits.h"
#include "common/admin/requests.h"
#include "common/record/dead_letter.h"
#include "common/text/quantity.h"

namespace admin {
namespace {

std::optional<std::string_view> header_value(const client::FetchedRecord& record,
                                             std::string_view name) {
  for (const auto& [key, value] : record.headers) {
    if (key == name) return value;
  }
  return std::nullopt;
}

// Both letters name the same offset.
bool is_repeated_by(const DeadLetter& earlier, const DeadLetter& later) {
  if (earlier.topic_id != later.topic_id || earlier.fingerprint != later.fingerprint) return false;
  // An application may have produced an aborted record again, with the same timestamp.
  if (earlier.is_aborted == true && later.is_aborted != true) return false;
  if (earlier.is_aborted == false && later.is_aborted == true) return false;
  if (earlier.has_copy != later.has_copy) return earlier.fingerprint.has_value();
  return earlier.key == later.key && earlier.value == later.value &&
         earlier.headers == later.headers;
}

auto knowledge_of(const DeadLetter& letter) {
  return std::pair(letter.is_aborted.has_value(), letter.has_copy);
}

}  // namespace

std::optional<DeadLetter> parse_dead_letter(const client::FetchedRecord& record,
                                            std::string_view group) {
  namespace headers = record::dead_letter;
  if (header_value(record, headers::kGroup) != group) return std::nullopt;
  const auto number = [&](std::string_view name) {
    return text::parse_integer(header_value(record, name).value_or("")).value_or(-1);
  };
  const std::string_view topic = header_value(record, headers::kTopic).value_or("");
  const std::int64_t partition = number(headers::kPartition);
  const std::int64_t offset = number(headers::kOffset);
  if (topic.empty() || topic.size() > kTopicNameBytesMax || partition < 0 ||
      partition > INT32_MAX || offset < 0) {
    return std::nullopt;
  }
  DeadLetter letter{
      .topic = std::string(topic),
      .partition = static_cast<std::int32_t>(partition),
      .offset = offset,
      .topic_id = base::Uuid::parse(header_value(record, headers::kTopicId).value_or("")),
      .fingerprint = std::optional<std::string>(header_value(record, headers::kFingerprint)),
      .has_copy = record.key || record.value || header_value(record, headers::kCopied) == "true",
      .key = std::optional<std::string>(record.key),
      .value = std::optional<std::string>(record.value),
      .is_undecided = header_value(record, headers::kAborted) == headers::kUndecided,
      .written_at = record.timestamp,
      .place = "offset " + std::to_string(record.offset) + " of " +
               client::partition_name(record.topic, record.partition)};
  for (const auto& [name, value] : record.headers) {
    if (name == headers::kAborted && !letter.is_undecided) letter.is_aborted = value != "false";
    if (name.starts_with(headers::kOriginalPrefix)) {
      letter.headers.emplace_back(name.substr(headers::kOriginalPrefix.size()), value);
    } else if (!name.starts_with(headers::kReservedPrefix)) {
      letter.headers.emplace_back(name, value);
    }
  }
  return letter;
}

std::vector<DeadLetter> without_repeats(std::vector<DeadLetter> letters) {
  std::map<std::tuple<std::string, std::int32_t, std::int64_t>, std::vector<DeadLetter>> by_origin;
  for (DeadLetter& letter : letters) {
    auto& others = by_origin[{letter.topic, letter.partition, letter.offset}];
    const auto earlier = std::ranges::find_if(
        others, [&](const DeadLetter& each) { return is_repeated_by(each, letter); });
    if (earlier == others.end()) {
      others.push_back(std::move(letter));
    } else if (knowledge_of(letter) > knowledge_of(*earlier)) {
      *earlier = std::move(letter);
    }
  }
  std::vector<DeadLetter> kept;
  for (auto& [origin, each] : by_origin) std::ranges::move(each, std::back_inserter(kept));
  return kept;
}

bool is_original_of(const DeadLetter& letter, const client::FetchedRecord& record,
                    base::Uuid topic_id, std::span<const base::Uuid> former_ids) {
  if (record.offset != letter.offset) return false;
  if (letter.has_copy && (record.key != letter.key || record.value != letter.value)) return false;
  if (letter.fingerprint)
    return letter.fingerprint == record::dead_letter::fingerprint(record.timestamp, record);
  if (letter.has_copy || !letter.topic_id || letter.topic_id == topic_id) return true;
  // If the topic was copied only in part, newer records have taken the remaining offsets.
  return std::ranges::count(former_ids, *letter.topic_id) > 0 &&
         record.timestamp <= letter.written_at;
}

}  // namespace admin
