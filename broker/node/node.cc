#include "broker/node/node.h"

#include "broker/membership/metadata_follower.h"
#include "broker/node/reactor_roles.h"

namespace broker {

std::shared_ptr<const meta::Image> Node::image() const { return metadata->image(); }

Reactor& Node::reactor_for(std::uint32_t index) {
  const std::size_t count = reactors.size();
  return *reactors[first_serving_reactor(count) + (index % serving_reactor_count(count))];
}

}  // namespace broker
