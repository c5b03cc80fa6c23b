#include "cli/client/group_member.h"

namespace cli {

GroupMember::~GroupMember() { cluster_.run(member_.leave()); }

Assignment GroupMember::join() { return Cluster::value_of(cluster_.run(member_.join())); }

bool GroupMember::beat() {
  return Cluster::value_of(cluster_.run(member_.heartbeat())) == client::Membership::kKept;
}

bool GroupMember::commit(const client::CommittedOffsets& offsets) {
  return Cluster::value_of(cluster_.run(member_.commit(offsets))) == client::Membership::kKept;
}

}  // namespace cli
