// The result of reading a coordinator's log, or one batch of it.
#pragma once

#include <expected>
#include <functional>
#include <string>
#include <utility>

#include "broker/partition/log_reader.h"
#include "common/record/batch_view.h"
#include "common/record/record_view.h"

namespace broker {

// The error is a message for operators, and is never empty.
using LoadResult = std::expected<void, std::string>;

// Visits the records of a batch that is no control batch.
inline LoadResult load_records(const record::BatchView& batch,
                               const std::function<void(const record::RecordView&)>& visit) {
  std::string error = for_each_record(batch, visit);
  if (!error.empty()) return std::unexpected(std::move(error));
  return {};
}

// Visits the committed batches in order, until one fails. It blocks.
inline LoadResult load_batches(Partition& partition,
                               const std::function<LoadResult(const record::BatchView&)>& visit) {
  auto report = read_batches(partition, [&](const record::BatchView& batch) {
    LoadResult visited = visit(batch);
    return visited ? std::string() : std::move(visited.error());
  });
  if (!report) return std::unexpected(std::move(report.error()));
  return {};
}

}  // namespace broker
