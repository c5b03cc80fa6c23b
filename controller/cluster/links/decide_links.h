// The controller's decisions about cluster links, in the manner of controller/cluster/decide.h.
// They are pure, but some of them also update what the active controller remembers in `reports`.
// See docs/internals/links.md.
#pragma once

#include <vector>

#include "common/base/random.h"
#include "common/base/time.h"
#include "controller/cluster/decide.h"
#include "controller/cluster/links/link_reports.h"
#include "proto/link.pb.h"

namespace controller::cluster {

Decision<proto::AlterLinkReply> alter_link(const proto::AlterLinkRequest& request,
                                           const meta::Image& image, LinkReports& reports);

// Creates and updates mirrors and ACLs for a link's coordinator. A repeated request changes
// nothing.
Decision<proto::SyncLinkReply> sync_link(const proto::SyncLinkRequest& request,
                                         const meta::Image& image, const Settings& settings,
                                         LinkReports& reports, base::Random& random,
                                         base::WallMs now);

// Begins promotions and resyncs, or fails topics over.
Decision<proto::AlterMirrorsReply> alter_mirrors(const proto::AlterMirrorsRequest& request,
                                                 const meta::Image& image, LinkReports& reports,
                                                 base::Instant now);

// Remembers the report, raises leader epochs, and ends the promotions and resyncs that it settles.
Decision<proto::ReportLinksReply> report_links(const proto::ReportLinksRequest& request,
                                               const meta::Image& image, LinkReports& reports,
                                               base::Instant now);

// Ends the promotions and resyncs that take too long. The controller calls it every second.
std::vector<proto::Record> mirrors_step(const meta::Image& image, LinkReports& reports,
                                        base::Instant now);

Decision<proto::DescribeLinksReply> describe_links(const proto::DescribeLinksRequest& request,
                                                   const meta::Image& image,
                                                   const LinkReports& reports, base::Instant now);

}  // namespace controller::cluster
