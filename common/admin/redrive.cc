#include "common/admin/redrive.h"

#include <algorithm>
#include <utility>

#include "common/admin/share_groups.h"
#include "common/base/check.h"
#include "common/base/mutant.h"
#include "common/client/group_offsets.h"
#include "common/client/offsets.h"
#include "common/record/delay_header.h"

namespace admin {
namespace {

// A fetch is for records that exist, so this only paces the attempts while a leader is missing.
constexpr std::chrono::milliseconds kRedriveFetchWait{500};
// The progress has to outlast the dead letters, and their topic may keep them for ever.
constexpr std::chrono::years kRedriveProgressRetention{100};
// A header takes this much memory besides its text.
constexpr std::int64_t kRedriveHeaderBytes = 72;

// Removes the first letters that have the same `member`, and returns them.
template <class Value>
std::span<const DeadLetter> take_same(std::span<const DeadLetter>& letters,
                                      Value DeadLetter::* member) {
  std::size_t count = 1;
  while (count < letters.size() && letters[count].*member == letters.front().*member) ++count;
  return std::exchange(letters, letters.subspan(count)).first(count);
}

std::string origin_text(const DeadLetter& letter) {
  return "offset " + std::to_string(letter.offset) + " of " +
         client::partition_name(letter.topic, letter.partition);
}

std::string why_not_found(const DeadLetter& letter, const client::TopicInfo& topic,
                          const Redrive::Options& options) {
  const base::Uuid id = letter.topic_id.value_or(topic.id);
  if (letter.fingerprint || id == topic.id || std::ranges::count(options.former_topic_ids, id) > 0)
    return origin_text(letter) + " is gone, and the dead letter has no copy";
  return "topic " + topic.name +
         " had another ID; if a link or a restore has copied it, give --from and "
         "--former-topic-id=" +
         id.to_string();
}

// Fetches once at the first letter's offset, so that the records between distant letters are not
// read. Returns the offset up to which it has read, which is at most `end`.
io::Task<Try<std::int64_t>> read_originals(Client& client, client::TopicInfo topic,
                                           std::span<const DeadLetter> letters, std::int64_t end,
                                           bool read_committed, client::Fetcher::Sink sink) {
  const std::int64_t first = letters.front().offset;
  end = std::min(letters.back().offset, end - 1) + 1;
  client::Fetcher fetcher(
      client, {.read_committed = read_committed, .response_timeout = client.options().timeout},
      [](const std::string&) {});
  fetcher.assign(topic, letters.front().partition, {.next = first, .end = end});
  std::int64_t next = first;
  while (next == first) {
    const auto waited = co_await fetcher.wait(kRedriveFetchWait);
    if (!waited) co_return std::unexpected(waited.error());
    if (const auto read = fetcher.read(sink); !read) co_return std::unexpected(read.error());
    next = fetcher.finished() ? end : fetcher.positions().begin()->second;
  }
  co_return next;
}

}  // namespace

Redrive::Redrive(Client& client, RedrivePlan plan, Options options)
    : client_(client),
      plan_(std::move(plan)),
      options_(options),
      run_id_(base::Uuid::random(client.random()).to_string()),
      fetcher_(client,
               {.read_committed = false,
                .response_timeout = client.options().timeout,
                .bytes_max = kRedriveRoundBytesMax},
               [](const std::string&) {}) {
  for (std::int32_t partition = 0; const RedrivePlan::Range& range : plan_.partitions)
    fetcher_.assign(plan_.topic, partition++, {.next = range.next, .end = range.end});
}

bool Redrive::is_finished() const {
  return has_begun_ && (fetcher_.finished() || letter_count_ == options_.limit);
}

io::Task<Try<void>> Redrive::run_round(base::WallMs now) {
  now_ = now;
  if (!has_begun_) {
    if (auto good = co_await begin(); !good) co_return good;
  }
  if (is_finished()) co_return Try<void>();
  if (auto good = co_await read_letters(); !good) co_return good;
  if (auto good = co_await check_progress(); !good) co_return good;
  for (const bool is_checking : {true, false}) {
    is_checking_ = is_checking;
    for (Letters rest(letters_); !rest.empty();) {
      if (auto good = co_await send_to_topic(take_same(rest, &DeadLetter::topic)); !good)
        co_return good;
    }
  }
  for (const auto& [where, next] : fetcher_.positions()) {
    RedrivePlan::Range& range = plan_.partitions[static_cast<std::size_t>(where.second)];
    range.next = fetcher_.finished() ? std::max(range.next, range.end) : std::min(next, range.end);
  }
  co_return co_await commit_progress();
}

// The first commit proves that we may commit before anything is sent, and stops an earlier redrive.
io::Task<Try<void>> Redrive::begin() {
  const auto offsets = co_await fetch_start_offsets(client_, plan_.group);
  if (!offsets) co_return std::unexpected(offsets.error());
  for (const auto& [where, partition] : *offsets) group_topics_.insert(where.first);
  if (auto good = co_await check_progress(); !good) co_return good;
  has_begun_ = true;
  co_return co_await commit_progress();
}

io::Task<Try<void>> Redrive::read_letters() {
  letters_.clear();
  if (auto good = co_await fetcher_.wait(kRedriveFetchWait); !good) co_return good;
  std::int64_t size = 0;
  const auto read = fetcher_.read([&](const client::FetchedRecord& record) {
    auto letter = parse_dead_letter(record, plan_.group);
    if (!letter) return true;
    size += std::ssize(record.key.value_or("")) + std::ssize(record.value.value_or(""));
    for (const auto& [name, value] : record.headers)
      size += kRedriveHeaderBytes + std::ssize(name) + std::ssize(value.value_or(""));
    letters_.push_back(std::move(*letter));
    return ++letter_count_ != options_.limit && letters_.size() < kRedriveRoundLettersMax &&
           size < kRedriveRoundBytesMax;
  });
  if (!read) co_return std::unexpected(read.error());
  letters_ = without_repeats(std::move(letters_));
  is_original_.assign(letters_.size(), false);
  co_return Try<void>();
}

io::Task<Try<void>> Redrive::check_progress() {
  if (options_.is_dry_run) co_return Try<void>();
  const auto committed =
      co_await client::fetch_committed(client_, redrive_group(plan_.group), false);
  if (!committed) co_return std::unexpected(committed.error());
  for (const auto& [where, position] : *committed) {
    const auto index = static_cast<std::size_t>(where.second);
    if (where.first != plan_.topic.name || index >= plan_.partitions.size()) continue;
    if (has_begun_ ? position.metadata == run_id_
                   : position.offset == plan_.partitions[index].committed) {
      continue;
    }
    co_return std::unexpected(
        Error{.what = "another redrive of group " + plan_.group + " has begun meanwhile",
              .hint = "repeat this one when the other has ended",
              .retriable = false,
              .code = wire::ErrorCode::kRebalanceInProgress});
  }
  co_return Try<void>();
}

io::Task<Try<void>> Redrive::commit_progress() {
  if (options_.is_dry_run) co_return Try<void>();
  client::CommittedOffsets offsets;
  for (std::int32_t partition = 0; const RedrivePlan::Range& range : plan_.partitions) {
    offsets[{plan_.topic.name, partition++}] = {.offset = std::max(range.next, range.first_unsent),
                                                .metadata = run_id_};
  }
  const client::Committer committer{.group = redrive_group(plan_.group),
                                    .retention = kRedriveProgressRetention};
  co_return co_await client_.retry(client_.deadline(), [&](base::Instant until) {
    return client::try_commit_with_metadata(client_, committer, offsets, until);
  });
}

io::Task<Try<void>> Redrive::send_to_topic(Letters letters) {
  const std::string& name = letters.front().topic;
  const auto topic = co_await client_.topic(name);
  const wire::ErrorCode error = topic ? wire::ErrorCode::kNone : topic.error().code;
  if (!topic && error != wire::ErrorCode::kUnknownTopicOrPartition &&
      error != wire::ErrorCode::kInvalidTopicException) {
    co_return std::unexpected(topic.error());
  }
  // Whoever may write to the dead-letter topic chooses the headers, and must not be able to use our
  // permissions for any topic.
  if (!topic || !group_topics_.contains(name)) {
    const std::string reason =
        topic ? "the group does not read topic " + name : "topic " + name + " does not exist";
    for (const DeadLetter& letter : letters) skip(letter, reason);
    co_return Try<void>();
  }
  std::vector<client::OffsetQuery> queries;
  for (Letters rest = letters; !rest.empty();) {
    const std::int32_t partition = take_same(rest, &DeadLetter::partition).front().partition;
    if (partition < std::ssize(topic->partitions)) queries.push_back({.partition = partition});
  }
  const auto ends = co_await client::list_offsets(client_, *topic, queries, false);
  if (!ends) co_return std::unexpected(ends.error());
  auto stable = ends;
  if (is_checking_) stable = co_await client::list_offsets(client_, *topic, queries, true);
  if (!stable) co_return std::unexpected(stable.error());
  client::BufferedProducer& producer = producer_for(*topic);
  for (std::size_t i = 0; !letters.empty(); ++i) {
    const std::int64_t end = i < ends->size() ? (*ends)[i].value_or(0) : 0;
    const Letters some = take_same(letters, &DeadLetter::partition);
    if (is_checking_ && i < stable->size() && some.back().offset < (*stable)[i]) continue;
    if (auto good = co_await send_to_partition(producer, some, end); !good) co_return good;
  }
  if (producer.empty()) co_return Try<void>();
  co_return co_await producer.flush();
}

// `end` is the partition's high watermark.
io::Task<Try<void>> Redrive::send_to_partition(client::BufferedProducer& producer, Letters letters,
                                               std::int64_t end) {
  Committed committed;
  while (!letters.empty() && letters.front().offset < end) {
    if (auto good = co_await send_next_originals(producer, letters, end, committed); !good)
      co_return good;
    if (!producer.is_full()) continue;
    if (auto good = co_await producer.flush(); !good) co_return good;
  }
  for (const DeadLetter& letter : letters) add(producer, letter, nullptr, committed);
  co_return Try<void>();
}

// Removes the letters that one fetch covers. It stops at the original of a transaction whose
// outcome is unknown, and looks that up for the next call.
io::Task<Try<void>> Redrive::send_next_originals(client::BufferedProducer& producer,
                                                 Letters& letters, std::int64_t end,
                                                 Committed& committed) {
  bool needs_outcome = false;
  const auto add_until = [&](std::int64_t last, const client::FetchedRecord* record) {
    for (; !letters.empty() && letters.front().offset <= last; letters = letters.subspan(1)) {
      const DeadLetter& letter = letters.front();
      const bool is_same = record != nullptr && is_original_of(letter, *record, producer.topic().id,
                                                               options_.former_topic_ids);
      needs_outcome = is_same && record->is_transactional && letter.offset >= committed.end;
      if (needs_outcome) return;
      add(producer, letter, is_same ? record : nullptr, committed);
    }
  };
  const client::Fetcher::Sink sink = [&](const client::FetchedRecord& record) {
    add_until(record.offset, &record);
    return !needs_outcome && !producer.is_full();
  };
  const auto next = co_await read_originals(client_, producer.topic(), letters, end, false, sink);
  if (!next) co_return std::unexpected(next.error());
  if (needs_outcome) co_return co_await find_committed(producer.topic(), letters, committed);
  add_until(*next - 1, nullptr);
  co_return Try<void>();
}

io::Task<Try<void>> Redrive::find_committed(client::TopicInfo topic, Letters letters,
                                            Committed& committed) {
  std::vector<client::OffsetQuery> queries{{.partition = letters.front().partition}};
  const auto stable = co_await client::list_offsets(client_, topic, std::move(queries), true);
  if (!stable) co_return std::unexpected(stable.error());
  const std::int64_t end = stable->front().value_or(0);
  if (letters.front().offset >= end) {
    co_return std::unexpected(
        Error{.what = origin_text(letters.front()) + " is in or behind an open transaction",
              .hint = "repeat the redrive when that has ended"});
  }
  const client::Fetcher::Sink sink = [&](const client::FetchedRecord& record) {
    if (std::ranges::binary_search(letters, record.offset, {}, &DeadLetter::offset))
      committed.offsets.insert(record.offset);
    return true;
  };
  const auto next = co_await read_originals(client_, std::move(topic), letters, end, true, sink);
  if (!next) co_return std::unexpected(next.error());
  committed.end = *next;
  co_return Try<void>();
}

void Redrive::add(client::BufferedProducer& producer, const DeadLetter& letter,
                  const client::FetchedRecord* original, const Committed& committed) {
  if (is_checking_) return;
  const bool is_original_aborted = original != nullptr && original->is_transactional &&
                                   !committed.offsets.contains(letter.offset);
  // After a truncation, an aborted attempt to produce a committed record again may have its offset.
  if (is_original_aborted && letter.has_copy && letter.is_aborted == false) original = nullptr;
  const bool is_aborted =
      letter.is_aborted.value_or(false) || (original != nullptr && is_original_aborted);
  if (is_aborted && !MUTANT("redrive-sends-aborted"))
    return skip(letter, origin_text(letter) + " belongs to an aborted transaction");
  if (original == nullptr && !letter.has_copy)
    return skip(letter, why_not_found(letter, producer.topic(), options_));
  if (original == nullptr && letter.is_undecided && !options_.sends_undecided)
    return skip(letter, origin_text(letter) +
                            " is gone, and its transaction was undecided; --from with "
                            "--send-undecided sends the copy");
  if (original == nullptr && !letter.is_aborted.has_value() && !letter.is_undecided &&
      options_.skips_unverified)
    return skip(letter, origin_text(letter) + " is gone, and may have been aborted");
  if (options_.is_dry_run) return count_sent(letter, original != nullptr);
  client::OutgoingRecord record{
      .key = letter.key, .value = letter.value, .headers = letter.headers};
  if (letter.partition < producer.partition_count()) record.partition = letter.partition;
  if (original != nullptr) {
    record.key = original->key;
    record.value = original->value;
    record.headers = {original->headers.begin(), original->headers.end()};
  }
  // The record has waited for its delay already.
  std::erase_if(record.headers,
                [](const auto& each) { return each.first == record::kDelayHeader; });
  const auto index = static_cast<std::size_t>(&letter - letters_.data());
  is_original_[index] = original != nullptr;
  const Try<void> added = producer.add(std::move(record), now_, index);
  CHECK(added.has_value());  // It fails only for a partition that the topic lacks.
}

client::BufferedProducer& Redrive::producer_for(const client::TopicInfo& topic) {
  client::BufferedProducer::Options options{
      .codec = record::Codec::kLz4, .idempotent = true, .skips_invalid = true};
  options.too_large = [this](std::uint64_t index, const Error& error) {
    skip(letters_[index], error.what);
  };
  const auto count = [this](const client::Delivery& delivery) {
    count_sent(letters_[delivery.index], is_original_[delivery.index]);
  };
  return producers_.try_emplace(topic.name, client_, topic, std::move(options), count)
      .first->second;
}

void Redrive::count_sent(const DeadLetter& letter, bool is_original) {
  ++(is_original ? outcome_.originals : outcome_.copies);
  if (!is_original && !letter.is_aborted.has_value())
    ++(letter.is_undecided ? outcome_.undecided_copies : outcome_.unverified_copies);
}

void Redrive::skip(const DeadLetter& letter, const std::string& reason) {
  if (is_checking_) return;
  ++outcome_.skipped;
  if (outcome_.reasons.size() < kRedriveReasonsMax)
    outcome_.reasons.push_back("the dead letter at " + letter.place + " cannot be sent: " + reason);
}

bool is_other_redrive(const Error& error) {
  return error.code == wire::ErrorCode::kRebalanceInProgress && error.kind != Error::Kind::kRefused;
}

}  // namespace admin
