// moldau user list | create | password | delete.
#include <fmt/format.h>
#include <unistd.h>

#include <nlohmann/json.hpp>

#include "cli/command/leaf.h"
#include "cli/command/profile.h"
#include "cli/command/refusals.h"
#include "cli/text/table.h"
#include "common/host/entropy.h"
#include "common/host/secret_file.h"
#include "common/wire/msg/alter_user_scram_credentials_request.h"
#include "common/wire/msg/alter_user_scram_credentials_response.h"
#include "common/wire/msg/describe_user_scram_credentials_request.h"
#include "common/wire/msg/describe_user_scram_credentials_response.h"

namespace cli {
namespace {

using AlterUsers = wire::AlterUserScramCredentialsRequest;

struct UserOptions {
  std::string name;
  std::string password_file;
  std::int32_t iterations = auth::kIterationsMin;
  bool yes = false;
};

// Their mechanisms, by name.
std::map<std::string, std::vector<auth::Mechanism>> all_users(Context& context) {
  const auto told = context.cluster().call<wire::DescribeUserScramCredentialsResponse>(
      Target::any(), wire::DescribeUserScramCredentialsRequest(), whole_refusal("users"));
  std::map<std::string, std::vector<auth::Mechanism>> users;
  for (const auto& user : told.results) {
    for (const auto& each : user.credential_infos)
      users[user.user].push_back(static_cast<auth::Mechanism>(each.mechanism));
  }
  return users;
}

void alter_user(Context& context, const std::string& name, const AlterUsers& request) {
  using Response = wire::AlterUserScramCredentialsResponse;
  context.cluster().call<Response>(Target::controller(), request,
                                   any_refusal("user " + name, &Response::results));
}

void list_users(const UserOptions&, Context& context) {
  Table table({{"USER"}, {"MECHANISMS"}});
  Json all = Json::array();
  for (const auto& [user, mechanisms] : all_users(context)) {
    std::vector<std::string> names;
    for (const auth::Mechanism each : mechanisms) names.emplace_back(name(each));
    table.add({user, joined(names)});
    all.push_back({{"user", user}, {"mechanisms", names}});
  }
  if (context.json()) return context.print_json(all);
  if (table.empty()) return context.remark("no users: `moldau user create NAME` makes one");
  context.print(table.draw(context.color()));
}

std::string new_password(const UserOptions& options) {
  if (!options.password_file.empty() || isatty(STDIN_FILENO) == 0) {
    const bool is_piped = options.password_file.empty() || options.password_file == "-";
    const auto read = host::read_secret(is_piped ? "/dev/stdin" : options.password_file);
    if (!read)
      throw usage_failure("the password: " + read.error(), "pipe it in, or give --password-file");
    return *read;
  }
  std::string password = ask_secret("New password of " + options.name + ": ").value_or("");
  if (password.empty()) throw usage_failure("no password was given");
  if (ask_secret("Once more: ") != password) throw usage_failure("the two passwords differ");
  return password;
}

void set_password(const UserOptions& options, Context& context, bool is_new) {
  if (all_users(context).contains(options.name) == is_new) {
    throw Failure(
        fmt::format("user {} {}", options.name, is_new ? "exists already" : "does not exist"),
        is_new ? "`moldau user password` changes the password" : "see `moldau user list`");
  }
  const std::string password = new_password(options);
  const auto bytes = [](const std::string& text) {
    return base::Bytes(base::as_bytes(text).begin(), base::as_bytes(text).end());
  };
  for (const auto mechanism : {auth::Mechanism::kScramSha512, auth::Mechanism::kScramSha256}) {
    const auth::Credential credential{mechanism, options.iterations,
                                      auth::word_from(host::system_secret())};
    alter_user(context, options.name,
               {.upsertions = {{options.name, std::to_underlying(mechanism), options.iterations,
                                bytes(credential.salt), bytes(credential.salted(password))}}});
  }
  if (context.json()) return context.print_json({{"user", options.name}, {"created", is_new}});
  context.print(
      fmt::format("{} user {}\n", is_new ? "created" : "changed the password of", options.name));
}

void delete_user(const UserOptions& options, Context& context) {
  const auto mechanisms = all_users(context)[options.name];
  if (mechanisms.empty())
    throw Failure(fmt::format("user {} does not exist", options.name), "see `moldau user list`");
  context.confirm(options.yes, fmt::format("Delete user {}?", options.name),
                  "not deleting user " + options.name);
  for (const auth::Mechanism each : mechanisms)
    alter_user(context, options.name, {.deletions = {{options.name, std::to_underlying(each)}}});
  if (context.json()) return context.print_json({{"user", options.name}, {"deleted", true}});
  context.print(fmt::format("deleted user {}\n", options.name));
  context.remark(
      fmt::format("open connections keep their rights until: moldau acl remove {}", options.name));
}

}  // namespace

void add_user_commands(CLI::App& root, Context& context) {
  CLI::App* user = root.add_subcommand("user", "Who can log in with a password");
  user->require_subcommand(1);
  auto options = std::make_shared<UserOptions>();
  add_leaf(*user, context, "list", "Show the users", options, list_users);
  for (const bool is_new : {true, false}) {
    CLI::App* command = add_leaf(
        *user, context, is_new ? "create" : "password",
        is_new ? "Make a user, for SCRAM and PLAIN" : "Change a user's password", options,
        [is_new](const UserOptions& given, Context& in) { set_password(given, in, is_new); });
    command->add_option("NAME", options->name, "The user")->required();
    command
        ->add_option("--password-file", options->password_file,
                     "Read the password from here, not from the standard input")
        ->type_name("FILE");
    command->add_option("--iterations", options->iterations, "Rounds of hashing (default 4096)")
        ->check(CLI::Range(auth::kIterationsMin, auth::kIterationsMax));
  }
  CLI::App* command =
      add_leaf(*user, context, "delete", "Delete a user's password", options, delete_user);
  command->add_option("NAME", options->name, "The user")->required();
  command->add_flag("-y,--yes", options->yes, "Do not ask");
}

}  // namespace cli
