#include "cli/command/dev/dev_control.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <filesystem>

#include "cli/client/interrupt.h"
#include "cli/command/dev/dev_logs.h"
#include "cli/dev/control_socket.h"
#include "cli/dev/dev_list.h"
#include "cli/dev/dev_texts.h"
#include "cli/dev/local_ports.h"
#include "cli/text/shared.h"
#include "common/cli/table.h"

namespace cli {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kLookEvery{50};
constexpr milliseconds kProbePatience{300};

struct ControlOptions {
  std::string data_dir;
  std::string role;
  std::optional<std::int32_t> id;
  std::string timeout = "60s";
  bool no_wait = false;
  DevLogOptions logs;

  bool everybody() const { return role.empty(); }
};

DevMembers read(const ControlOptions& options) {
  if (const auto node = read_single_node(options.data_dir)) return {*node};
  auto members = read_members(options.data_dir);
  if (!members) throw Failure(members.error());
  if (*members) return std::move(**members);
  throw Failure(fmt::format("there is no cluster and no running node in {}", options.data_dir),
                "start one with `moldau dev`, or pass its --data-dir");
}

// Who is meant, in the order of dev.json.
DevMembers chosen(const ControlOptions& options) {
  DevMembers members;
  for (DevMember& each : read(options)) {
    if (!options.everybody() && !each.is_single && options.role != name(each.role)) continue;
    if (options.id && *options.id != each.id) continue;
    members.push_back(std::move(each));
  }
  if (!members.empty()) return members;
  throw Failure(fmt::format("there is no {} {} in {}", options.role, options.id.value_or(0),
                            options.data_dir),
                "see `moldau dev list`");
}

bool is_up(const DevMember& member) {
  return member.process && runs(*member.process, member.program());
}

// The cluster comes first. A command that names a role is only meant for a cluster.
std::string default_directory(const ControlOptions& options) {
  std::string cluster = texts::default_cluster_dir();
  const auto members = read_members(cluster);
  if (!options.everybody() || (members && *members && std::ranges::any_of(**members, is_up)))
    return cluster;
  const char* given = std::getenv("MOLDAU_DATA_DIR");
  const std::string single = given != nullptr && *given != 0 ? given : texts::default_data_dir();
  return read_single_node(single) ? single : cluster;
}

// The member as dev.json has it now.
DevMember look_again(const ControlOptions& options, const DevMember& member) {
  for (DevMember& each : read(options)) {
    if (each.is(member.role, member.id)) return std::move(each);
  }
  throw Failure(fmt::format("{} is missing from {}/dev.json", member.title(), options.data_dir));
}

Deadline deadline_of(const ControlOptions& options) {
  const auto timeout = parse_duration(options.timeout);
  if (timeout) return Deadline::in(*timeout);
  throw usage_failure(fmt::format("--timeout {} is not a duration", options.timeout),
                      "write it as 500ms, 10s or 5m");
}

void pause_or_give_up(const Deadline& until, const std::string& what, const DevMember& member) {
  if (until.passed()) throw Failure(what, member.log.empty() ? "" : "see " + member.log);
  pause_for(kLookEvery);
}

// ---- signals

void wait_for_end(const ControlOptions& options, const DevMember& member) {
  const Deadline until = deadline_of(options);
  while (member.process && !has_ended(*member.process)) {
    pause_or_give_up(
        until, fmt::format("{} did not exit within {}", member.title(), options.timeout), member);
  }
}

// Only a process that the data directory names is ever sent anything.
void send_signal(const ControlOptions& options, Context& context, int number,
                 std::string_view done) {
  for (const DevMember& member : chosen(options)) {
    if (!is_up(member)) {
      context.remark(fmt::format("{} is down", member.title()));
      continue;
    }
    kill(member.process->pid, number);
    const bool ends = number == SIGTERM || number == SIGKILL;
    if (number == SIGTERM && is_paused(*member.process)) kill(member.process->pid, SIGCONT);
    if (ends && !options.no_wait) wait_for_end(options, member);
    context.print(fmt::format("{} {} (pid {})\n", member.title(), done, member.process->pid));
  }
}

void ask(const ControlOptions& options, const std::string& request) {
  auto answer = ask_foreground(options.data_dir, request);
  if (!answer) {
    throw Failure(answer.error(), "start it with `moldau dev --brokers 3 --controllers 3`");
  }
  if (*answer != "ok") throw Failure(*answer);
}

void stop(const ControlOptions& options, Context& context) {
  const DevMembers members = chosen(options);
  if (!options.everybody() || members.front().is_single)
    return send_signal(options, context, SIGTERM, "stopped");
  ask(options, "stop");
  for (const DevMember& member : members) {
    if (!options.no_wait) wait_for_end(options, member);
  }
  context.print("the cluster has stopped\n");
}

// ---- restart

void wait_until_ready(const ControlOptions& options, const DevMember& before) {
  const Deadline until = deadline_of(options);
  bool seen = false;  // the new process
  while (true) {
    const DevMember now = look_again(options, before);
    const bool fresh = now.process && now.process != before.process;
    const Readiness readiness = fresh ? ask_readiness(now.http, kProbePatience) : Readiness{};
    if (readiness.ready) return;
    seen = seen || fresh;
    if (seen && !fresh) {
      throw Failure(fmt::format("{} exited again\n{}", now.title(), texts::end_of_file(now.log, 5)),
                    fmt::format("see {}", now.log));
    }
    pause_or_give_up(
        until,
        fmt::format("{} is running, but is not ready after {}: {}", now.title(), options.timeout,
                    readiness.why_not.empty() ? "it does not answer" : readiness.why_not),
        now);
  }
}

void restart(const ControlOptions& options, Context& context) {
  // Who is down comes first and together: none of them may get ready without the others.
  DevMembers members;
  const DevMembers all = chosen(options);
  if (all.front().is_single) {
    throw Failure("a single node has no supervisor that could restart it",
                  "run `moldau dev stop`, and then `moldau dev` again");
  }
  std::ranges::copy_if(all, std::back_inserter(members), std::not_fn(is_up));
  const std::size_t down = members.size();
  for (const DevMember& member : members) ask(options, "restart " + member.title());
  std::ranges::copy_if(all, std::back_inserter(members), is_up);
  // The rest one after the other, so that the cluster stays up.
  for (std::size_t i = 0; const DevMember& member : members) {
    if (i++ >= down) ask(options, "restart " + member.title());
    if (!options.no_wait) wait_until_ready(options, member);
    const DevMember now = look_again(options, member);
    context.print(fmt::format(
        "{} {}\n", member.title(),
        options.no_wait ? "is restarting"
                        : fmt::format("is ready (pid {})", now.process ? now.process->pid : 0)));
    context.flush();
  }
}

// ---- list

std::string state_of(const DevMember& member) {
  if (!is_up(member)) return "down";
  if (is_paused(*member.process)) return "paused";
  // A single node may serve its health on another address, or with TLS.
  if (member.is_single) return member.kafka == 0 ? "starting" : "running";
  const Readiness readiness = ask_readiness(member.http, kProbePatience);
  if (readiness.ready) return "ready";
  return readiness.why_not.empty() ? "starting" : "not ready: " + readiness.why_not;
}

std::string address_of(const std::string& host, std::uint16_t port) {
  return port == 0 ? "-" : io::Address{host, port}.to_string();
}

void list(const ControlOptions& options, Context& context) {
  Table table({{"NODE"}, {"STATE"}, {"PID", true}, {"CLIENTS"}, {"HTTP"}, {"LOG"}});
  for (const DevMember& member : chosen(options)) {
    table.add({member.title(), state_of(member),
               is_up(member) ? std::to_string(member.process->pid) : "-",
               address_of(member.kafka_host, member.kafka),
               address_of(member.http_host, member.http), member.log.empty() ? "-" : member.log});
  }
  context.print(table.draw(context.color()));
}

// ---- the tree

using Run = std::function<void(const ControlOptions&, Context&)>;

CLI::App* add_control(CLI::App& dev, Context& context, const std::string& word,
                      const std::string& about, Run run) {
  auto options = std::make_shared<ControlOptions>();
  CLI::App* command = dev.add_subcommand(word, about);
  command
      ->add_option("ROLE", options->role, "Select only brokers or controllers (default: all nodes)")
      ->check(CLI::IsMember({"broker", "controller"}));
  command->add_option("ID", options->id, "Select only the node with this ID");
  command->add_option("--data-dir", options->data_dir, "The data directory of the cluster or node")
      ->type_name("DIR");
  if (word == "stop" || word == "kill" || word == "restart") {
    command->add_option("--timeout", options->timeout, "How long to wait (default 60s)")
        ->type_name("TIME");
    command->add_flag("--no-wait", options->no_wait, "Return without waiting");
  }
  if (word == "logs") {
    command
        ->add_option("-n,--tail", options->logs.lines,
                     "Print the last N lines of each node (default 20)")
        ->type_name("N")
        ->check(CLI::NonNegativeNumber);
    command->add_flag("-f,--follow", options->logs.follow, "Keep printing new lines until Ctrl-C");
  }
  command->callback([options, command, run = std::move(run), &context] {
    if (command->count("--data-dir") == 0) options->data_dir = default_directory(*options);
    options->data_dir = std::filesystem::absolute(options->data_dir).lexically_normal();
    run(*options, context);
  });
  return command;
}

Run signal_run(int number, std::string_view done) {
  return [number, done](const ControlOptions& options, Context& context) {
    send_signal(options, context, number, done);
  };
}

}  // namespace

void add_dev_control_commands(CLI::App& dev, Context& context) {
  add_control(dev, context, "list", "List the nodes that run on this machine", list);
  add_control(dev, context, "logs", "Print the logs of the nodes",
              [](const ControlOptions& options, Context& in) {
                show_dev_logs(chosen(options), options.logs, in);
              });
  add_control(dev, context, "stop", "Shut down a node or the whole cluster (SIGTERM)", stop);
  add_control(dev, context, "kill", "Kill a node (SIGKILL)", signal_run(SIGKILL, "killed"));
  add_control(dev, context, "pause", "Pause a node (SIGSTOP)", signal_run(SIGSTOP, "paused"));
  add_control(dev, context, "resume", "Resume a paused node (SIGCONT)",
              signal_run(SIGCONT, "resumed"));
  add_control(dev, context, "restart", "Restart a node, and wait until it is ready", restart);
}

}  // namespace cli
