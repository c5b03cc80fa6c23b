#include "broker/link/core/copy_barrier.h"

namespace broker {
namespace {

bool has_copied(const CopyBarrier::Copy& copy, const CopyBarrier::SourceEnd& wanted) {
  return wanted.offset && copy.end.value_or(0) >= *wanted.offset &&
         (!wanted.lacks_markers || copy.stable_end >= *wanted.offset);
}

std::pair<OffsetHold::Cause, const char*> cause_of_hold(const CopyBarrier::Copy& copy,
                                                        const CopyBarrier::SourceEnd& wanted) {
  using enum OffsetHold::Cause;
  if (!wanted.offset) return {kRecords, "whose end the source does not tell"};
  if (!copy.end) return {kRecords, "whose mirror is not available"};
  if (*copy.end >= *wanted.offset) return {kTransaction, "which has an open transaction"};
  if (!copy.is_final) return {kRecords, "whose mirror is behind"};
  if (copy.may_have_had_more)
    return {kNoLongerCopied, "whose records at the source may be newer than its promotion"};
  return {kNoLongerCopied, "which has more records at the source and is no longer copied"};
}

}  // namespace

void CopyBarrier::observe(const Copies& copies) {
  ++last_look_;
  std::map<Partition, SourceEnd> lacking;
  for (const auto& [partition, copy] : copies) {
    if (!has_copied(copy, copy.source)) lacking.emplace(partition, copy.source);
  }
  for (auto at = awaited_.begin(); at != awaited_.end();) {
    auto& [partition, wanted] = *at;
    if (!lacking.contains(partition) || has_copied(copies.at(partition), wanted)) {
      at = awaited_.erase(at);
      continue;
    }
    // A later end includes an earlier one.
    const SourceEnd& later = lacking.at(partition);
    const bool awaits_only_markers = wanted.offset <= copies.at(partition).end;
    if (!wanted.offset || (awaits_only_markers && later.offset && !later.lacks_markers))
      wanted = later;
    ++at;
  }
  if (awaited_.empty()) {
    passed_look_ = lacking.empty() ? last_look_ : awaited_look_;
    awaited_look_ = last_look_;
    awaited_ = std::move(lacking);
  }
  explain(copies);
}

void CopyBarrier::fail(const std::string& why) {
  ++last_look_;
  hold_ = {.reason =
               "Group offsets wait, because the source's topics cannot be listed: " + why + "."};
}

void CopyBarrier::explain(const Copies& copies) {
  hold_ = {};
  for (const auto& [partition, wanted] : awaited_) {
    const auto [cause, clause] = cause_of_hold(copies.at(partition), wanted);
    if (!hold_.reason.empty() && cause <= hold_.cause) continue;
    hold_ = {cause, "Group offsets wait for " + partition.first + "-" +
                        std::to_string(partition.second) + ", " + clause +
                        ". If this lasts, and no group writes its results there, add the topic to "
                        "those that the link excludes."};
  }
  // Most transactions end before the next look, and a forced promotion should wait that long.
  if (hold_.cause == OffsetHold::Cause::kTransaction && awaited_look_ == last_look_)
    hold_.cause = OffsetHold::Cause::kRecords;
}

}  // namespace broker
