#include "broker/tier/backup/tables.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "common/base/return_if_error.h"
#include "common/client/fetcher.h"
#include "common/client/offsets.h"
#include "common/client/producer/buffered_producer.h"
#include "common/meta/apply.h"

namespace broker::tier {
namespace {

using TableKey = std::pair<std::int32_t, std::string>;

constexpr std::int32_t kSampleFetchBytes = 64 << 10;

// Keeps the last record of each key, as compaction does.
class TableBuilder {
 public:
  // Returns false once the rows exceed kTableBytesMax.
  bool add(const client::FetchedRecord& record) {
    if (!record.key) return true;
    proto::BackupTable::Row row;
    row.set_partition(record.partition);
    row.set_offset(record.offset);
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

io::Task<Try<proto::BackupTable>> read_whole_table(client::Client& client, meta::TopicPtr topic) {
  const auto ends = co_await read_table_ends(client, topic);
  CO_RETURN_IF_ERROR(ends);
  co_return co_await read_table(client, topic, *ends);
}

}  // namespace

io::Task<Try<TableEnds>> read_table_ends(client::Client& client, meta::TopicPtr topic) {
  const auto info = co_await find_table_topic(client, topic);
  if (!info) co_return std::unexpected(info.error());
  const auto offsets = co_await list_table_offsets(client, *info, client::kLatest);
  if (!offsets) co_return std::unexpected(offsets.error());
  TableEnds ends;
  for (const auto& end : *offsets) ends.push_back(end.value_or(0));
  co_return ends;
}

io::Task<Try<proto::BackupTable>> read_table(client::Client& client, meta::TopicPtr topic,
                                             TableEnds ends,
                                             std::optional<std::size_t> sample_count) {
  const auto info = co_await find_table_topic(client, topic);
  if (!info) co_return std::unexpected(info.error());
  const auto starts = co_await list_table_offsets(client, *info, client::kEarliest);
  if (!starts) co_return std::unexpected(starts.error());
  if (ends.size() > starts->size()) co_return try_later("A broker's metadata is behind.");
  client::Fetcher::Options options{.response_timeout = client.options().timeout};
  if (sample_count) options.bytes_max = kSampleFetchBytes;
  client::Fetcher fetcher(client, options, [](const std::string&) {});
  for (std::size_t i = 0; i < ends.size(); ++i) {
    const std::int64_t start = (*starts)[i].value_or(0);
    if (start < ends[i])
      fetcher.assign(*info, static_cast<std::int32_t>(i), {.next = start, .end = ends[i]});
  }
  TableBuilder builder;
  std::size_t wanted_count = sample_count.value_or(SIZE_MAX);
  for (base::Instant until = client.deadline(); !fetcher.finished() && wanted_count > 0;) {
    const auto waited = co_await fetcher.wait(std::chrono::seconds(1));
    if (!waited) co_return std::unexpected(waited.error());
    const auto has_advanced = fetcher.read([&](const client::FetchedRecord& record) {
      return builder.add(record) && --wanted_count > 0;
    });
    if (!has_advanced) co_return std::unexpected(has_advanced.error());
    if (!builder.fits()) {
      co_return give_up("The topic " + topic->name +
                        " is too large for the backup, because it has more than " +
                        std::to_string(kTableBytesMax >> 20U) + " MiB of current records.");
    }
    if (*has_advanced) until = client.deadline();
    // After an unclean election, the log may end below the offset that was listed.
    if (client.now() >= until) co_return try_later("Reading " + topic->name + " has stalled.");
  }
  proto::BackupTable table;
  meta::to_proto(topic->id, table.mutable_topic_id());
  builder.move_to(table);
  table.mutable_ends()->Add(ends.begin(), ends.end());
  co_return table;
}

io::Task<Try<WrittenTable>> write_table(BucketCalls& calls, meta::Bucket bucket,
                                        meta::TopicPtr topic, const proto::BackupTable* table,
                                        std::int16_t acks) {
  client::Client& client = calls.client();
  auto present = co_await read_whole_table(client, topic);
  CO_RETURN_IF_ERROR(present);
  std::map<TableKey, const std::string*> values;
  for (const auto& row : present->rows()) values[{row.partition(), row.key()}] = &row.value();
  const auto info = co_await find_table_topic(client, topic);
  CO_RETURN_IF_ERROR(info);
  std::size_t refused_count = 0;
  const auto on_too_large = [&refused_count](std::uint64_t, const client::Error&) {
    ++refused_count;
  };
  client::BufferedProducer producer(
      client, *info, {.acks = acks, .codec = record::Codec::kZstd, .too_large = on_too_large},
      [](const client::Delivery&) {});
  for (auto row = table->rows().begin(); row != table->rows().end();) {
    for (; row != table->rows().end() && !producer.is_full(); ++row) {
      const auto value = values.find({row->partition(), row->key()});
      if (value != values.end() && *value->second == row->value()) continue;
      CO_RETURN_IF_ERROR(producer.add(record_of_row(*row), calls.node().clock.wall_ms(), 0));
    }
    CO_RETURN_IF_ERROR(co_await calls.confirm_backup_broker(bucket));
    CO_RETURN_IF_ERROR(co_await producer.flush());
  }
  present = co_await read_whole_table(client, topic);
  CO_RETURN_IF_ERROR(present);
  co_return WrittenTable{std::move(*present), refused_count};
}

}  // namespace broker::tier
