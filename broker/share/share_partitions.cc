#include "broker/share/share_partitions.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "broker/share/share_reactor.h"
#include "common/base/crc32c.h"

namespace broker {

SharePartitions::SharePartitions(Node& node)
    : sessions_(static_cast<std::size_t>(std::max(0, node.config.group_share_max_sessions))) {
  for (const auto& reactor : node.reactors) {
    reactors_.push_back(std::make_unique<share::ShareReactor>(node, reactor->executor));
  }
}

SharePartitions::~SharePartitions() = default;

share::ShareReactor& SharePartitions::home_of(std::string_view group) const {
  return *reactors_[base::crc32c(std::as_bytes(std::span(group))) % reactors_.size()];
}

share::SessionPlan SharePartitions::begin_session(const share::SessionRequest& request) {
  share::SessionPlan plan = [&] {
    base::Lock lock(mutex_);
    return sessions_.begin(request);
  }();
  if (plan.replaced != nullptr) release(std::string(request.group), plan.replaced);
  return plan;
}

void SharePartitions::end_connection(std::uint64_t connection) {
  std::vector<share::Sessions::Ended> ended;
  {
    base::Lock lock(mutex_);
    ended = sessions_.end_connection(connection);
  }
  for (auto& [group, holder] : ended) release(std::move(group), std::move(holder));
}

void SharePartitions::release(std::string group, share::HolderPtr holder) {
  share::ShareReactor& home = home_of(group);
  home.executor().post([&home, group = std::move(group), holder = std::move(holder)] {
    home.release(group, *holder);
  });
}

std::function<void()> SharePartitions::submit(share::Request request, io::Executor& back,
                                              share::Done done) {
  share::ShareReactor& home = home_of(request.group);
  auto operation = std::make_shared<share::Operation>(home.executor(), std::move(request));
  std::function<void()> cancel = [&home, weak = std::weak_ptr(operation)] {
    home.executor().post([weak] {
      if (const auto waiting = weak.lock()) waiting->cancel();
    });
  };
  share::Done send_back = [&back, done = std::move(done)](share::Answer answer) mutable {
    back.post([done = std::move(done), answer = std::move(answer)]() mutable {
      done(std::move(answer));
    });
  };
  home.executor().post(
      [&home, operation = std::move(operation), send_back = std::move(send_back)]() mutable {
        home.start(std::move(operation), std::move(send_back));
      });
  return cancel;
}

void SharePartitions::stop() {
  for (const auto& reactor : reactors_) {
    reactor->executor().post([&home = *reactor] { home.stop(); });
  }
}

std::size_t SharePartitions::session_count() const {
  base::Lock lock(mutex_);
  return sessions_.count();
}

std::vector<const share::Stats*> SharePartitions::stats() const {
  std::vector<const share::Stats*> all;
  all.reserve(reactors_.size());
  for (const auto& reactor : reactors_) all.push_back(&reactor->stats());
  return all;
}

std::vector<share::QueueGauges> SharePartitions::gauges() const {
  std::vector<share::QueueGauges> all;
  for (const auto& reactor : reactors_) {
    std::ranges::move(reactor->gauges(), std::back_inserter(all));
  }
  return all;
}

}  // namespace broker
