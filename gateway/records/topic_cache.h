// The metadata of the topics that one caller uses, so that a request rarely has to ask for it.
// Concurrent lookups of a topic share one request. It is a state of its Caller.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "gateway/access/caller.h"

namespace gateway {

using SharedTopic = std::shared_ptr<const client::TopicInfo>;

class TopicCache {
 public:
  explicit TopicCache(Caller& caller) : caller_(caller) {}

  // Returns metadata that is at most kTopicAgeMax old, unless the brokers are slow to refresh it.
  // Without any, it retries until `until`. With `creates`, a broker may create the topic.
  io::Task<client::Try<SharedTopic>> find(std::string name, bool creates, base::Instant until);
  // Makes one attempt, which begins after this call.
  io::Task<client::Try<SharedTopic>> reload(std::string name, bool creates);

 private:
  struct Load {
    base::Instant started;
    std::optional<client::Try<SharedTopic>> result;
    std::vector<std::shared_ptr<client::Signal>> waiters;
  };
  struct Known {
    SharedTopic topic;
    base::Instant asked_at;
  };
  using LoadKey = std::pair<std::string, bool>;

  std::shared_ptr<Load> begin_load(const LoadKey& key);
  io::Task<void> run_load(std::shared_ptr<Caller> caller, LoadKey key, std::shared_ptr<Load> load);
  // Returns nothing if the load has not finished by `until`.
  io::Task<std::optional<client::Try<SharedTopic>>> result_of(std::shared_ptr<Load> load,
                                                              std::optional<base::Instant> until);

  Caller& caller_;
  std::map<std::string, Known> known_;
  std::map<LoadKey, std::shared_ptr<Load>> loads_;
};

}  // namespace gateway
