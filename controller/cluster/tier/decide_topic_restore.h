// Decides the requests that restore one topic into the running cluster (meta::TopicRestore). The
// backup broker copies the objects, and its last report creates the topic. It is pure.
#pragma once

#include <cstddef>

#include "controller/cluster/decide.h"
#include "proto/topic_restore.pb.h"

namespace controller::cluster {

// Every change rewrites all restores. The oldest finished one makes room, and without any a request
// is refused.
inline constexpr std::size_t kTopicRestoresMax = 32;
// Longer configs are refused, and a longer message is cut.
inline constexpr std::size_t kTopicRestoreTextBytesMax = 2000;

Decision<proto::TopicRestoreReply> begin_topic_restore(const proto::RestoreTopicRequest& request,
                                                       const meta::Image& image,
                                                       const Settings& settings,
                                                       base::Random& random, base::WallMs now);
Decision<proto::TopicRestoreReply> cancel_topic_restore(
    const proto::CancelTopicRestoreRequest& request, const meta::Image& image);
// A topic that cannot be created makes the restore fail, and not the request.
Decision<proto::TopicRestoreReply> report_topic_restore(
    const proto::ReportTopicRestoreRequest& request, const meta::Image& image,
    const Settings& settings, base::Random& random);
Decision<proto::ListTopicRestoresReply> list_topic_restores(const meta::Image& image);

}  // namespace controller::cluster
