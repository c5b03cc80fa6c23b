// moldau top.
#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <nlohmann/json.hpp>
#include <utility>

#include "cli/client/interrupt.h"
#include "cli/command/admin_options.h"
#include "cli/command/cluster/cluster_facts.h"
#include "cli/command/cluster/top_rates.h"
#include "cli/command/leaf.h"
#include "cli/command/progress.h"
#include "cli/text/shared.h"
#include "common/base/text.h"
#include "common/cli/table.h"
#include "common/wire/msg/describe_log_dirs_request.h"
#include "common/wire/msg/describe_log_dirs_response.h"
#include "common/wire/msg/moldau_admin_request.h"
#include "common/wire/msg/moldau_admin_response.h"
#include "proto/methods.h"
#include "proto/traffic.pb.h"

namespace cli {
namespace {

constexpr std::chrono::milliseconds kBrokerTimeout{2000};

struct TopOptions {
  bool all = false;
  bool once = false;
  std::size_t rows = 10;
};

struct Sample {
  Deadline::Clock::time_point at = Deadline::Clock::now();
  TrafficByRow topics;
  TrafficByRow clients;
  std::map<std::string, DiskUsage> disks;

  double seconds_since(const Sample& other) const {
    return std::chrono::duration<double>(at - other.at).count();
  }
};

Try<Sample> sample_of(Cluster& cluster, std::int32_t broker) {
  const Deadline until = Deadline::in(kBrokerTimeout);
  const auto connection = cluster.connect(Target::broker_id(broker), until);
  if (!connection) return std::unexpected(connection.error());
  wire::MoldauAdminRequest request;
  request.method = proto::methods::kTraffic;
  const auto response = Cluster::exchange<wire::MoldauAdminResponse>(**connection, request, until);
  if (!response) return std::unexpected(response.error());
  proto::TrafficReply traffic;
  if (response->body.error_code != wire::ErrorCode::kNone ||
      !traffic.ParseFromString(std::string(base::as_text(response->body.payload))))
    return std::unexpected(refusal(fmt::format("broker {}", broker), response->body.error_code,
                                   response->body.error_message));
  Sample out;
  for (const auto& each : traffic.topics())
    out.topics[{each.name()}] = {.bytes_in = double(each.bytes_in()),
                                 .bytes_out = double(each.bytes_out()),
                                 .operations = double(each.records_in())};
  for (const auto& each : traffic.clients())
    out.clients[{each.client_id(), each.user(), each.host()}] = {
        .bytes_in = double(each.bytes_in()),
        .bytes_out = double(each.bytes_out()),
        .operations = double(each.requests())};
  wire::DescribeLogDirsRequest all;
  all.topics.reset();
  const auto directories =
      Cluster::exchange<wire::DescribeLogDirsResponse>(**connection, all, until);
  if (!directories) return std::unexpected(directories.error());
  for (const auto& each : directories->body.results) {
    if (each.usable_bytes < 0) continue;
    DiskUsage disk{.free_bytes = each.usable_bytes};
    for (const auto& topic : each.topics) {
      for (const auto& partition : topic.partitions) disk.log_bytes += partition.partition_size;
    }
    out.disks[each.log_dir] = disk;
  }
  return out;
}

std::string per_second(double bytes) { return human_bytes(std::llround(bytes)) + "/s"; }

class Top {
 public:
  Top(const TopOptions& options, Context& context) : options_(options), context_(context) {}

  View refresh() {
    View view{"",
              {{"brokers", Json::array()}, {"down", Json::array()}, {"troubles", Json::array()}}};
    Table brokers({{"BROKER"},
                   {"STATE"},
                   {"IN", true},
                   {"OUT", true},
                   {"SIZE", true},
                   {"FREE", true},
                   {"FULL-IN", true}});
    TrafficByRow topics;
    TrafficByRow clients;
    for (const auto& [id, broker] : registered_brokers(context_.cluster())) {
      const Try<Sample> now =
          broker.fenced ? Try<Sample>(std::unexpect,
                                      ClientError{fmt::format("broker {} is down or fenced", id)})
                        : sample_of(context_.cluster(), id);
      if (!now) {
        add_failed(id, now.error(), brokers, view);
        continue;
      }
      const Sample before = std::exchange(last_[id], *now);
      if (first_.try_emplace(id, *now).second) {
        brokers.add({std::to_string(id), "up", "-", "-", "-", "-", "-"});
        continue;
      }
      add_rates(now->clients, before.clients, now->seconds_since(before), clients);
      add_broker(id, add_rates(now->topics, before.topics, now->seconds_since(before), topics),
                 brokers, view);
    }
    context_.end_with(static_cast<int>(view.text.empty() ? Exit::kOk : Exit::kFailure));
    view.text += brokers.draw(context_.color());
    add_busiest({"topic"}, "records", topics, view);
    add_busiest({"client", "user", "host"}, "requests", clients, view);
    return view;
  }

 private:
  static void add_failed(std::int32_t id, const ClientError& error, Table& table, View& view) {
    if (error.code == wire::ErrorCode::kClusterAuthorizationFailed)
      throw Failure(error.what, error.hint);
    const bool is_down = error.code == wire::ErrorCode::kNone;
    table.add({std::to_string(id), is_down ? "down" : "error", "-", "-", "-", "-", "-"});
    view.text += escape_control(error.what) + "\n";
    view.json["troubles"].push_back(error.what);
    if (is_down) view.json["down"].push_back(id);
  }

  void add_broker(std::int32_t id, const Traffic& rates, Table& table, View& view) {
    const Sample& last = last_[id];
    Sample& first = first_[id];
    DiskUsage all{.free_bytes = last.disks.empty() ? 0 : INT64_MAX};
    double days = INFINITY;
    for (const auto& [path, disk] : last.disks) {
      all.log_bytes += disk.log_bytes;
      all.free_bytes = std::min(all.free_bytes, disk.free_bytes);
      first.disks.try_emplace(path, disk);
      days = std::min(days, days_until_full(disk, first.disks.at(path), last.seconds_since(first)));
    }
    const std::string full =
        days > 3650 ? "-"
        : days >= 2 ? counted(std::llround(days), "day")
                    : human_duration(std::chrono::seconds(std::llround(days * 86'400)));
    table.add({std::to_string(id), "up", per_second(rates.bytes_in), per_second(rates.bytes_out),
               human_bytes(all.log_bytes), human_bytes(all.free_bytes), full});
    view.json["brokers"].push_back({{"broker", id},
                                    {"bytes_in_per_second", rates.bytes_in},
                                    {"bytes_out_per_second", rates.bytes_out},
                                    {"bytes", all.log_bytes},
                                    {"free_bytes", all.free_bytes},
                                    {"days_until_full", days}});
  }

  void add_busiest(const std::vector<std::string>& names, const std::string& counted_thing,
                   const TrafficByRow& rates, View& view) const {
    std::vector<Table::Column> columns(names.begin(), names.end());
    columns.insert(columns.end(), {{"in", true}, {"out", true}, {counted_thing, true}});
    for (Table::Column& each : columns) each.title = base::to_upper(each.title);
    std::multimap<double, const TrafficByRow::value_type*> by_bytes;
    for (const auto& each : rates)
      by_bytes.emplace(-each.second.bytes_in - each.second.bytes_out, &each);
    Table table(columns);
    Json& json = view.json[names.front() + "s"] = Json::array();
    std::size_t shown = 0;
    for (const auto& [bytes, each] : by_bytes) {
      auto [cells, rate] = std::pair(each->first, each->second);
      if (json.size() < options_.rows) {
        Json& row = json.emplace_back();
        for (std::size_t i = 0; i < names.size(); ++i) row[names[i]] = cells[i];
        row.update({{"bytes_in_per_second", rate.bytes_in},
                    {"bytes_out_per_second", rate.bytes_out},
                    {counted_thing + "_per_second", rate.operations}});
      }
      const bool is_hidden =
          bytes == 0 || (names.front() == "client" && is_internal_client(cells[0]));
      if ((is_hidden && !options_.all) || shown++ >= options_.rows) continue;
      cells.insert(cells.end(), {per_second(rate.bytes_in), per_second(rate.bytes_out),
                                 human_count(std::llround(rate.operations)) + "/s"});
      table.add(cells);
    }
    view.text += "\n" + (table.empty() ? "No " + names.front() + " is active.\n"
                                       : table.draw(context_.color()));
  }

  const TopOptions& options_;
  Context& context_;
  std::map<std::int32_t, Sample> first_;
  std::map<std::int32_t, Sample> last_;
};

void show_top(const TopOptions& options, Context& context) {
  context.set_client_id(kTopClientId);
  Top top(options, context);
  top.refresh();
  pause_for(std::chrono::milliseconds(1000));
  show(context, {.watch = !options.once && context.stdout_is_terminal()},
       [&] { return top.refresh(); });
}

}  // namespace

void add_top_command(CLI::App& root, Context& context) {
  auto options = std::make_shared<TopOptions>();
  CLI::App* top = add_leaf(root, context, "top",
                           "Watch the brokers, their disks, and the busiest topics and clients",
                           options, show_top);
  top->add_flag("--once", options->once, "Measure for one second and exit; the default in a pipe");
  top->add_flag("-a,--all", options->all, "Include idle topics, and idle and internal clients");
  top->add_option("-n,--rows", options->rows, "Show this many topics and clients (default 10)")
      ->type_name("N");
  top->footer(
      "Press q to quit. FULL-IN extrapolates the growth since top started, and ignores retention.");
}

}  // namespace cli
