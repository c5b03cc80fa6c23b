#include "gateway/admin/connect/status_topics.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "gateway/records/fetch.h"
#include "gateway/records/limits.h"

namespace gateway::console_api {

struct StatusTopics::Memory {
  struct Position {
    std::int64_t start = 0;  // The partition began here when it was first read.
    std::int64_t next = 0;
  };

  base::Uuid topic_id;
  base::Instant created;
  base::Instant used;
  StatusTable table;
  std::map<std::int32_t, Position> positions;
  bool has_records = false;
  bool is_invalid = false;  // A partition has lost records that are in the table.

  bool is_other_topic() const { return has_records && !table.has_status_keys(); }
};

// Brings a memory up to date for one request. Several readers can work on the same memory.
class StatusTopics::Reader {
 public:
  Reader(client::Client& kafka, SharedTopic topic, std::shared_ptr<Memory> memory,
         client::WalkLimits limits)
      : kafka_(kafka), topic_(std::move(topic)), memory_(std::move(memory)), limits_(limits) {}

  io::Task<client::Try<StatusReading>> run(const admin::PartitionOffsets& starts,
                                           base::Instant until) {
    if (!starts.errors.empty()) gap_ = starts.errors.front();
    for (const auto& [where, start] : starts.offsets) open_[where.second] = std::nullopt;
    while (!open_.empty()) {
      co_await fetch_round();
      if (open_.empty() || memory_->is_other_topic()) break;
      if (kafka_.now() < until) continue;
      gap_ = client::Error{.what = "topic " + topic_->name +
                                   " is too long for one request, and the next one continues"};
      break;
    }
    if (!is_permitted_)
      co_return std::unexpected(gap_.value_or(admin::missing_from_response(topic_->name)));
    co_return StatusReading{.table = {memory_, &memory_->table},
                            .is_other_topic = memory_->is_other_topic(),
                            .gap = gap_};
  }

 private:
  io::Task<void> fetch_round() {
    std::map<std::int32_t, std::vector<FetchAsk>> by_leader;
    for (const auto& [partition, end] : open_) {
      by_leader[topic_->leader_of(partition)].push_back(
          {.topic = topic_,
           .partition = partition,
           .offset = memory_->positions[partition].next,
           .size_max = kStatusFetchSizeMax});
    }
    for (const auto& [leader, asks] : by_leader) {
      const auto results = co_await fetch(kafka_, leader, asks, {.size_max = kStatusFetchSizeMax});
      const std::size_t open_before = open_.size();
      has_advanced_ = false;
      for (std::size_t i = 0; i < asks.size(); ++i) {
        if (const auto taken = co_await take(asks[i], results[i]); !taken)
          give_up(asks[i].partition, taken.error());
      }
      // A broker always sends a whole batch of the first partition that has one.
      if (has_advanced_ || open_.size() < open_before) continue;
      give_up(asks.front().partition,
              {.what = client::partition_name(topic_->name, asks.front().partition) +
                       " sent no records at offset " + std::to_string(asks.front().offset)});
    }
  }

  io::Task<client::Try<void>> take(const FetchAsk& ask, const Fetched& fetched) {
    if (fetched.error) {
      if (fetched.error->code == wire::ErrorCode::kOffsetOutOfRange) memory_->is_invalid = true;
      co_return std::unexpected(*fetched.error);
    }
    is_permitted_ = true;
    std::optional<std::int64_t>& end = open_[ask.partition];
    if (!end) end = fetched.high_watermark;
    const auto chunk = read_chunk(ask, fetched, fetched.high_watermark, limits_);
    if (!chunk) co_return std::unexpected(chunk.error());
    std::int64_t& next = memory_->positions[ask.partition].next;
    for (const StoredRecord& stored : (*chunk)->records) {
      const client::FetchedRecord& record = stored.record;
      if (record.offset < next) continue;  // Another request has applied it meanwhile.
      memory_->table.apply(record.key.value_or(""), record.value, record.timestamp);
      memory_->has_records = true;
      next = record.offset + 1;
      work_ += kRecordOverhead + stored.bytes.size();
      if (work_ < kWorkPerTurn) continue;
      work_ = 0;
      if (auto paused = co_await kafka_.pause({}); !paused) co_return paused;
    }
    next = std::max(next, (*chunk)->next);
    has_advanced_ = has_advanced_ || next > ask.offset;
    if (next >= *end) open_.erase(ask.partition);
    co_return client::Try<void>();
  }

  void give_up(std::int32_t partition, const client::Error& error) {
    open_.erase(partition);
    if (!gap_ || !error.retriable) gap_ = error;
  }

  client::Client& kafka_;
  const SharedTopic topic_;
  const std::shared_ptr<Memory> memory_;
  const client::WalkLimits limits_;
  // These partitions need another fetch. Each has its end as of the request's first fetch.
  std::map<std::int32_t, std::optional<std::int64_t>> open_;
  std::optional<client::Error> gap_;
  std::size_t work_ = 0;
  bool has_advanced_ = false;
  bool is_permitted_ = false;
};

io::Task<client::Try<StatusReading>> StatusTopics::read(client::Client& kafka,
                                                        const admin::TopicMetadata& topic,
                                                        base::Instant until) {
  const std::string name = topic.name.value_or("");
  if (topic.partitions.size() > kStatusPartitionsMax)
    co_return StatusReading{.table = std::make_shared<StatusTable>(), .is_other_topic = true};
  client::TopicInfo info{.name = name, .id = topic.topic_id};
  info.partitions.resize(topic.partitions.size());
  admin::Leaders leaders;
  for (const admin::PartitionMetadata& partition : topic.partitions) {
    const auto index = static_cast<std::size_t>(partition.partition_index);
    if (index >= info.partitions.size()) continue;
    info.partitions[index].leader = partition.leader_id;
    leaders[{name, partition.partition_index}] = partition.leader_id;
  }
  const admin::PartitionOffsets starts =
      co_await admin::list_offsets_of(kafka, std::move(leaders), client::kEarliest, kBrokerTimeout);
  const Gate::Pass pass = co_await readers_.enter(kafka, until);
  if (pass == nullptr)
    co_return std::unexpected(client::Error{.what = "too many requests are reading status topics"});
  Reader reader(kafka, std::make_shared<const client::TopicInfo>(std::move(info)),
                memory_of(topic, starts, kafka.now()), limits_);
  auto reading = co_await reader.run(starts, until);
  trim();
  co_return reading;
}

std::shared_ptr<StatusTopics::Memory> StatusTopics::memory_of(const admin::TopicMetadata& topic,
                                                              const admin::PartitionOffsets& starts,
                                                              base::Instant now) {
  std::erase_if(memories_, [&](const auto& each) {
    return each.second->is_invalid || now - each.second->created >= kStatusMemoryAgeMax;
  });
  std::shared_ptr<Memory>& memory = memories_[topic.name.value_or("")];
  const auto has_moved = [&](const auto& start) {
    const auto known = memory->positions.find(start.first.second);
    return known != memory->positions.end() && known->second.start != start.second;
  };
  if (memory == nullptr || memory->topic_id != topic.topic_id ||
      std::ranges::any_of(starts.offsets, has_moved)) {
    memory = std::make_shared<Memory>(Memory{.topic_id = topic.topic_id, .created = now});
  }
  memory->used = now;
  for (const auto& [where, start] : starts.offsets)
    memory->positions.try_emplace(where.second, Memory::Position{.start = start, .next = start});
  return memory;
}

// Forgets the topics that have gone unused for longest, until the others are within the limit.
void StatusTopics::trim() {
  const auto size_of = [](const Memory& memory) {
    return memory.table.size() + (memory.positions.size() + 1) * kStatusEntryOverhead;
  };
  std::size_t size = 0;
  for (const auto& [name, memory] : memories_) size += size_of(*memory);
  while (size > kStatusMemorySizeMax) {
    const auto oldest =
        std::ranges::min_element(memories_, {}, [](const auto& each) { return each.second->used; });
    size -= size_of(*oldest->second);
    memories_.erase(oldest);
  }
}

}  // namespace gateway::console_api
