// Creates topics for clients. If a link selects a name, its source is asked first. A topic of this
// cluster would keep the link from mirroring the source's, and the source's consumers would never
// see its records.
#pragma once

#include <cstdint>

#include "broker/membership/controller_client.h"
#include "broker/node/node.h"
#include "proto/controller.pb.h"

namespace broker {

enum class Creation : std::uint8_t {
  // A name that the source has gets TOPIC_ALREADY_EXISTS.
  kExplicit,
  // Such a name gets LEADER_NOT_AVAILABLE, which clients retry. So does every name of a link that
  // forwards writes and cannot reach its source.
  kAutomatic,
};

// Any reactor may call this. `done` runs on `back`.
void create_unless_mirrored(Node& node, const proto::CreateTopicsRequest& request,
                            Creation creation, base::Duration timeout, io::Executor& back,
                            ControllerClient::Done<proto::CreateTopicsReply> done);

}  // namespace broker
