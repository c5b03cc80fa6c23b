#include "broker/tier/backup/tables.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/client/fetcher.h"
#include "common/client/offsets.h"
#include "common/client/producer/buffered_producer.h"
#include "common/meta/apply.h"

namespace broker::tier {
namespace {

using TableKey = std::pair<std::int32_t, std::string>;

// Keeps the last record of each key, as compaction does.
class TableBuilder {
 public:
  // Returns false once the rows exceed kTableBytesMax.
  bool add(const client::FetchedRecord& record) {
    if (!record.key) return true;
    proto::BackupTable::Row row;
    row.set_partition(record.partition);
    row.set_timestamp(record.timestamp);
    row.set_key(std::string(*record.key));
    if (record.value) row.set_value(std::string(*record.value));
    for (const auto& [key, value] : record.headers) {
      auto* header = row.add_headers();
      header->set_key(std::string(key));
      if (value) header->set_value(std::string(*value));
    }
    const auto [last, is_new] = offsets_.try_emplace({record.partition, row.key()}, record.offset);
    if (!is_new) {
      const auto replaced = rows_.extract({record.partition, last->second});
      size_ -= cost_of(replaced.mapped());
      last->second = record.offset;
    }
    size_ += cost_of(row);
    rows_[{record.partition, record.offset}] = std::move(row);
    return fits();
  }
  bool fits() const { return size_ <= kTableBytesMax; }
  void move_to(proto::BackupTable& table) {
    for (auto& [place, row] : rows_) *table.add_rows() = std::move(row);
  }

 private:
  static std::size_t cost_of(const proto::BackupTable::Row& row) {
    return row.ByteSizeLong() + sizeof(row) +
           static_cast<std::size_t>(row.headers_size()) * sizeof(proto::BackupTable::Header);
  }

  std::map<TableKey, std::int64_t> offsets_;
  std::map<std::pair<std::int32_t, std::int64_t>, proto::BackupTable::Row> rows_;
  std::size_t size_ = 0;
};

io::Task<Try<client::TopicInfo>> find_table_topic(client::Client& client, meta::TopicPtr topic) {
  auto info = co_await client.topic(topic->name);
  if (info && info->id != topic->id) co_return try_later(topic->name + " was created again.");
  co_return info;
}

io::Task<Try<client::Offsets>> list_table_offsets(client::Client& client, client::TopicInfo info,
                                                  std::int64_t which) {
  std::vector<client::OffsetQuery> queries;
  queries.reserve(info.partitions.size());
  for (std::size_t i = 0; i < info.partitions.size(); ++i)
    queries.push_back({static_cast<std::int32_t>(i), which});
  return client::list_offsets(client, std::move(info), std::move(queries), true);
}

client::OutgoingRecord record_of_row(const proto::BackupTable::Row& row) {
  client::OutgoingRecord record{.partition = row.partition(), .key = row.key()};
  if (row.timestamp() >= 0) record.timestamp = row.timestamp();
  if (row.has_value()) record.value = row.value();
  for (const auto& header : row.headers()) {
    record.headers.emplace_back(header.key(), std::nullopt);
    if (header.has_value()) record.headers.back().second = header.value();
  }
  return record;
}

}  // namespace

io::Task<Try<PartitionEnds>> read_table_ends(client::Client& client, meta::TopicPtr topic) {
  const auto info = co_await find_table_topic(client, topic);
  if (!info) co_return std::unexpected(info.error());
  const auto offsets = co_await list_table_offsets(client, *info, client::kLatest);
  if (!offsets) co_return std::unexpected(offsets.error());
  PartitionEnds ends;
  std::int32_t index = 0;
  for (const auto& end : *offsets) ends[{topic->name, index++}] = end.value_or(0);
  co_return ends;
}

io::Task<Try<proto::BackupTable>> read_table(client::Client& client, meta::TopicPtr topic,
                                             PartitionEnds ends) {
  const auto info = co_await find_table_topic(client, topic);
  if (!info) co_return std::unexpected(info.error());
  const auto starts = co_await list_table_offsets(client, *info, client::kEarliest);
  if (!starts) co_return std::unexpected(starts.error());
  client::Fetcher fetcher(client, {.response_timeout = client.options().timeout},
                          [](const std::string&) {});
  for (const auto& [partition, end] : ends) {
    const auto index = static_cast<std::size_t>(partition.second);
    if (index >= starts->size()) co_return try_later("A broker's metadata is behind.");
    const std::int64_t start = (*starts)[index].value_or(0);
    if (start < end) fetcher.assign(*info, partition.second, {.next = start, .end = end});
  }
  TableBuilder builder;
  for (base::Instant until = client.deadline(); !fetcher.finished();) {
    const auto waited = co_await fetcher.wait(std::chrono::seconds(1));
    if (!waited) co_return std::unexpected(waited.error());
    const auto has_advanced =
        fetcher.read([&](const client::FetchedRecord& record) { return builder.add(record); });
    if (!has_advanced) co_return std::unexpected(has_advanced.error());
    if (!builder.fits()) {
      co_return give_up("The topic " + topic->name + " of moldau.s3.backup.topics has more than " +
                        std::to_string(kTableBytesMax >> 20U) + " MiB of current records.");
    }
    if (*has_advanced) until = client.deadline();
    // After an unclean election, the log may end below the offset that was listed.
    if (client.now() >= until) co_return try_later("Reading " + topic->name + " has stalled.");
  }
  proto::BackupTable table;
  meta::to_proto(topic->id, table.mutable_topic_id());
  builder.move_to(table);
  co_return table;
}

io::Task<Try<void>> write_table(BucketCalls& calls, meta::Bucket bucket, meta::TopicPtr topic,
                                const proto::BackupTable* table) {
  client::Client& client = calls.client();
  const auto ends = co_await read_table_ends(client, topic);
  if (!ends) co_return std::unexpected(ends.error());
  const auto present = co_await read_table(client, topic, *ends);
  if (!present) co_return std::unexpected(present.error());
  std::set<TableKey> keys;
  for (const auto& row : present->rows()) keys.emplace(row.partition(), row.key());
  const auto info = co_await find_table_topic(client, topic);
  if (!info) co_return std::unexpected(info.error());
  const auto on_too_large = [&calls, topic](std::uint64_t, const client::Error& error) {
    calls.node().diag.error("restore", "a record of the backup is too large for its topic",
                            {{"topic", topic->name}, {"why", error.what}});
  };
  client::BufferedProducer producer(client, *info,
                                    {.codec = record::Codec::kZstd, .too_large = on_too_large},
                                    [](const client::Delivery&) {});
  Try<void> good;
  for (auto row = table->rows().begin(); good && row != table->rows().end();) {
    for (; good && row != table->rows().end() && !producer.is_full(); ++row) {
      if (keys.contains({row->partition(), row->key()})) continue;
      good = producer.add(record_of_row(*row), calls.node().clock.wall_ms(), 0);
    }
    if (good) good = co_await calls.confirm_backup_broker(bucket);
    if (good) good = co_await producer.flush();
  }
  co_return good;
}

}  // namespace broker::tier
