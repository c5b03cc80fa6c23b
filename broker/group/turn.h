// One call of the group coordinator, as its parts see it. A Turn lives as long as that call.
#pragma once

#include <memory>
#include <utility>

#include "broker/group/ids.h"
#include "broker/group/requests.h"
#include "broker/group/topics.h"
#include "common/base/time.h"

namespace broker::group {

struct Turn {
  base::Instant now;
  base::WallMs wall_ms = 0;
  Output& out;
  // These are the topics of the last GroupCoordinator::see_topics, or null before the first.
  const std::shared_ptr<const Topics>& topics;

  // Responds at once. A response that depends on a record goes through ShardLog::answer_after.
  void answer(Token token, Response response) const {
    out.reply.push_back({.token = token, .response = std::move(response)});
  }
};

}  // namespace broker::group
