// moldau quorum status | add | remove.
#include <fmt/format.h>

#include "cli/client/admin.h"
#include "cli/command/admin_options.h"
#include "cli/command/leaf.h"
#include "common/admin/health.h"
#include "common/cli/table.h"
#include "proto/methods.h"

namespace cli {
namespace {

struct StatusOptions {
  WatchOptions watch;
};
struct VoterOptions {
  std::int32_t id = -1;
  std::string address;
  bool yes = false;
};

std::string ago(std::int64_t ms) {
  if (ms < 0) return "never";
  return ms < 1000 ? "now" : fmt::format("{} s ago", (ms + 500) / 1000);
}

// When a majority is down, waiting for a leader would only delay the list of those to start.
proto::DescribeQuorumReply describe_quorum(Context& context) {
  constexpr std::chrono::milliseconds kFirstTimeout{5000};
  const auto first = context.admin().try_call<proto::DescribeQuorumReply>(
      proto::methods::kDescribeQuorum, proto::DescribeQuorumRequest(), "quorum",
      std::min(kFirstTimeout, context.cluster().deadline().left()));
  if (first) return *first;
  if (first.error().what.contains(kNoMajority))
    throw Failure(first.error().what, first.error().hint);
  return context.admin().call<proto::DescribeQuorumReply>(proto::methods::kDescribeQuorum,
                                                          proto::DescribeQuorumRequest(), "quorum");
}

Json quorum_json(const admin::QuorumMember& member) {
  return {{"id", member.id},
          {"role", member.role},
          {"state", member.state},
          {"status", member.status()},
          {"address", member.address ? Json(*member.address) : Json(nullptr)},
          {"end_offset", member.end_offset},
          {"lag", member.lag},
          {"last_contact_ms", member.last_contact_ms},
          {"last_caught_up_ms", member.last_caught_up_ms}};
}

View look_at_quorum(Context& context) {
  const auto quorum = describe_quorum(context);
  Facts head;
  head.add("Leader", fmt::format("controller {}", quorum.leader_id()));
  head.add("Term", std::to_string(quorum.term()));
  head.add("High watermark", std::to_string(quorum.high_watermark()));
  Table table({{"NODE"},
               {"STATE"},
               {"ADDRESS"},
               {"LOG-END-OFFSET", true},
               {"LAG", true},
               {"LAST-CONTACT"}});
  Json members = Json::array();
  for (const admin::QuorumMember& member : admin::members_of(quorum)) {
    // A node alone sends itself no heartbeats.
    const bool is_self =
        member.state == "leads" || (member.state == "reads" && member.last_contact_ms < 0);
    table.add({fmt::format("{} {}", member.role, member.id), member.status(),
               member.address.value_or("-"),
               member.end_offset < 0 ? "-" : std::to_string(member.end_offset),
               member.lag < 0 ? "-" : std::to_string(member.lag),
               is_self ? "-" : ago(member.last_contact_ms)});
    members.push_back(quorum_json(member));
  }
  return {.text = head.draw(context.color()) + "\n" + table.draw(context.color()),
          .json = {{"leader", quorum.leader_id()},
                   {"term", quorum.term()},
                   {"committed", quorum.high_watermark()},
                   {"members", std::move(members)}}};
}

void show_status(const StatusOptions& options, Context& context) {
  show(context, options.watch, [&context] { return look_at_quorum(context); });
}

void add_voter(const VoterOptions& options, Context& context) {
  auto addresses = parse_addresses(options.address);
  if (!addresses || addresses->size() != 1) {
    throw usage_failure(fmt::format("{} is not an address", options.address),
                        "write the controller's gRPC address as host:port");
  }
  proto::AddVoterRequest request;
  request.set_id(options.id);
  request.set_host(addresses->front().host);
  request.set_port(addresses->front().port);
  context.remark(
      fmt::format("waiting for controller {} at {} to catch up", options.id, options.address));
  context.admin().call<proto::AddVoterReply>(proto::methods::kAddVoter, request,
                                             fmt::format("controller {}", options.id));
  if (context.json()) return context.print_json({{"controller", options.id}, {"voter", true}});
  context.print(fmt::format("added controller {} to the quorum\n", options.id));
}

void remove_voter(const VoterOptions& options, Context& context) {
  const std::string title = fmt::format("controller {}", options.id);
  context.confirm(options.yes, fmt::format("Remove {} from the quorum?", title),
                  fmt::format("removing {} needs confirmation", title));
  proto::RemoveVoterRequest request;
  request.set_id(options.id);
  context.admin().call<proto::RemoveVoterReply>(proto::methods::kRemoveVoter, request, title);
  if (context.json()) return context.print_json({{"controller", options.id}, {"voter", false}});
  context.print(fmt::format("removed {} from the quorum; it can be stopped\n", title));
}

}  // namespace

void add_quorum_commands(CLI::App& root, Context& context) {
  CLI::App* quorum = root.add_subcommand("quorum", "Show and change the controller quorum");
  quorum->require_subcommand(1);

  auto status = std::make_shared<StatusOptions>();
  CLI::App* command =
      add_leaf(*quorum, context, "status", "Show the leader, and the lag of each follower", status,
               show_status);
  add_admin_options(*command, context);
  add_watch_option(*command, status->watch);

  auto add = std::make_shared<VoterOptions>();
  command = add_leaf(*quorum, context, "add", "Add a running controller to the quorum as a voter",
                     add, add_voter);
  command->add_option("ID", add->id, "The ID of the controller")
      ->required()
      ->check(CLI::NonNegativeNumber);
  command->add_option("ADDRESS", add->address, "Its gRPC address, as host:port")->required();
  add_admin_options(*command, context);

  auto remove = std::make_shared<VoterOptions>();
  command = add_leaf(*quorum, context, "remove", "Remove a controller from the quorum", remove,
                     remove_voter);
  command->add_option("ID", remove->id, "The ID of the controller")
      ->required()
      ->check(CLI::NonNegativeNumber);
  command->add_flag("-y,--yes", remove->yes, "Do not ask for confirmation");
  add_admin_options(*command, context);
}

}  // namespace cli
