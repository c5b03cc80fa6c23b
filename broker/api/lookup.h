// Finding what a request names, with the error that Kafka gives when it is not here.
#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include "broker/hosting/partition_table.h"
#include "broker/partition/partition.h"
#include "common/meta/image.h"
#include "common/wire/error_code.h"

namespace broker::api {

struct FoundPartition {
  std::shared_ptr<Partition> partition;  // null with an error
  wire::ErrorCode error = wire::ErrorCode::kNone;
};

FoundPartition find_partition(const PartitionTable::Snapshot& table, std::string_view topic,
                              std::int32_t partition);

// May this broker answer for the partition as its leader? `epoch_of_client` is the client's idea of
// the leader epoch (KIP-320): -1 is no idea.
wire::ErrorCode check_leader(const Partition::Bounds& bounds, std::int32_t epoch_of_client = -1);

// The in-sync replicas as clients are told: the metadata keeps the last ones of a partition that
// nobody can lead, although they are away.
std::vector<base::BrokerId> in_sync_now(const meta::Image& image, const meta::Partition& partition);

}  // namespace broker::api
