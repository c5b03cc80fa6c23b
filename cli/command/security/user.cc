// moldau user list | create | password | delete.
#include <fmt/format.h>
#include <unistd.h>

#include <nlohmann/json.hpp>

#include "cli/command/leaf.h"
#include "cli/command/security/profile.h"
#include "common/admin/users.h"
#include "common/cli/table.h"
#include "common/host/entropy.h"
#include "common/host/secret_file.h"

namespace cli {
namespace {

struct UserOptions {
  std::string name;
  std::string password_file;
  std::int32_t iterations = auth::kIterationsMin;
  bool yes = false;
};

admin::Users all_users(Context& context) {
  Cluster& cluster = context.cluster();
  return Cluster::value_of(cluster.run(admin::list_users(cluster.client())));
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
  if (table.empty())
    return context.remark("there are no users; `moldau user create NAME` creates one");
  context.print(table.draw(context.color()));
}

std::string new_password(const UserOptions& options) {
  if (!options.password_file.empty() || isatty(STDIN_FILENO) == 0) {
    const bool is_piped = options.password_file.empty() || options.password_file == "-";
    const auto read = host::read_secret(is_piped ? "/dev/stdin" : options.password_file);
    if (!read)
      throw usage_failure("the password cannot be read: " + read.error(),
                          "pass it on the standard input, or with --password-file");
    return *read;
  }
  std::string password = ask_secret("New password of " + options.name + ": ").value_or("");
  if (password.empty()) throw usage_failure("no password was given");
  if (ask_secret("Repeat the password: ") != password)
    throw usage_failure("the two passwords differ");
  return password;
}

void set_password(const UserOptions& options, Context& context, bool is_new) {
  if (all_users(context).contains(options.name) == is_new) {
    throw Failure(
        fmt::format("user {} {}", options.name, is_new ? "already exists" : "does not exist"),
        is_new ? "`moldau user password` changes the password" : "see `moldau user list`");
  }
  auto salted =
      admin::salt_password(new_password(options), options.iterations, host::system_secret());
  Cluster& cluster = context.cluster();
  Cluster::value_of(
      cluster.run(admin::set_password(cluster.client(), options.name, std::move(salted))));
  if (context.json()) return context.print_json({{"user", options.name}, {"created", is_new}});
  context.print(fmt::format("{} user {}\n", is_new ? "created" : "changed the password of",
                            escape_control(options.name)));
}

void delete_user(const UserOptions& options, Context& context) {
  const auto mechanisms = all_users(context)[options.name];
  if (mechanisms.empty())
    throw Failure(fmt::format("user {} does not exist", options.name), "see `moldau user list`");
  context.confirm(options.yes, fmt::format("Delete user {}?", options.name),
                  "deleting user " + options.name + " needs confirmation");
  Cluster& cluster = context.cluster();
  Cluster::value_of(cluster.run(admin::delete_user(cluster.client(), options.name, mechanisms)));
  if (context.json()) return context.print_json({{"user", options.name}, {"deleted", true}});
  context.print(fmt::format("deleted user {}\n", escape_control(options.name)));
  context.remark(fmt::format(
      "note: open connections keep their permissions until you run `moldau acl remove {}`",
      options.name));
}

}  // namespace

std::vector<std::string> user_names(Context& context) {
  std::vector<std::string> names;
  for (const auto& each : all_users(context)) names.push_back(each.first);
  return names;
}

void add_user_commands(CLI::App& root, Context& context) {
  CLI::App* user =
      root.add_subcommand("user", "Manage the users that authenticate with a password");
  user->require_subcommand(1);
  auto options = std::make_shared<UserOptions>();
  add_leaf(*user, context, "list", "List the users", options, list_users);
  for (const bool is_new : {true, false}) {
    CLI::App* command = add_leaf(
        *user, context, is_new ? "create" : "password",
        is_new ? "Create a user for SASL/SCRAM and SASL/PLAIN" : "Change a user's password",
        options,
        [is_new](const UserOptions& given, Context& in) { set_password(given, in, is_new); });
    command->add_option("NAME", options->name, "The user")->required();
    command
        ->add_option("--password-file", options->password_file,
                     "Read the password from this file instead of the standard input")
        ->type_name("FILE");
    command
        ->add_option("--iterations", options->iterations,
                     "The SCRAM iteration count (default 4096)")
        ->check(CLI::Range(auth::kIterationsMin, auth::kIterationsMax));
  }
  CLI::App* command =
      add_leaf(*user, context, "delete", "Delete a user's credentials", options, delete_user);
  command->add_option("NAME", options->name, "The user")->required();
  command->add_flag("-y,--yes", options->yes, "Do not ask for confirmation");
}

}  // namespace cli
