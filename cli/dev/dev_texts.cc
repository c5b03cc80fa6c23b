#include "cli/dev/dev_texts.h"

#include <fmt/format.h>
#include <sys/wait.h>

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <deque>
#include <fstream>
#include <limits>
#include <sstream>

#include "cli/dev/dev_config.h"
#include "common/cli/table.h"
#include "common/config/http_tls.h"

namespace cli::texts {
namespace {

constexpr int kLinesOfLog = 8;
constexpr std::streamoff kTailBytesMax = 16 << 10;

std::string home_of(std::string_view leaf) {
  if (const char* data = std::getenv("XDG_DATA_HOME"); data && *data) {
    return fmt::format("{}/moldau/{}", data, leaf);
  }
  const char* home = std::getenv("HOME");
  if (home && *home) return fmt::format("{}/.local/share/moldau/{}", home, leaf);
  return fmt::format("moldau-{}", leaf == "dev" ? "data" : leaf);
}

std::string cause_of(int status) {
  if (WIFSIGNALED(status)) {
    return fmt::format("killed by signal {} ({})", WTERMSIG(status), strsignal(WTERMSIG(status)));
  }
  return fmt::format("exit status {}", WEXITSTATUS(status));
}

std::string counted_members(const DevMembers& members, DevRole role) {
  const auto count = std::ranges::count_if(
      members, [&](const DevMember& each) { return each.role == role && each.process; });
  return fmt::format("{} {}{}", count, name(role), count == 1 ? "" : "s");
}

}  // namespace

std::string time_of_day() {
  const std::time_t now = std::time(nullptr);
  std::tm parts{};
  localtime_r(&now, &parts);
  return fmt::format("{:02}:{:02}:{:02}", parts.tm_hour, parts.tm_min, parts.tm_sec);
}

std::string default_data_dir() { return home_of("dev"); }
std::string default_cluster_dir() { return home_of("cluster"); }

std::string directory_flag(const std::string& directory) {
  return directory == default_cluster_dir() ? "" : " --data-dir " + directory;
}

std::string addresses(const DevMembers& members) {
  std::string brokers;
  for (const DevMember& each : members) {
    if (each.role != DevRole::kBroker || !each.process) continue;
    brokers += fmt::format("{}127.0.0.1:{}", brokers.empty() ? "" : ",", each.kafka);
  }
  return brokers;
}

const char* http_scheme(const config::GivenValues& given) {
  return config::http_tls(given) ? "https" : "http";
}

std::string after_restore(const config::GivenValues& given, const DevMembers& members) {
  if (!given.contains("moldau.s3.restore")) return {};
  std::string text;
  for (const DevMember& member : members) {
    std::istringstream tail(end_of_file(member.log, std::numeric_limits<int>::max()));
    for (std::string line; std::getline(tail, line);) {
      if (line.contains(" ERROR loss: ")) text += line + "\n";
    }
  }
  return text +
         "`moldau loss list` shows all that the restore lacks, and which applications to "
         "reset.\n\n";
}

std::string greeting(const DevMembers& members, const std::string& directory,
                     const DevSecurity::Lines& locked, const config::GivenValues& given) {
  Table table({{"NODE"}, {"CLIENTS"}, {"HEALTH AND METRICS"}, {"PID", true}});
  for (const DevMember& each : members) {
    if (!each.process) continue;
    table.add({each.title(), each.kafka == 0 ? "-" : fmt::format("127.0.0.1:{}", each.kafka),
               fmt::format("{}://127.0.0.1:{}", http_scheme(given), each.http),
               std::to_string(each.process->pid)});
  }
  const std::string first = locked.profile.empty()
                                ? "  export MOLDAU_BROKERS=" + addresses(members) + "\n"
                                : locked.profile;
  const std::string where = directory_flag(directory);
  const bool has_second = std::ranges::any_of(
      members, [](const DevMember& each) { return each.is(DevRole::kBroker, 2) && each.process; });
  const int victim = has_second ? 2 : 1;
  return fmt::format(
      "moldau is listening on 127.0.0.1:{}   ({} and {}, data in {})\n"
      "\n{}\n"
      "{}"
      "  moldau topic create hello -p 6\n"
      "  echo 'it flows' | moldau produce hello\n"
      "  moldau consume hello -o beginning -e\n"
      "  moldau cluster health --watch\n"
      "\n"
      "  moldau dev kill broker {}{}\n"
      "  moldau dev restart broker {}{}\n"
      "\n"
      "{}Press Ctrl-C to stop the cluster.\n",
      members.front().kafka, counted_members(members, DevRole::kBroker),
      counted_members(members, DevRole::kController), directory, table.draw(false), first, victim,
      where, victim, where, locked.others);
}

std::string end_of_file(const std::string& path, int lines) {
  std::ifstream file(path, std::ios::ate);
  if (!file) return "";
  const std::streamoff size = file.tellg();
  file.seekg(std::max<std::streamoff>(0, size - kTailBytesMax));
  std::deque<std::string> kept;
  for (std::string line; std::getline(file, line);) {
    kept.push_back("    " + escape_control(line) + "\n");
    if (kept.size() > static_cast<std::size_t>(lines)) kept.pop_front();
  }
  std::string text;
  for (const std::string& line : kept) text += line;
  return text;
}

std::string of_death(const DevMember& member, int status, const std::string& directory) {
  const std::string tail = end_of_file(member.log, kLinesOfLog);
  return fmt::format("{} died: {}\n{}  {}{}\n  To start it again, run: moldau dev restart {}{}",
                     member.title(), cause_of(status), tail,
                     tail.empty() ? "Its log is " : "These are the last lines of ", member.log,
                     member.title(), directory_flag(directory));
}

}  // namespace cli::texts
