#include "cli/text/aliases.h"

#include <algorithm>

#include "common/base/text.h"

namespace cli {
namespace {

using Words = std::vector<std::string>;

// In a command line that begins with `command`, the words `foreign` become the words `native`.
struct Alias {
  std::string_view command;
  std::string_view foreign;
  std::string_view native;
};

// These aliases select the command: wherever their words appear, they replace the beginning of the
// line. They are applied in this order.
constexpr Alias kCommands[] = {{"topics", "", "topic"},
                               {"consumer-groups", "", "group"},
                               {"groups", "", "group"},
                               {"share-groups", "", "group"},
                               {"streams-groups", "", "group"},
                               {"redrive", "", "group redrive"},
                               {"configs", "", "config"},
                               {"acls", "", "acl"},
                               {"users", "", "user"},
                               {"brokers", "", "broker"},
                               {"console-consumer", "", "consume"},
                               {"console-producer", "", "produce"},
                               {"topic consume", "", "consume"},
                               {"topic produce", "", "produce"},
                               {"transactions", "", "txn"},
                               {"metadata-quorum", "", "quorum"},
                               {"dump-log", "", "log dump"},
                               {"log-dirs", "--describe", "topic list --size"},
                               {"get-offsets", "", "topic describe"},
                               {"leader-election", "", "partition elect"},
                               {"reassign-partitions", "", "partition move"},
                               {"features", "describe", "cluster upgrade status"},
                               {"server-start", "", "dev --config"},
                               {"security", "", ""},
                               {"redpanda admin brokers", "", "broker"},
                               {"redpanda start", "", "dev"},
                               {"container start", "", "dev"},
                               {"start", "", "dev"},
                               {"health", "", "cluster health"},
                               {"status", "", "cluster health"},
                               {"cluster status", "", "cluster info"},
                               {"cluster metadata", "", "cluster info"},
                               {"lag", "", "group list --lag"},
                               {"topic alter-config", "", "topic alter"},
                               {"topic rm", "", "topic delete"},
                               {"topic trim-prefix", "", "topic delete-records"},
                               {"topic trim", "", "topic delete-records"},
                               {"delete-records", "", "topic delete-records"},
                               {"group offset-delete", "", "group delete-offsets"},
                               {"group", "--delete-offsets", "group delete-offsets"},
                               {"broker decommission", "", "broker drain"},
                               {"broker recommission", "", "broker resume"},
                               {"quorum", "describe", "quorum status"},
                               {"topic", "--create", "topic create"},
                               {"topic", "--list", "topic list"},
                               {"topic", "--describe", "topic describe"},
                               {"topic", "--alter", "topic alter"},
                               {"topic", "--delete", "topic delete"},
                               {"group", "--list", "group list"},
                               {"group", "--describe", "group describe"},
                               {"group", "--delete", "group delete"},
                               {"group", "--reset-offsets", "group seek"},
                               {"group describe", "--all-groups", "group list --lag"},
                               {"config", "--describe", "config get"},
                               {"config", "--add-config", "config set"},
                               {"config", "--delete-config", "config delete"},
                               {"acl", "--list", "acl list"},
                               {"acl", "--add", "acl allow"},
                               {"", "-C", "consume"},
                               {"", "-P", "produce"},
                               {"", "-L", "topic list"},
                               {"topic list", "-t", "topic describe"}};

constexpr Alias kOptions[] = {
    {"", "--bootstrap-server", "-b"},
    {"", "--bootstrap-servers", "-b"},
    {"", "--broker-list", "-b"},
    {"", "--consumer.config", "--profile"},
    {"", "--producer.config", "--profile"},
    {"", "-F", "--profile"},
    {"", "-J", "--json"},
    {"topic", "--topic", ""},
    {"topic", "-t", ""},
    {"topic", "--replicas", "-r"},
    {"topic", "--topic-config", "-c"},
    {"topic", "--set", "-c"},
    {"topic delete-records", "--offset", "--before"},
    {"topic delete-records", "-o", "--before"},
    {"topic delete-records", "--partitions", "-p"},
    {"topic delete-records", "--no-confirm", "--yes"},
    {"consume", "--include", "--regex"},
    {"consume", "--whitelist", "--regex"},
    {"consume", "--topic", ""},
    {"consume", "-t", ""},
    {"consume", "--from-beginning", "--from beginning"},
    {"consume", "--max-messages", "-n"},
    {"consume", "--num", "-n"},
    {"consume", "-c", "-n"},
    {"consume", "-G", "-g"},
    {"consume", "-q", ""},
    {"consume", "--property print.key=true", "--keys"},
    {"consume", "--property print.headers=true", "--headers"},
    {"consume", "--isolation-level read_committed", ""},
    {"consume", "--csv", "-f csv"},
    {"produce", "--topic", ""},
    {"produce", "-t", ""},
    {"produce", "--compression-codec", "-z"},
    {"produce", "--request-required-acks", "-a"},
    {"produce", "--csv --key", "-f csv --key-field"},
    {"produce", "--csv", "-f csv"},
    {"produce", "--property parse.key=true --property key.separator", "-K"},
    {"produce", "--property parse.key=true", "-K \\t"},
    {"group", "--group", ""},
    {"group", "--to-earliest", "--to beginning"},
    {"group", "--to-latest", "--to end"},
    {"group", "--to-offset", "--to"},
    {"group", "--to-datetime", "--to"},
    {"group", "--to-current", "--shift-by 0"},
    {"group", "--all-topics", ""},
    {"group seek", "--dry-run", ""},
    {"config", "--alter", ""},
    {"config", "--entity-type topics", "topic"},
    {"config", "--entity-type brokers", "broker"},
    {"config", "--entity-name", ""},
    {"config", "--entity-default", "default"},
    {"config", "--topic", "topic"},
    {"acl", "--allow-principal", ""},
    {"acl", "--producer", "--produce --create"},
    {"acl", "--consumer", "--consume"},
    {"quorum", "--status", ""},
    {"log", "--files", ""},
    {"log", "--print-data-log", "--records"}};

Words words_of(std::string_view text) {
  if (text.empty()) return {};
  const auto parts = base::split(text, ' ');
  return {parts.begin(), parts.end()};
}

bool starts_with_command(const Words& words, const Alias& alias) {
  const Words command = words_of(alias.command);
  return std::ranges::mismatch(command, words).in1 == command.end();
}

void replace_command(const Alias& alias, Words& words) {
  if (!starts_with_command(words, alias)) return;
  const Words foreign = words_of(alias.foreign);
  const Words native = words_of(alias.native);
  const auto found = std::ranges::search(words, foreign);
  if (found.empty() && !foreign.empty()) return;
  words.erase(found.begin(), found.end());
  words.erase(words.begin(), words.begin() + std::ssize(words_of(alias.command)));
  words.insert(words.begin(), native.begin(), native.end());
}

void replace_options(const Alias& alias, Words& words) {
  if (!starts_with_command(words, alias)) return;
  const Words foreign = words_of(alias.foreign);
  const Words native = words_of(alias.native);
  while (true) {
    const auto found = std::ranges::search(words, foreign);
    if (found.empty()) return;
    words.insert(words.erase(found.begin(), found.end()), native.begin(), native.end());
  }
}

}  // namespace

std::vector<std::string> expand_aliases(std::vector<std::string> words) {
  if (!words.empty() && (words[0] == "kcat" || words[0] == "kafkacat" || words[0] == "rpk"))
    words.erase(words.begin());
  if (words.empty()) return words;
  if (words[0].starts_with("kafka-")) words[0] = words[0].substr(6, words[0].find(".sh") - 6);
  Words all;
  for (const std::string& each : words) {
    const std::size_t equals = each.starts_with("--") || each.starts_with("key.separator=")
                                   ? each.find('=')
                                   : std::string::npos;
    all.push_back(each.substr(0, equals));
    if (equals != std::string::npos) all.push_back(each.substr(equals + 1));
  }
  if (all[0].starts_with('-') && std::ranges::count(all, "-G") > 0 &&
      std::ranges::count(all, "-C") == 0)
    all.emplace_back("-C");
  for (const Alias& each : kCommands) replace_command(each, all);
  for (const Alias& each : kOptions) replace_options(each, all);
  return all;
}

std::string shell_word(const std::string& word) {
  const auto is_plain = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 ||
           std::string_view("-_.,:/=@+").contains(c);
  };
  if (!word.empty() && std::ranges::all_of(word, is_plain)) return word;
  std::string out = "'";
  for (const char c : word) out += c == '\'' ? "'\\''" : std::string(1, c);
  return out + "'";
}

}  // namespace cli
