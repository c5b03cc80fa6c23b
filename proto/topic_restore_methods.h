// The methods that restore one topic. Only code that needs their messages includes this header.
#pragma once

#include "proto/methods.h"
#include "proto/topic_restore.pb.h"

namespace proto::methods {

inline constexpr Method<RestoreTopicRequest, TopicRestoreReply> kRestoreTopic{"Admin/RestoreTopic"};
inline constexpr Method<CancelTopicRestoreRequest, TopicRestoreReply> kCancelTopicRestore{
    "Admin/CancelTopicRestore"};
inline constexpr Method<ListTopicRestoresRequest, ListTopicRestoresReply> kListTopicRestores{
    "Admin/ListTopicRestores"};
inline constexpr Method<ReportTopicRestoreRequest, TopicRestoreReply> kReportTopicRestore{
    "Broker/ReportTopicRestore"};

}  // namespace proto::methods
