// Reads what a CopyBarrier needs to know about all partitions of a link, first at the source and
// then here. It lives on the home executor.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "broker/link/core/aborted_tail.h"
#include "broker/link/core/copy_barrier.h"
#include "broker/link/sync/cluster_reads.h"
#include "broker/link/sync/sync_host.h"

namespace broker {

class CopiedEnds {
 public:
  explicit CopiedEnds(SyncHost& host) : host_(host) {}

  // The result includes the topics and partitions that are about to get a mirror, which the
  // `skipped` ones are not. It leaves out excluded topics, and those that the source has deleted.
  io::Task<client::Try<CopyBarrier::Copies>> read(meta::Link link, std::set<std::string> skipped);

 private:
  io::Task<client::Try<TopicListing>> list_source(meta::Link link);
  io::Task<void> read_source(const TopicListing& listing, std::vector<OffsetQuestion> questions,
                             CopyBarrier::Copies& copies);
  io::Task<void> read_here(meta::Link link, const TopicListing& listing,
                           CopyBarrier::Copies& copies);
  io::Task<void> doubt_deleted_promotions(meta::ImagePtr image, const TopicListing& listing,
                                          CopyBarrier::Copies& copies);
  io::Task<void> pass_aborted_tails(const TopicListing& listing, CopyBarrier::Copies& copies);

  SyncHost& host_;
  std::map<client::TopicPartition, AbortedTail> tails_;
  client::Positions open_from_;  // These last stable offsets were below the source's ends.
};

}  // namespace broker
