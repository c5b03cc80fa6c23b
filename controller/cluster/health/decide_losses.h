// Decides the requests about lost records (common/meta/tier/loss.h), and makes their health
// finding. It is pure.
#pragma once

#include "controller/cluster/decide.h"
#include "controller/cluster/verdict.h"
#include "proto/loss.pb.h"

namespace controller::cluster {

// A loss for which the metadata has no room is left out, and its broker reports it again.
Decision<proto::AlterLossesReply> report_losses(const proto::ReportLossesRequest& request,
                                                const meta::Image& image);
// It acknowledges all of them or none.
Decision<proto::AlterLossesReply> acknowledge_losses(const proto::AcknowledgeLossesRequest& request,
                                                     const meta::Image& image);
Decision<proto::ListLossesReply> list_losses(const meta::Image& image);

// The finding is a notice, because an operator must still be able to roll the cluster. The command
// line and the console count it as a failure.
void add_losses(proto::ClusterHealthReply& health, const meta::Image& image);

}  // namespace controller::cluster
