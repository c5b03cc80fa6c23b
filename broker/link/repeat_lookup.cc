#include "broker/link/repeat_lookup.h"

#include <chrono>
#include <memory>
#include <utility>

#include "broker/membership/loss_reports.h"
#include "common/wire/msg/list_groups_request.h"

namespace broker {

struct RepeatLookup::Round {
  RepeatSearch search;
  Done done;
  std::size_t missing = 1;
};

RepeatLookup::RepeatLookup(Node& node, base::Random random, io::Net* in_process)
    : node_(node), peers_(node, random, "repeat-lookup", in_process) {}

void RepeatLookup::run(Reactor& reactor, const std::set<std::string>& topics,
                       const group::Fetcher& fetcher, Done done) {
  const auto round =
      std::make_shared<Round>(RepeatSearch(*node_.image(), fetcher.client_id), std::move(done));
  // The filter keeps an earlier release from listing its groups.
  const wire::ListGroupsRequest request{.states_filter = {"none"},
                                        .moldau_repeat_topics = {topics.begin(), topics.end()},
                                        .moldau_reader = fetcher.reader,
                                        .moldau_member = fetcher.member};
  for (const base::BrokerId coordinator : round->search.coordinators()) {
    ++round->missing;
    peers_.call<wire::ListGroupsResponse>(
        reactor, coordinator, request,
        [this, round, coordinator, &reactor](const auto* response, const io::IoError&) {
          if (response != nullptr) round->search.on_response(coordinator, *response);
          one_done(*round, reactor.executor.now());
        });
  }
  one_done(*round, reactor.executor.now());
}

void RepeatLookup::one_done(Round& round, base::Instant now) {
  if (--round.missing > 0) return;
  if (!round.search.is_complete() && now >= next_warning_.load()) {
    next_warning_ = now + std::chrono::seconds(10);
    node_.diag.warn("link",
                    "consumers at deleted offsets may wait until all group coordinators answer",
                    {{"hint", "every partition of __consumer_offsets needs a leader"}});
  }
  round.done(std::move(round.search));
}

void RepeatLookup::report(const DeletedPosition& position) {
  if (auto loss = position.new_loss(*node_.image(), node_.loss_reports->unrecorded()))
    node_.loss_reports->record(std::move(*loss));
}

}  // namespace broker
