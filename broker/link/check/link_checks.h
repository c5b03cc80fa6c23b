// Answers the methods of proto/link_check.proto. It lives on the home executor and is held by a
// std::shared_ptr.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "broker/link/source_security.h"
#include "broker/node/node.h"
#include "common/base/random.h"

namespace broker {

class LinkChecks : public std::enable_shared_from_this<LinkChecks> {
 public:
  LinkChecks(Node& node, LoadSourceSecurity load, base::Random random);

  // Calls `done` once with the serialized reply, unless stop() comes first.
  void answer(std::string_view method, std::string request,
              std::move_only_function<void(std::string)> done);
  void stop();
};

}  // namespace broker
