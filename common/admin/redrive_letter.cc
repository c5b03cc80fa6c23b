#include "common/admin/redrive_letter.h"

#include <algorithm>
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

auto origin_of(const DeadLetter& letter) {
  return std::tie(letter.topic, letter.partition, letter.offset, letter.topic_id,
                  letter.fingerprint);
}

bool are_for_one_record(const DeadLetter& a, const DeadLetter& b) {
  if (origin_of(a) != origin_of(b)) return false;
  // An application may have produced an aborted record again, with the same timestamp.
  if (a.is_aborted.has_value() && b.is_aborted.has_value() && a.is_aborted != b.is_aborted)
    return false;
  if (a.has_copy != b.has_copy) return a.fingerprint.has_value();
  return a.key == b.key && a.value == b.value;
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
  std::ranges::sort(letters, {}, [](const DeadLetter& letter) {
    return std::tuple(origin_of(letter), !letter.is_aborted.has_value(), !letter.has_copy);
  });
  std::vector<DeadLetter> kept;
  for (DeadLetter& letter : letters) {
    const auto is_same = [&](const DeadLetter& each) { return are_for_one_record(each, letter); };
    if (std::ranges::none_of(kept, is_same)) kept.push_back(std::move(letter));
  }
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
