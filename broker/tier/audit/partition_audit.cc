#include "broker/tier/audit/partition_audit.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "broker/tier/audit/limits.h"
#include "broker/tier/audit/manifest_rebuild.h"
#include "broker/tier/audit/segment_audit.h"
#include "common/io/task_scope.h"
#include "common/text/when.h"

namespace broker::tier::audit {
namespace {

using Severity = Finding::Severity;
using Findings = std::vector<Finding>;

// A leader writes its manifest right after a segment, so a folder that has changed within the first
// of these times gets the second to settle.
constexpr base::WallMs kRecentChangeMs = 10'000;
constexpr std::chrono::milliseconds kSettleTime{500};

bool is_problem(const Finding& finding) { return finding.severity == Severity::kProblem; }

// Compares the manifest that a restore would load with what its backup says.
std::optional<Finding> compare_with_backup(const PartitionObjects::Loaded& loaded,
                                           const Expectation& expected) {
  const Manifest& manifest = *loaded.manifest;
  const OffsetRange copied = expected.copied.value_or(OffsetRange());
  const bool was_cut_since = manifest.cut_ms >= expected.backup_ms;
  // Beside a later manifest, only the clocks decide whether the last upload counts.
  const bool must_reach = loaded.is_newest ? !was_cut_since : was_cut_since && expected.time_ms;
  if (const base::Offset from = std::max(copied.start, manifest.end);
      from < copied.end && must_reach) {
    return Finding{.kind = manifest.name.is_claim() ? "missing-manifest" : "outdated-manifest",
                   .message =
                       "The backup says that these records were copied, but no manifest "
                       "lists them.",
                   .offsets = OffsetRange{from, copied.end}};
  }
  const bool was_empty =
      expected.copied && copied.start >= copied.end && expected.time_ms == expected.backup_ms;
  if (!expected.time_ms || loaded.is_newest || was_empty || manifest.start <= copied.start)
    return std::nullopt;
  return Finding{.kind = "deleted-records",
                 .message = expected.copied ? "These records have been deleted since."
                                            : "These records may have been deleted since.",
                 .offsets = OffsetRange{copied.start, manifest.start}};
}

Finding describe_rebuilt(const ManifestRebuild::Plan& plan) {
  Finding finding{.severity = Severity::kNote,
                  .kind = "rebuilt",
                  .message = "A manifest without segments was written."};
  if (plan.segments.empty()) return finding;
  finding.offsets = {std::max(plan.start, plan.segments.front().start), plan.end()};
  finding.message =
      "A manifest was written for these records. Those that were deleted or "
      "truncated after " +
      text::format_when(plan.segments.back().copied_ms) + " may reappear in a restored cluster.";
  return finding;
}

class PartitionAudit {
 public:
  PartitionAudit(const Services& services, const Options& options, const SegmentOrigin& origin,
                 std::vector<std::optional<Expectation>> points)
      : view_(services, options, origin), points_(std::move(points)) {
    if (points_.front() && !points_.front()->time_ms) rebuild_.emplace(view_, *points_.front());
  }

  io::Task<PartitionResult> run() {
    co_await check_until_stable();
    if (!view_.options.rebuilds || !is_rebuild_due_) co_return std::move(result_);
    const auto written = co_await rebuild_->write();
    co_await check_until_stable();
    if (written) {
      result_.findings.insert(result_.findings.begin(), describe_rebuilt(*written));
    } else if (is_rebuild_due_ || std::ranges::any_of(result_.findings, is_problem)) {
      result_.findings.insert(result_.findings.begin(),
                              {.kind = "not-rebuilt", .message = written.error().message});
    }
    co_return std::move(result_);
  }

 private:
  // A cut or a bridged gap gives the same objects another entry.
  using SegmentKey = std::pair<base::Uuid, base::Offset>;

  // A leader may change the folder meanwhile, and bytes may be damaged on their way.
  io::Task<void> check_until_stable() {
    Findings before;
    for (int attempt = 1;; ++attempt) {
      co_await check();
      if (result_.findings.empty() || result_.findings == before || attempt == kAttemptsMax) break;
      before = result_.findings;
      const base::WallMs since = view_.services.clock.wall_ms() - kRecentChangeMs;
      if (std::ranges::any_of(view_.folder.objects(),
                              [&](const io::ObjectInfo& each) { return each.modified_ms > since; }))
        co_await io::pause_for(view_.services.home, kSettleTime);
    }
  }

  io::Task<void> check() {
    result_ = {.outcomes = std::vector<Outcome>(points_.size())};
    is_rebuild_due_ = false;
    faulty_.clear();
    co_await view_.folder.read(view_.keys().folder());
    for (std::size_t i = 0; i < points_.size(); ++i) {
      if (!points_[i]) continue;
      Findings findings = co_await check_point(*points_[i]);
      if (i == 0 && rebuild_) co_await compare_with_segments(findings);
      Outcome& outcome = result_.outcomes[i];
      if (const auto& failure = view_.folder.failure()) {
        outcome = {Outcome::State::kUnknown, failure->message};
        continue;
      }
      if (const auto first = std::ranges::find_if(findings, is_problem); first != findings.end()) {
        outcome = {Outcome::State::kIncomplete,
                   (first->offsets ? offsets_text(*first->offsets) + ": " : "") + first->message};
      } else if (!points_[i]->copied && view_.folder.objects().empty()) {
        outcome = {Outcome::State::kUnknown,
                   "It has no objects, and the backup does not say whether it had any."};
      }
      if (i == 0) result_.findings = std::move(findings);
    }
    if (const auto& failure = view_.folder.failure()) {
      is_rebuild_due_ = false;
      result_.findings.push_back({Severity::kUnchecked, "bucket-error", failure->message});
      co_return;
    }
    result_.checked = {.partitions = 1, .manifests = manifests_.size(), .segments = sizes_.size()};
    for (const auto& [id, size] : sizes_) result_.checked.bytes += size;
  }

  io::Task<Findings> check_point(const Expectation& expected) {
    // A manifest that was cut at a time must not be taken for the stored one of its name.
    const auto pages = std::make_shared<Manifest>();
    if (const auto previous = std::exchange(manifest_, nullptr)) pages->pages = previous->pages;
    const auto loaded = co_await view_.objects.load(expected.generations, pages);
    if (!loaded)
      co_return Findings{{.kind = "damaged-manifest", .message = loaded.error().message}};
    manifest_ = loaded->manifest;
    const bool is_stored = !manifest_->name.is_claim();
    if (is_stored) manifests_.insert(manifest_->name);
    Findings findings;
    if (auto finding = compare_with_backup(*loaded, expected)) {
      if (view_.folder.objects().empty()) {
        finding->kind = "missing-folder";
        finding->message = "The backup says that these records were copied, but the folder " +
                           view_.keys().folder() + " does not exist.";
      }
      findings.push_back(std::move(*finding));
    } else if (loaded->is_newest) {
      const auto lacks =
          co_await view_.objects.lacks_later_manifest(manifest_, expected.generations);
      if (lacks.value_or(true)) {
        findings.push_back({.kind = is_stored ? "outdated-manifest" : "missing-manifest",
                            .message = "No manifest lists the segments from offset " +
                                       std::to_string(manifest_->end.value()) + " on."});
      }
    }
    if (const base::Offset end = manifest_->end,
        from = std::max(manifest_->start, manifest_->discarded_from.value_or(end));
        from < end) {
      findings.push_back({.kind = "unfinished-resync",
                          .message = "A restore leaves these records out, because a resync was "
                                     "discarding them. A failover may have kept them.",
                          .offsets = OffsetRange{from, end}});
    }
    co_await check_segments(findings);
    co_return findings;
  }

  io::Task<void> check_segments(Findings& findings) {
    std::vector<const RemoteSegment*> entries;
    manifest_->for_each(manifest_->start, [&](const RemoteSegment& entry) {
      if (!intact_.contains({entry.id, entry.end})) entries.push_back(&entry);
      return true;
    });
    co_await for_each_index(entries.size(), kSegmentsAtOnce,
                            [&](std::size_t i) { return check_entry(*entries[i]); });
    for (const RemoteSegment* entry : entries) {
      const auto found = faulty_.find({entry->id, entry->end});
      if (found != faulty_.end()) findings.push_back(found->second);
    }
  }

  io::Task<void> check_entry(RemoteSegment entry) {
    const SegmentKey key{entry.id, entry.end};
    if (faulty_.contains(key)) co_return;
    const std::vector<RemoteEpoch>& epochs = manifest_->epochs;
    auto finding = co_await check_segment(
        view_, entry, epochs.empty() ? base::LeaderEpoch(INT32_MAX) : epochs.back().leader_epoch);
    sizes_.emplace(entry.id, entry.size);
    if (finding) {
      faulty_.emplace(key, std::move(*finding));
    } else {
      intact_.insert(key);
    }
  }

  // Finds out what a rebuild would change. For an intact partition this needs no request.
  io::Task<void> compare_with_segments(Findings& findings) {
    const auto has = [&](std::string_view kind) {
      return std::ranges::any_of(findings,
                                 [&](const Finding& each) { return each.kind.ends_with(kind); });
    };
    const bool lacks_manifest = has("-manifest") || has("missing-folder");
    const bool lacks_segments = has("missing-object") || has("hole");
    const auto plan = co_await rebuild_->plan();
    if (!plan) {
      if (lacks_manifest)
        findings.push_back({.kind = "not-rebuilt", .message = plan.error().message});
      co_return;
    }
    const auto unlisted = lacks_manifest ? std::nullopt : unlisted_part(*plan);
    const bool is_repairable = (lacks_manifest || lacks_segments) && plan->holes.empty();
    if (is_repairable) {
      findings.push_back(
          {Severity::kNote, "repairable", "The segments are complete, so --rebuild repairs this."});
    } else if (unlisted) {
      findings.push_back({Severity::kNote, "unlisted-segments",
                          "No manifest lists these records, as when a leader stops right after an "
                          "upload. --rebuild adds them.",
                          unlisted});
    }
    if (!lacks_manifest && !is_repairable && !(unlisted && view_.options.rebuilds)) co_return;
    is_rebuild_due_ = plan->holes.empty() || view_.options.accepts_holes;
    for (const OffsetRange& hole : plan->holes) {
      findings.push_back({Severity::kProblem, "hole",
                          std::string("No complete segment has these records") +
                              (hole.end > plan->end() ? " or any later ones" : "") +
                              ". Put their objects back, or use --rebuild --with-holes.",
                          hole});
    }
  }

  std::optional<OffsetRange> unlisted_part(const ManifestRebuild::Plan& plan) const {
    const bool is_rebuilt = manifest_->name.sequence >= kRebuiltSequenceMin;
    std::optional<OffsetRange> part;
    for (const RemoteSegment& each : plan.segments) {
      const RemoteSegment* listed = manifest_->find(each.end - 1);
      // A restored cluster has gone on without what its ancestors had not listed.
      const bool is_own = stamp_of(each.id) > ManifestName{points_[0]->generations[0].generation};
      if (listed != nullptr ? is_hole(*listed)
                            : (is_own || is_rebuilt) && each.end > manifest_->end)
        part = {part ? part->start : each.start, each.end};
    }
    return part;
  }

  PartitionView view_;
  const std::vector<std::optional<Expectation>> points_;
  std::optional<ManifestRebuild> rebuild_;  // It exists if the first point is `latest`.
  bool is_rebuild_due_ = false;
  std::shared_ptr<const Manifest> manifest_;  // It is that of the point that was checked last.
  std::set<ManifestName> manifests_;
  std::map<base::Uuid, std::uint64_t> sizes_;
  std::set<SegmentKey> intact_;
  std::map<SegmentKey, Finding> faulty_;
  PartitionResult result_;
};

}  // namespace

io::Task<PartitionResult> audit_partition(Services services, const Options& options,
                                          SegmentOrigin origin,
                                          std::vector<std::optional<Expectation>> points) {
  PartitionAudit audit(services, options, origin, std::move(points));
  co_return co_await audit.run();
}

}  // namespace broker::tier::audit
