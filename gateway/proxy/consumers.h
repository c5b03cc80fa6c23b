// The consumer instances of one gateway, and the routes under /consumers.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <tuple>

#include "gateway/api/router.h"
#include "gateway/api/schema_source.h"
#include "gateway/api/services.h"

namespace gateway::proxy {

class ConsumerInstance;

class Consumers {
 public:
  // It adds its routes and its metric. The arguments outlive it.
  Consumers(Services& services, Router& router, SchemaSource& schemas);
  Consumers(const Consumers&) = delete;
  Consumers& operator=(const Consumers&) = delete;

  // Lets all instances commit and leave their groups, and refuses new ones.
  io::Task<void> drain();
  void shut_down();

 private:
  // The parts are the owner, the group and the name, so users cannot see each other's instances.
  using Key = std::tuple<std::string, std::string, std::string>;
  using Action = std::function<io::Task<Answer>(Call&, ConsumerInstance&)>;

  io::Task<Answer> create(Call& call);
  Try<void> check_room(const Caller& caller) const;
  io::Task<Answer> with_instance(Call& call, Action action);
  io::Task<Answer> poll(Call& call, ConsumerInstance& instance);

  Services& services_;
  SchemaSource& schemas_;
  std::size_t kept_bytes_ = 0;
  std::map<Key, std::shared_ptr<ConsumerInstance>> instances_;
  bool is_stopping_ = false;
};

}  // namespace gateway::proxy
