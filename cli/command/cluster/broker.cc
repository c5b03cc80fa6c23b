// moldau broker list | drain | resume | remove | may-restart.
#include <fmt/format.h>

#include "cli/client/admin.h"
#include "cli/command/admin_options.h"
#include "cli/command/cluster/broker_drain.h"
#include "cli/command/cluster/cluster_facts.h"
#include "cli/command/leaf.h"
#include "cli/text/shared.h"
#include "common/cli/table.h"

namespace cli {
namespace {

struct ListOptions {
  WatchOptions watch;
};

View look(Context& context) {
  ClusterFacts facts = gather_facts(context.cluster());
  add_draining(context.admin(), facts);
  View view{.text = broker_table(facts).draw(context.color()), .json = Json::array()};
  for (const auto& [id, broker] : facts.brokers) {
    view.json.push_back({{"id", id},
                         {"host", broker.host},
                         {"port", broker.port},
                         {"rack", broker.rack ? Json(*broker.rack) : Json(nullptr)},
                         {"fenced", broker.fenced},
                         {"draining", broker.draining},
                         {"leaders", broker.leaders},
                         {"replicas", broker.replicas},
                         {"size_bytes", broker.bytes ? Json(*broker.bytes) : Json(nullptr)}});
  }
  return view;
}

void list_brokers(const ListOptions& options, Context& context) {
  show(context, options.watch, [&context] { return look(context); });
}

template <class Options>
void add_id(CLI::App& command, Options& options) {
  command.add_option("BROKER", options.id, "The ID of the broker")
      ->required()
      ->check(CLI::NonNegativeNumber);
}

}  // namespace

void add_broker_commands(CLI::App& root, Context& context) {
  CLI::App* broker = root.add_subcommand("broker", "List, drain and remove brokers");
  broker->require_subcommand(1);

  auto list = std::make_shared<ListOptions>();
  CLI::App* command =
      add_leaf(*broker, context, "list",
               "List the brokers with their state, leaders, replicas and size", list, list_brokers);
  add_admin_options(*command, context);
  add_watch_option(*command, list->watch);

  auto drain = std::make_shared<DrainOptions>();
  command =
      add_leaf(*broker, context, "drain",
               "Move all replicas off a broker, and wait until that is done", drain, drain_broker);
  add_id(*command, *drain);
  command->add_flag("--no-wait", drain->no_wait,
                    "Start the drain and return; repeat the command to see its progress");
  add_admin_options(*command, context);

  auto resume = std::make_shared<BrokerOptions>();
  command =
      add_leaf(*broker, context, "resume",
               "Stop draining a broker, so that it takes replicas again", resume, resume_broker);
  add_id(*command, *resume);
  add_admin_options(*command, context);

  auto remove = std::make_shared<BrokerOptions>();
  command = add_leaf(*broker, context, "remove", "Unregister a broker that is drained and stopped",
                     remove, remove_broker);
  add_id(*command, *remove);
  command->add_flag("-y,--yes", remove->yes, "Do not ask for confirmation");
  add_admin_options(*command, context);

  auto may = std::make_shared<BrokerOptions>();
  command = add_leaf(*broker, context, "may-restart",
                     "Check that a broker can be restarted safely; exit with status 1 if not", may,
                     may_restart_broker);
  add_id(*command, *may);
  add_admin_options(*command, context);
}

}  // namespace cli
