// What the steps of one topic's restore share, and how they treat errors. It lives on the home
// executor.
#pragma once

#include <cstdint>
#include <string>
#include <type_traits>
#include <utility>

#include "broker/tier/copy/partition_objects.h"
#include "broker/tier/undo/limits.h"
#include "common/base/backoff.h"
#include "common/io/disk.h"
#include "common/io/task_scope.h"

namespace broker::tier {

// Offsets of a partition that a restore does not bring back.
struct MissingRange {
  base::Offset start{0};
  base::Offset end{0};
  std::string why;
};

inline std::unexpected<CopyError> passing_undo_error(std::string why) {
  return std::unexpected(CopyError{.message = std::move(why), .is_passing = true});
}

struct UndoContext {
  PartitionObjects::Services services;
  io::Disk& disk;
  std::string prefix;
  std::string staging_path;  // Large segments pass through this file.
  std::uint64_t piece_bytes = undo_limits::kPieceBytes;

  std::uint64_t copied_segments = 0;
  std::uint64_t copied_bytes = 0;
  std::string problem;  // It says what the restore waits for.

  // Repeats a task that returns a CopyResult, until it succeeds or an error has lasted. An outage
  // or a lapse of the ownership never counts as lasting.
  template <class Start>
  std::invoke_result_t<Start&> insist(Start start) {
    for (std::uint32_t failures = 0, lasting = 0;; ++failures) {
      auto result = co_await start();
      if (!result && !result.error().is_passing && services.ownership.may_write()) ++lasting;
      if (result || lasting == undo_limits::kAttempts) {
        if (failures > 0) problem.clear();
        co_return result;
      }
      problem = result.error().message;
      co_await io::pause_for(
          services.home, base::doubled(undo_limits::kRetryFirst, failures, undo_limits::kRetryMax));
    }
  }
};

}  // namespace broker::tier
