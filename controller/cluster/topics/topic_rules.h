// Rules that several decisions share: topic names, manual assignments, new partitions.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/random.h"
#include "common/base/uuid.h"
#include "common/meta/image.h"
#include "controller/cluster/verdict.h"
#include "proto/records.pb.h"

namespace controller::cluster {

struct Settings;
using Replicas = std::vector<base::BrokerId>;

// Kafka's rules: 1 to 249 of [a-zA-Z0-9._-], neither "." nor "..".
Verdict<void> check_topic_name(std::string_view name);

// The brokers of one manually assigned partition: registered, distinct, at least one live.
// `expected_count` of 0 accepts any number.
Verdict<void> check_assignment(const Replicas& replicas, std::size_t expected_count,
                               const meta::Image& image);

// Automatic placement on the live brokers that are not draining, and as far as those are too few on
// brokers that are away; refuses what they cannot hold, and when nobody is there. Each partition
// gets a replica in the rack that the topic's configs prefer, if a live broker is there.
Verdict<std::vector<Replicas>> place_replicas(std::size_t partitions,
                                              std::size_t replication_factor,
                                              const meta::Configs& configs,
                                              const meta::Image& image, base::Random& random);

std::size_t default_replication_factor(const meta::Image& image, const Settings& settings);

// The record of a new partition: live replicas are in sync, and the preferred one of them leads.
proto::Record new_partition(base::Uuid topic, std::int32_t index, const Replicas& replicas,
                            const meta::Configs& configs, const meta::Image& image);

// Adds what the topic must not take from the brokers' defaults. A transaction coordinator that lost
// an abort in a power failure would let the producer's next commit include the aborted records.
meta::Configs with_own_defaults(const std::string& topic, meta::Configs configs);

// Appends the records that turn the overrides `before` into `after`.
void add_config_records(proto::ConfigResource kind, const std::string& name,
                        const meta::Configs& before, const meta::Configs& after,
                        std::vector<proto::Record>& out);

}  // namespace controller::cluster
