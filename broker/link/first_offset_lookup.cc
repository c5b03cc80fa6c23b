#include "broker/link/first_offset_lookup.h"

#include <chrono>
#include <string>
#include <utility>

#include "broker/link/core/limits.h"

namespace broker {

struct FirstOffsetLookup::Round {
  Done done;
  bool is_expected = true;

  void finish() {
    if (done != nullptr) std::exchange(done, nullptr)(is_expected);
  }
};

void FirstOffsetLookup::run(FirstOffsetQuery query, Done done) {
  if (running_count_ >= kFirstOffsetLookupsMax) return done(true);
  const auto round = std::make_shared<Round>(std::move(done));
  node_.reactors[0]->after(kFirstOffsetTimeout, [round] { round->finish(); });
  scope_.spawn(ask(std::move(query), round));
}

io::Task<void> FirstOffsetLookup::ask(FirstOffsetQuery query, std::shared_ptr<Round> round) {
  constexpr std::chrono::seconds kWarningInterval{10};
  ++running_count_;
  co_await expect_first_offset(host_, &query, &round->is_expected);
  --running_count_;
  round->finish();
  const base::Instant now = node_.reactors[0]->executor.now();
  if (!round->is_expected || query.is_share || now < next_warning_) co_return;
  next_warning_ = now + kWarningInterval;
  node_.diag.warn("link", "a consumer has asked for an offset that the link has not copied yet",
                  {{"link", query.link},
                   {"group", query.group},
                   {"hint", "if this lasts, see `moldau link status`"}});
}

}  // namespace broker
