// moldau top.
#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include "cli/client/interrupt.h"
#include "cli/command/admin_options.h"
#include "cli/command/leaf.h"
#include "cli/command/progress.h"
#include "cli/text/quantity.h"
#include "cli/text/table.h"
#include "common/wire/msg/describe_log_dirs_request.h"
#include "common/wire/msg/describe_log_dirs_response.h"
#include "common/wire/msg/moldau_admin_request.h"
#include "common/wire/msg/moldau_admin_response.h"
#include "proto/methods.h"
#include "proto/traffic.pb.h"

namespace cli {
namespace {

constexpr std::chrono::milliseconds kBrokerPatience{2000};

struct TopOptions {
  bool once = false;
  std::size_t rows = 10;
};

// Bytes in, bytes out, and records or requests; by the first cells of their row.
using Flows = std::map<std::vector<std::string>, std::array<double, 3>>;

struct Sample {
  struct Disk {
    std::int64_t logs = 0;
    std::int64_t free = 0;
  };
  Deadline::Clock::time_point at = Deadline::Clock::now();
  Flows topics;
  Flows clients;
  std::map<std::string, Disk> disks;

  double seconds_since(const Sample& other) const {
    return std::chrono::duration<double>(at - other.at).count();
  }
};

Try<Sample> sample_of(Cluster& cluster, std::int32_t broker) {
  const Deadline until = Deadline::in(kBrokerPatience);
  const auto connection = cluster.connect(Target::broker_id(broker), until);
  if (!connection) return std::unexpected(connection.error());
  wire::MoldauAdminRequest request;
  request.method = proto::methods::kTraffic;
  const auto told = Cluster::exchange<wire::MoldauAdminResponse>(**connection, request, until);
  if (!told) return std::unexpected(told.error());
  proto::TrafficReply traffic;
  if (told->body.error_code != wire::ErrorCode::kNone ||
      !traffic.ParseFromString(std::string(base::as_text(told->body.payload))))
    return std::unexpected(
        refusal(fmt::format("broker {}", broker), told->body.error_code, told->body.error_message));
  Sample out;
  for (const auto& each : traffic.topics())
    out.topics[{each.name()}] = {double(each.bytes_in()), double(each.bytes_out()),
                                 double(each.records_in())};
  for (const auto& each : traffic.clients())
    out.clients[{each.client_id(), each.user(), each.host()}] = {
        double(each.bytes_in()), double(each.bytes_out()), double(each.requests())};
  wire::DescribeLogDirsRequest all;
  all.topics.reset();
  const auto directories =
      Cluster::exchange<wire::DescribeLogDirsResponse>(**connection, all, until);
  if (!directories) return std::unexpected(directories.error());
  for (const auto& each : directories->body.results) {
    if (each.usable_bytes < 0) continue;
    Sample::Disk& disk = out.disks[each.log_dir] = {0, each.usable_bytes};
    for (const auto& topic : each.topics) {
      for (const auto& partition : topic.partitions) disk.logs += partition.partition_size;
    }
  }
  return out;
}

// Returns their sum.
std::array<double, 3> add_rates(const Flows& now, Flows before, double seconds, Flows& rates) {
  std::array<double, 3> sum{};
  for (const auto& [who, counts] : now) {
    for (std::size_t i = 0; i < sum.size(); ++i) {
      const double rate = std::max(0.0, counts[i] - before[who][i]) / seconds;
      rates[who][i] += rate;
      sum[i] += rate;
    }
  }
  return sum;
}

std::string per_second(double bytes) { return human_bytes(std::llround(bytes)) + "/s"; }

class Top {
 public:
  Top(const TopOptions& options, Context& context) : options_(options), context_(context) {}

  View look() {
    View view{"", {{"brokers", Json::array()}, {"troubles", Json::array()}}};
    Table brokers({{"BROKER"},
                   {"IN", true},
                   {"OUT", true},
                   {"LOGS", true},
                   {"FREE", true},
                   {"FULL IN", true}});
    Flows topics;
    Flows clients;
    auto all = context_.cluster().metadata(std::vector<std::string>()).brokers;
    std::ranges::sort(all, {}, [](const auto& each) { return each.node_id; });
    for (const auto& each : all) {
      const auto now = sample_of(context_.cluster(), each.node_id);
      if (!now) {
        view.text += escape_control(now.error().what) + "\n";
        view.json["troubles"].push_back(now.error().what);
        continue;
      }
      const Sample before = std::exchange(last_[each.node_id], *now);
      if (first_.try_emplace(each.node_id, *now).second) continue;
      add_rates(now->clients, before.clients, now->seconds_since(before), clients);
      add_broker(each.node_id,
                 add_rates(now->topics, before.topics, now->seconds_since(before), topics), brokers,
                 view);
    }
    context_.end_with(static_cast<int>(view.text.empty() ? Exit::kOk : Exit::kFailure));
    view.text += brokers.draw(context_.color());
    add_busiest({"topic"}, "records", topics, view);
    add_busiest({"client", "user", "host"}, "requests", clients, view);
    return view;
  }

 private:
  void add_broker(std::int32_t id, const std::array<double, 3>& rates, Table& table, View& view) {
    Sample::Disk all{0, last_[id].disks.empty() ? 0 : INT64_MAX};
    double days = INFINITY;
    for (const auto& [path, disk] : last_[id].disks) {
      all = {all.logs + disk.logs, std::min(all.free, disk.free)};
      const auto grown =
          double(disk.logs - first_[id].disks.try_emplace(path, disk).first->second.logs);
      if (grown > 0)
        days = std::min(days,
                        double(disk.free) / grown * last_[id].seconds_since(first_[id]) / 86'400);
    }
    const std::string full =
        days > 3650 ? "-"
        : days >= 2 ? counted(std::llround(days), "day")
                    : human_duration(std::chrono::seconds(std::llround(days * 86'400)));
    table.add({std::to_string(id), per_second(rates[0]), per_second(rates[1]),
               human_bytes(all.logs), human_bytes(all.free), full});
    view.json["brokers"].push_back({{"broker", id},
                                    {"bytes_in_per_second", rates[0]},
                                    {"bytes_out_per_second", rates[1]},
                                    {"bytes", all.logs},
                                    {"free_bytes", all.free},
                                    {"days_until_full", days}});
  }

  void add_busiest(const std::vector<std::string>& names, const std::string& counted_thing,
                   const Flows& rates, View& view) const {
    std::vector<Table::Column> columns(names.begin(), names.end());
    columns.insert(columns.end(), {{"in", true}, {"out", true}, {counted_thing, true}});
    for (Table::Column& each : columns)
      std::ranges::transform(each.title, each.title.begin(),
                             [](char c) { return static_cast<char>(std::toupper(c)); });
    std::multimap<double, const Flows::value_type*> by_bytes;
    for (const auto& each : rates) by_bytes.emplace(-each.second[0] - each.second[1], &each);
    Table table(columns);
    Json& json = view.json[names.front() + "s"] = Json::array();
    for (const auto& [bytes, each] : by_bytes) {
      if (json.size() == options_.rows) break;
      auto [cells, rate] = std::pair(each->first, each->second);
      Json& row = json.emplace_back();
      for (std::size_t i = 0; i < names.size(); ++i) row[names[i]] = cells[i];
      row.update({{"bytes_in_per_second", rate[0]},
                  {"bytes_out_per_second", rate[1]},
                  {counted_thing + "_per_second", rate[2]}});
      cells.insert(cells.end(), {per_second(rate[0]), per_second(rate[1]),
                                 human_count(std::llround(rate[2])) + "/s"});
      table.add(cells);
    }
    view.text += "\n" + table.draw(context_.color());
  }

  const TopOptions& options_;
  Context& context_;
  std::map<std::int32_t, Sample> first_;
  std::map<std::int32_t, Sample> last_;
};

void show_top(const TopOptions& options, Context& context) {
  Top top(options, context);
  top.look();
  pause_for(std::chrono::milliseconds(1000));
  show(context, {.watch = !options.once && context.stdout_is_terminal()},
       [&] { return top.look(); });
}

}  // namespace

void add_top_command(CLI::App& root, Context& context) {
  auto options = std::make_shared<TopOptions>();
  CLI::App* top =
      add_leaf(root, context, "top", "Watch the busiest topics and clients, and the disks", options,
               show_top);
  top->add_flag("--once", options->once, "Look at one second and end, as it does in a pipe");
  top->add_option("-n,--rows", options->rows, "Of topics and of clients (default 10)")
      ->type_name("N");
  top->footer(
      "FULL IN goes by how the logs have grown since top began. It does not foresee retention.");
}

}  // namespace cli
