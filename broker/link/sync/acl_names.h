// Reads the groups and transactional IDs of both clusters, which decide how far the source's ACLs
// may reach here.
#pragma once

#include "broker/link/core/followed_acls.h"
#include "common/client/client.h"

namespace broker {

// Fills in the names that `acls->acls` need. It fails if a list may be incomplete. The clients and
// `acls` outlive the task.
io::Task<client::Try<void>> read_acl_names(client::Client& source, client::Client& local,
                                           meta::Link link, meta::ImagePtr image, SourceAcls* acls);

}  // namespace broker
