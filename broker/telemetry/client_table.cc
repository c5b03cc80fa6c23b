#include "broker/telemetry/client_table.h"

#include <algorithm>
#include <array>
#include <charconv>

#include "broker/telemetry/limits.h"

namespace broker::telemetry {
namespace {

void append_sample(std::string& out, std::string_view name, const ClientSeries& client,
                   std::string_view labels, double value) {
  std::array<char, 32> digits{};
  char* end = std::to_chars(digits.data(), digits.data() + digits.size(), value).ptr;
  out.append(name).append("{").append(client.labels, 1).append(labels).append("} ");
  out.append(digits.data(), end).append("\n");
}

void add_previous_values(std::vector<Series>& pushed, const std::vector<Series>& previous) {
  for (Series& each : pushed) {
    if (!each.is_delta) continue;
    const auto found = std::ranges::lower_bound(previous, each, comes_before);
    if (found != previous.end() && !comes_before(each, *found)) each.value += found->value;
  }
}

}  // namespace

std::string exposition_text(const ClientsSeries& clients) {
  if (clients.empty()) return "";
  constexpr std::string_view kInfoName = "kafka_client_info";
  // The format requires the samples of one name to be adjacent.
  std::map<std::string_view, std::string> samples;
  for (const auto& client : clients) {
    append_sample(samples[kInfoName], kInfoName, *client, client->info_labels, 1);
    for (const Series& each : client->series) {
      if (each.name != kInfoName)
        append_sample(samples[each.name], each.name, *client, each.labels, each.value);
    }
  }
  std::string out;
  for (const auto& [name, lines] : samples) {
    out.append("# HELP ").append(name).append(" Clients report this metric.\n# TYPE ").append(name);
    out.append(name.ends_with("_total") ? " counter\n" : " gauge\n").append(lines);
  }
  return out;
}

ClientTable::Admission ClientTable::admit(const Push& push, base::Instant now) {
  expire(now);
  auto found = clients_.find(push.instance_id);
  // Neither another instance ID nor a failed first push lets a connection push sooner.
  if (const auto recent = connections_.find(push.connection); recent != connections_.end()) {
    if (found == clients_.end() || recent->second.instance_id != push.instance_id) {
      return Admission::kTooEarly;
    }
  }
  if (found == clients_.end()) {
    if (clients_.size() >= limits_.clients) return Admission::kTooManyClients;
    found = clients_.emplace(push.instance_id, Client{.user = std::string(push.user)}).first;
  } else {
    const Client& known = found->second;
    if (known.user != push.user) return Admission::kOtherUser;
    if (known.has_terminated) return Admission::kTerminated;
    // Clients vary their first interval between a half and one and a half of what they were told.
    const bool is_early = now - known.pushed_at < push.interval / 2;
    if (is_early && !push.is_terminating && known.subscription_id == push.subscription_id)
      return Admission::kTooEarly;
    by_expiry_.erase({known.expires_at, push.instance_id});
  }
  Client& client = found->second;
  client.subscription_id = push.subscription_id;
  client.pushed_at = now;
  client.has_terminated = push.is_terminating;
  client.expires_at =
      now + std::max<base::Duration>(kRetentionMin,
                                     push.is_terminating ? base::Duration() : 3 * push.interval);
  by_expiry_.emplace(client.expires_at, push.instance_id);
  remember_connection(push, now);
  return Admission::kAdmitted;
}

void ClientTable::remember_connection(const Push& push, base::Instant now) {
  if (const auto known = connections_.find(push.connection); known != connections_.end()) {
    connections_by_expiry_.erase({known->second.expires_at, push.connection});
  }
  const base::Instant expires_at = now + push.interval / 2;
  connections_[push.connection] = {.instance_id = push.instance_id, .expires_at = expires_at};
  connections_by_expiry_.emplace(expires_at, push.connection);
  // Refusing instead would let connections with malformed pushes keep other clients out.
  if (connections_.size() > limits_.clients) forget_first_connection();
}

void ClientTable::forget_first_connection() {
  connections_.erase(connections_by_expiry_.begin()->second);
  connections_by_expiry_.erase(connections_by_expiry_.begin());
}

void ClientTable::abandon(base::Uuid instance_id) {
  const auto found = clients_.find(instance_id);
  if (found == clients_.end() || found->second.shown) return;
  by_expiry_.erase({found->second.expires_at, instance_id});
  clients_.erase(found);
}

std::size_t ClientTable::store(base::Uuid instance_id, ClientSeries pushed) {
  const auto found = clients_.find(instance_id);
  if (found == clients_.end()) return pushed.series.size();
  Client& client = found->second;
  series_count_ -= client.series_count();
  const std::size_t kept =
      std::min({pushed.series.size(), limits_.series_per_client, limits_.series - series_count_});
  const std::size_t dropped = pushed.series.size() - kept;
  pushed.series.resize(kept);
  pushed.series.shrink_to_fit();
  if (client.shown) add_previous_values(pushed.series, client.shown->series);
  client.shown = std::make_shared<const ClientSeries>(std::move(pushed));
  series_count_ += kept;
  return dropped;
}

ClientsSeries ClientTable::snapshot(base::Instant now) {
  expire(now);
  ClientsSeries out;
  for (const auto& [id, client] : clients_) {
    if (client.shown) out.push_back(client.shown);
  }
  return out;
}

void ClientTable::expire(base::Instant now) {
  while (!by_expiry_.empty() && by_expiry_.begin()->first <= now) {
    const auto expired = clients_.extract(by_expiry_.begin()->second);
    series_count_ -= expired.mapped().series_count();
    by_expiry_.erase(by_expiry_.begin());
  }
  while (!connections_by_expiry_.empty() && connections_by_expiry_.begin()->first <= now) {
    forget_first_connection();
  }
}

}  // namespace broker::telemetry
