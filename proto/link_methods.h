// The methods for cluster links. Only code that needs their messages includes this header.
#pragma once

#include "proto/link.pb.h"
#include "proto/methods.h"

namespace proto {

// These are in link_check.pb.h.
class PreviewLinkReply;
class PreviewLinkRequest;
class VerifyLinkReply;
class VerifyLinkRequest;

namespace methods {

inline constexpr Method<AlterLinkRequest, AlterLinkReply> kAlterLink{"Admin/AlterLink"};
inline constexpr Method<AlterMirrorsRequest, AlterMirrorsReply> kAlterMirrors{"Admin/AlterMirrors"};
inline constexpr Method<DescribeLinksRequest, DescribeLinksReply> kDescribeLinks{
    "Admin/DescribeLinks"};
inline constexpr Method<ReportLinksRequest, ReportLinksReply> kReportLinks{"Broker/ReportLinks"};
inline constexpr Method<SyncLinkRequest, SyncLinkReply> kSyncLink{"Broker/SyncLink"};

// A broker answers these itself.
inline constexpr Method<PreviewLinkRequest, PreviewLinkReply> kPreviewLink{"Node/PreviewLink"};
inline constexpr Method<VerifyLinkRequest, VerifyLinkReply> kVerifyLink{"Node/VerifyLink"};

}  // namespace methods
}  // namespace proto
