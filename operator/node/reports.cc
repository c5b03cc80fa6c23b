#include "operator/node/reports.h"

#include <charconv>

#include "common/base/text.h"

namespace kube {
namespace {

// This exceeds the longest interval between two reconciles that need the reports.
constexpr base::Duration kReportTtl = std::chrono::seconds(45);

NodeReport parse_report(std::string_view page) {
  NodeReport out;
  for (const std::string_view line : base::split(page, '\n')) {
    const std::string_view value = line.substr(line.find(' ') + 1);
    if (line.starts_with("certificates ")) out.certificates = value;
    if (line.starts_with("no_token_keys "))
      out.listeners_without_keys.insert(base::to_lower(std::string(value)));
    if (line.starts_with("quiet_seconds ") && value.size() < 12)
      std::from_chars(value.begin(), value.end(), out.quiet_seconds);
  }
  return out;
}

}  // namespace

void Reports::ask(const Json& pod) {
  const std::string address = text_at(pod, {"status", "podIP"});
  if (address.empty() || !ask_) return;
  auto& request = requests_.try_emplace(meta_uid(pod), std::make_shared<Request>()).first->second;
  if (std::exchange(request->is_in_flight, true)) return;
  request->at = executor_.now();
  ask_(address, [request](const std::string& page) {
    request->is_in_flight = false;
    request->report = page.empty() ? std::nullopt : std::optional(parse_report(page));
  });
}

std::map<std::string, NodeReport> Reports::recent() {
  std::erase_if(requests_, [&](const auto& each) {
    return !each.second->is_in_flight && each.second->at + kReportTtl <= executor_.now();
  });
  std::map<std::string, NodeReport> out;
  for (const auto& [uid, request] : requests_) {
    if (const auto& report = request->report) out[uid] = *report;
  }
  return out;
}

}  // namespace kube
