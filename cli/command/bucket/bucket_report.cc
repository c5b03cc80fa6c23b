#include "cli/command/bucket/bucket_report.h"

#include <fmt/format.h>

#include <array>
#include <cstdint>
#include <optional>
#include <utility>

#include "common/text/quantity.h"
#include "common/text/when.h"

namespace cli {
namespace {

namespace audit = broker::tier::audit;

// These are in the order of their enums.
constexpr std::array kAuditSeverities = {"problem", "unchecked", "note"};
constexpr std::array kRestoreStates = {"complete", "unknown", "incomplete", "impossible"};

std::string name_of_point(const audit::Report::Point& point) {
  return point.time_ms ? text::format_when(*point.time_ms) : "latest";
}

std::string line_of_finding(const audit::Finding& finding) {
  std::string subject = finding.topic;
  if (finding.partition) subject += fmt::format("-{}", *finding.partition);
  if (finding.offsets) subject += ", " + audit::offsets_text(*finding.offsets);
  return fmt::format("{} ({}): {}{}\n", kAuditSeverities[std::to_underlying(finding.severity)],
                     finding.kind, subject.empty() ? "" : subject + ": ", finding.message);
}

// The times of backups that follow each other with the same state share a line.
std::string lines_of_points(const std::vector<audit::Report::Point>& points) {
  std::string lines = "A restore to these points would be:\n";
  for (std::size_t first = 0, end = 1; first < points.size(); first = end++) {
    const audit::Outcome& outcome = points[first].outcome;
    while (first > 0 && end < points.size() && points[end].outcome.state == outcome.state) ++end;
    std::string times = name_of_point(points[first]);
    if (end > first + 1)
      times =
          fmt::format("{} to {} ({} backups)", name_of_point(points[end - 1]), times, end - first);
    if (first == 0 && points[0].backup_ms)
      times += ", with the backup of " + text::format_when(*points[0].backup_ms);
    lines += fmt::format("  {:<11} {}\n", kRestoreStates[std::to_underlying(outcome.state)], times);
    if (!outcome.reason.empty()) lines += fmt::format("{:14}{}\n", "", outcome.reason);
  }
  return lines;
}

}  // namespace

std::string text_of_audit(const audit::Report& report, const AuditScope& scope) {
  const auto some = [](std::uint64_t count, const char* noun) {
    return counted(static_cast<std::int64_t>(count), noun);
  };
  std::string out;
  for (const audit::Finding& finding : report.findings) out += line_of_finding(finding);
  if (report.omitted_findings > 0)
    out += fmt::format("The list leaves out {}.\n", some(report.omitted_findings, "finding"));
  if (!out.empty()) out += '\n';
  const audit::Report::Counts& checked = report.checked;
  out += fmt::format("{}\nChecked {}, {}, {} and {} of {}.\n", lines_of_points(report.points),
                     some(checked.backups, "backup"), some(checked.partitions, "partition"),
                     some(checked.manifests, "manifest"), some(checked.segments, "segment"),
                     text::human_bytes(static_cast<std::int64_t>(checked.bytes)));
  if (!scope.topics.empty())
    out += fmt::format("Only the topics that match {} were checked.\n", joined(scope.topics));
  if (!scope.reads_all) out += "The segments' contents were not checked; --read-all does that.\n";
  return out + fmt::format("{} has {} the check for {}.\n", scope.location,
                           report.has_passed ? "passed" : "not passed",
                           name_of_point(report.points.front()));
}

Json json_of_audit(const audit::Report& report, const AuditScope& scope) {
  const auto unless_empty = [](const std::string& text) {
    return text.empty() ? Json() : Json(text);
  };
  Json points = Json::array();
  for (const audit::Report::Point& point : report.points) {
    points.push_back(
        {{"time", name_of_point(point)},
         {"backup_time", point.backup_ms ? Json(text::format_when(*point.backup_ms)) : Json()},
         {"state", kRestoreStates[std::to_underlying(point.outcome.state)]},
         {"reason", unless_empty(point.outcome.reason)}});
  }
  Json findings = Json::array();
  for (const audit::Finding& each : report.findings) {
    findings.push_back({{"severity", kAuditSeverities[std::to_underlying(each.severity)]},
                        {"kind", each.kind},
                        {"topic", unless_empty(each.topic)},
                        {"partition", each.partition ? Json(*each.partition) : Json()},
                        {"start_offset", each.offsets ? Json(each.offsets->start.value()) : Json()},
                        {"end_offset", each.offsets ? Json(each.offsets->end.value()) : Json()},
                        {"message", each.message}});
  }
  const audit::Report::Counts& checked = report.checked;
  return {{"location", scope.location},
          {"passed", report.has_passed},
          {"checked",
           {{"topics", scope.topics.empty() ? Json::array({"*"}) : Json(scope.topics)},
            {"contents", scope.reads_all},
            {"backups", checked.backups},
            {"partitions", checked.partitions},
            {"manifests", checked.manifests},
            {"segments", checked.segments},
            {"bytes", checked.bytes}}},
          {"restore_points", std::move(points)},
          {"findings", std::move(findings)},
          {"omitted_findings", report.omitted_findings}};
}

}  // namespace cli
