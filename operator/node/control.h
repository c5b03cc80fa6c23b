// Questions and orders to the active controller of one cluster (proto/controller.proto, service
// Admin), to await. What concerns topics is gathered for a moment and asked as one call, since
// there may be thousands of Topics and every call costs the controllers a sync. One executor.
#pragma once

#include <cstdint>
#include <deque>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "common/base/timer_wheel.h"
#include "common/io/executor.h"
#include "common/io/rpc.h"
#include "common/io/task.h"
#include "operator/plan/action.h"
#include "operator/plan/links/link_seen.h"
#include "operator/plan/observed.h"
#include "operator/plan/users/user_marker.h"

namespace kube {

// Why the controller refused or did not answer, for people.
using ControlResult = std::expected<void, std::string>;

// Gathers items and hands them over together, a moment after the first came.
template <class Item, class Result>
class Gather {
 public:
  using Answer = std::move_only_function<void(Result)>;
  struct Waiting {
    Item item;
    Answer answer;
  };
  using Send = std::function<void(std::vector<Waiting>)>;
  Gather(io::Executor& executor, base::Duration linger, std::size_t most, Send send)
      : executor_(executor), linger_(linger), most_(most), send_(std::move(send)) {
    timer_.on_fire([this] { flush(); });
  }
  void add(Item item, Answer answer) {
    if (waiting_.empty()) executor_.timers().set(timer_, executor_.now() + linger_);
    waiting_.push_back({std::move(item), std::move(answer)});
    if (waiting_.size() >= most_) flush();
  }

 private:
  void flush() {
    timer_.cancel();
    send_(std::exchange(waiting_, {}));
  }
  io::Executor& executor_;
  const base::Duration linger_;
  const std::size_t most_;
  const Send send_;
  base::Timer timer_;
  std::vector<Waiting> waiting_;
};

class Control {
 public:
  // `client` finds the active controller by itself.
  Control(io::Executor& executor, std::shared_ptr<io::RpcClient> client);

  // Everything that is always observed; the answers to questions are left empty.
  io::Task<std::expected<ControlSeen, std::string>> observe();
  // What they are. An error of one of them is its answer.
  io::Task<void> answer(ClusterQuestions questions, ControlSeen& seen);
  // Nothing: there is no such topic.
  io::Task<std::expected<std::optional<TopicSeen>, std::string>> topic(std::string name);
  // The topics with that prefix, including those that reserve() announced.
  using PartitionCounts = std::map<std::string, std::int32_t>;
  io::Task<std::expected<PartitionCounts, std::string>> partition_counts(std::string prefix);
  // The next partition_counts() does not use an earlier listing.
  void forget_counts() { counts_at_.reset(); }
  // Returns a lower bound of the topic's age at the last listing, which has no limit for a topic of
  // an earlier release. Returns nothing while the controllers run such a release.
  std::optional<base::WallMs> age_of(const std::string& topic) const;
  // A plan is about to create or grow the topic. Plans that run beside it must count that.
  void reserve(const std::string& topic, std::int32_t partitions);
  // Its markers may be some seconds old, apart from the changes made through this Control.
  io::Task<std::expected<UserSeen, std::string>> user(std::string name);
  // Returns a user without its markers.
  io::Task<std::expected<UserSeen, std::string>> describe_user(std::string name);
  // All of them, as they are at this moment.
  io::Task<std::expected<std::vector<UserMarker>, std::string>> user_markers();
  // Cheap enough for every few seconds. `then` comes unless the findings are those that observe()
  // last returned.
  void if_health_changed(std::function<void()> then);
  // An error counts as no, with the error as the reason.
  io::Task<MayRestart> may_restart(std::int32_t broker);
  // Not older than a second or so: asked for every Topic.
  io::Task<std::expected<std::vector<BrokerSeen>, std::string>> brokers();
  // Returns the version that came with the last result of brokers() or observe().
  std::int32_t feature_version() const { return feature_version_; }
  // Returns all cluster links. With `may_be_old`, the result may be some seconds old.
  using DescribedLinks = std::expected<std::shared_ptr<const LinksSeen>, std::string>;
  io::Task<DescribedLinks> links(bool may_be_old);
  // Returns what the order would do with each topic, without changing anything.
  io::Task<std::expected<std::vector<MirrorStepSeen>, std::string>> try_mirrors(AlterMirrors order);

  // Orders. What had been done before is a success (operator/plan/action.h).
  io::Task<ControlResult> order(Action action);

 private:
  template <class Reply, class Request>
  io::Task<std::expected<Reply, std::string>> ask(const char* method, Request request,
                                                  base::Duration timeout);
  template <class Reply>
  void ask(const char* method, std::string request,
           std::move_only_function<void(std::expected<Reply, std::string>)> then);

  io::Task<ControlResult> carry_out(DrainBroker order);
  io::Task<ControlResult> carry_out(ResumeBroker order);
  io::Task<ControlResult> carry_out(UnregisterBroker order);
  io::Task<ControlResult> carry_out(AddVoter order);
  io::Task<ControlResult> carry_out(RemoveVoter order);
  io::Task<ControlResult> carry_out(EvenOut order);
  io::Task<ControlResult> carry_out(FinalizeFeatureVersion order);
  io::Task<ControlResult> carry_out(AlterClusterConfigs order);
  io::Task<ControlResult> carry_out(AlterTopicConfigs order);
  io::Task<ControlResult> carry_out(CreateTopic order);
  io::Task<ControlResult> carry_out(CreatePartitions order);
  io::Task<ControlResult> carry_out(Reassign order);
  io::Task<ControlResult> carry_out(DeleteTopic order);
  io::Task<ControlResult> carry_out(AlterUser order);
  io::Task<ControlResult> carry_out(AlterLink order);
  io::Task<ControlResult> carry_out(AlterMirrors order);

  io::Task<void> survey_topics(ControlSeen& seen);

  struct ListedTopic {
    std::int32_t partitions = 0;
    std::optional<base::WallMs> age;
  };
  using Listed = std::map<std::string, ListedTopic>;
  using Described = std::expected<std::optional<TopicSeen>, std::string>;
  template <class Item, class Result>
  using Waiting = std::vector<typename Gather<Item, Result>::Waiting>;
  void send_describes(Waiting<std::string, Described> waiting);
  void send_creates(Waiting<CreateTopic, ControlResult> waiting);
  void send_configs(Waiting<AlterTopicConfigs, ControlResult> waiting);
  void send_partitions(Waiting<CreatePartitions, ControlResult> waiting);
  void send_deletes(Waiting<DeleteTopic, ControlResult> waiting);
  // `counts` has the topics up to `after`, from earlier pages.
  void send_listing(Waiting<std::monostate, ControlResult> waiting, const std::string& after = "",
                    Listed listed = {});
  void send_link_describes(Waiting<std::monostate, DescribedLinks> waiting);

  io::Executor& executor_;
  const std::shared_ptr<io::RpcClient> client_;
  std::vector<BrokerSeen> brokers_;
  std::optional<base::Instant> brokers_at_;
  Gather<std::string, Described> describes_;
  Gather<CreateTopic, ControlResult> creates_;
  Gather<AlterTopicConfigs, ControlResult> configs_;
  Gather<CreatePartitions, ControlResult> partitions_;
  Gather<DeleteTopic, ControlResult> deletes_;
  Gather<std::monostate, ControlResult> listings_;
  Gather<std::monostate, DescribedLinks> link_describes_;
  std::int32_t feature_version_ = 1;
  std::size_t health_digest_ = 0;
  std::shared_ptr<const LinksSeen> links_;
  base::Instant links_at_{};
  Listed listed_;
  std::optional<base::Instant> counts_at_;
  struct Reserved {
    std::int32_t partitions = 0;
    base::Instant until;
  };
  std::map<std::string, Reserved> reserved_;            // by topic
  std::map<std::string, std::set<auth::Acl>> markers_;  // by user
  std::optional<base::Instant> markers_at_;
};

}  // namespace kube
