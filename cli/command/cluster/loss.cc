// moldau loss list | acknowledge.
#include "common/meta/tier/loss.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/client/admin.h"
#include "cli/command/admin_options.h"
#include "cli/command/leaf.h"
#include "common/text/when.h"
#include "proto/loss_methods.h"

namespace cli {
namespace {

struct LossListOptions {
  bool all = false;
};
struct LossAcknowledgeOptions {
  std::vector<std::int64_t> ids;
  bool all = false;
  bool give_up = false;
};

std::vector<meta::Loss> fetch_losses(Context& context, bool with_acknowledged) {
  const auto reply = context.admin().call<proto::ListLossesReply>(
      proto::methods::kListLosses, proto::ListLossesRequest(), "losses");
  std::vector<meta::Loss> losses;
  for (const proto::LossRecord& each : reply.losses()) {
    if (with_acknowledged || !each.acknowledged()) losses.push_back(meta::loss_of(each));
  }
  return losses;
}

Json json_of_loss(const meta::Loss& loss) {
  const auto only_if = [](bool is_known, const Json& value) { return is_known ? value : Json(); };
  const bool has_offsets = loss.partition >= 0;
  return {
      {"id", loss.id},
      {"kind", meta::name_of(loss.kind)},
      {"topic", only_if(!loss.topic.empty(), loss.topic)},
      {"partition", only_if(has_offsets, loss.partition)},
      {"start_offset", only_if(has_offsets, loss.start.value())},
      {"end_offset", only_if(has_offsets && loss.end != meta::Loss::kUnknownEnd, loss.end.value())},
      {"application", only_if(!loss.application.empty(), loss.application)},
      {"message", loss.message},
      {"time", text::format_when(loss.time_ms)},
      {"acknowledged", loss.is_acknowledged}};
}

// Losses that follow each other with the same message share it.
View view_of_losses(const std::vector<meta::Loss>& losses) {
  View view;
  view.json = {{"losses", Json::array()}};
  for (std::size_t i = 0; i < losses.size(); ++i) {
    const meta::Loss& loss = losses[i];
    view.json["losses"].push_back(json_of_loss(loss));
    view.text += fmt::format("{:<4} {}  {}: {}{}\n", loss.id, text::format_when(loss.time_ms),
                             meta::name_of(loss.kind), loss.subject(),
                             loss.is_acknowledged ? " (acknowledged)" : "");
    if (i + 1 == losses.size() || losses[i + 1].message != loss.message)
      view.text += fmt::format("     {}\n", loss.message);
  }
  if (losses.empty()) view.text = "No loss is waiting to be acknowledged.\n";
  return view;
}

void list_losses(const LossListOptions& options, Context& context) {
  show(context, {}, [&] { return view_of_losses(fetch_losses(context, options.all)); });
}

void acknowledge_losses(const LossAcknowledgeOptions& options, Context& context) {
  if (options.all == !options.ids.empty())
    throw CLI::ValidationError("name either the IDs of `moldau loss list` or --all");
  std::vector<meta::Loss> losses = fetch_losses(context, !options.all);
  std::erase_if(losses, [&](const meta::Loss& loss) {
    return !options.all && std::ranges::count(options.ids, loss.id) == 0;
  });
  proto::AcknowledgeLossesRequest request;
  request.set_give_up_gaps(options.give_up);
  request.mutable_ids()->Add(options.ids.begin(), options.ids.end());
  for (meta::Loss& loss : losses) {
    if (options.all) request.add_ids(loss.id);
    loss.is_acknowledged = true;
  }
  context.admin().call<proto::AlterLossesReply>(proto::methods::kAcknowledgeLosses, request,
                                                "losses");
  show(context, {}, [&] { return view_of_losses(losses); });
}

}  // namespace

void add_loss_commands(CLI::App& root, Context& context) {
  CLI::App* loss = root.add_subcommand("loss", "List and acknowledge lost records");
  loss->require_subcommand(1);
  const auto listing = std::make_shared<LossListOptions>();
  CLI::App* list =
      add_leaf(*loss, context, "list", "List the records that are missing or were given up",
               listing, list_losses);
  list->add_flag("--all", listing->all, "Also list the acknowledged losses");
  add_admin_options(*list, context);
  const auto options = std::make_shared<LossAcknowledgeOptions>();
  CLI::App* acknowledge =
      add_leaf(*loss, context, "acknowledge", "End the health finding and the alert of losses",
               options, acknowledge_losses);
  acknowledge->add_option("id", options->ids, "The IDs that `moldau loss list` shows");
  acknowledge->add_flag("--all", options->all, "Acknowledge every loss");
  acknowledge->add_flag("--give-up", options->give_up,
                        "Also acknowledge gaps, whose records consumers then skip for good");
  add_admin_options(*acknowledge, context);
}

}  // namespace cli
