// Runs this broker's part of all cluster links: it follows the metadata, loads the credentials,
// starts and stops each link's parts, and reports to the controller. It lives on the home executor.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "broker/link/forward/forwarder.h"
#include "broker/link/source_security.h"
#include "broker/node/node.h"
#include "common/meta/delta.h"

namespace broker {

class Links {
 public:
  // Any thread may call these two. The callbacks come on the home executor. Writes from one thread
  // keep their order.
  void forward(std::string link, ForwardedWrite write);
  void check(std::string method, std::string request,
             std::move_only_function<void(std::string)> done);
};

}  // namespace broker
