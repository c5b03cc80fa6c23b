// The methods for lost records. Only code that needs their messages includes this header.
#pragma once

#include "proto/loss.pb.h"
#include "proto/methods.h"

namespace proto::methods {

inline constexpr Method<ReportLossesRequest, AlterLossesReply> kReportLosses{"Broker/ReportLosses"};
inline constexpr Method<ListLossesRequest, ListLossesReply> kListLosses{"Admin/ListLosses"};
inline constexpr Method<AcknowledgeLossesRequest, AlterLossesReply> kAcknowledgeLosses{
    "Admin/AcknowledgeLosses"};

}  // namespace proto::methods
