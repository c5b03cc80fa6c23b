#include "operator/node/reports.h"

#include <charconv>

#include "common/auth/split.h"

namespace kube {
namespace {

// Longer than the longest pause between two plans that want them.
constexpr base::Duration kReportFresh = std::chrono::seconds(45);

NodeReport report_in(std::string_view page) {
  NodeReport out;
  for (const std::string_view line : auth::split(page, '\n')) {
    const std::string_view value = line.substr(line.find(' ') + 1);
    if (line.starts_with("certificates ")) out.certificates = value;
    if (line.starts_with("quiet_seconds ") && value.size() < 12)
      std::from_chars(value.begin(), value.end(), out.quiet_seconds);
  }
  return out;
}

}  // namespace

void Reports::ask(const Json& pod) {
  const std::string address = text_at(pod, {"status", "podIP"});
  if (address.empty() || !ask_) return;
  auto& asked = asked_.try_emplace(meta_uid(pod), std::make_shared<Asked>()).first->second;
  if (std::exchange(asked->is_under_way, true)) return;
  asked->at = executor_.now();
  ask_(address, [asked](const std::string& page) {
    asked->is_under_way = false;
    asked->report = page.empty() ? std::nullopt : std::optional(report_in(page));
  });
}

std::map<std::string, NodeReport> Reports::recent() {
  std::erase_if(asked_, [&](const auto& each) {
    return !each.second->is_under_way && each.second->at + kReportFresh <= executor_.now();
  });
  std::map<std::string, NodeReport> out;
  for (const auto& [uid, asked] : asked_) {
    if (const auto& report = asked->report) out[uid] = *report;
  }
  return out;
}

}  // namespace kube
