// The metadata image as consumer groups look at it. Immutable; any thread.
#pragma once

#include <memory>

#include "broker/group/topics.h"
#include "common/auth/permissions.h"
#include "common/meta/image.h"

namespace broker {

// Expressions find the topics that `rights` may describe.
std::shared_ptr<const group::Topics> group_topics(
    meta::ImagePtr image, auth::Permissions rights = auth::Permissions::unlimited());

}  // namespace broker
