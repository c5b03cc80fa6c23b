// The secret from which all brokers derive the salts of unknown users. It outlives all users, so it
// also tells that a cluster has had some.
#pragma once

#include <string>
#include <vector>

#include "common/meta/image.h"
#include "proto/records.pb.h"

namespace controller::cluster {

// Returns no records if the cluster already has a secret or its feature version does not allow one.
std::vector<proto::Record> add_cluster_secret(const std::string& secret, const meta::Image& image);

// Returns no records if the cluster has ever had a user, so that a deleted user does not come back.
std::vector<proto::Record> add_initial_users(
    const std::vector<proto::CredentialRecord>& credentials, const meta::Image& image);

}  // namespace controller::cluster
