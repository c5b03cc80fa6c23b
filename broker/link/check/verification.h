// One call of Node/VerifyLink. It continues where its cursor says, first through the batches, and
// then through the topics, groups and ACLs.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/link/check/check_call.h"
#include "broker/link/core/verify_cursor.h"

namespace broker {

// Takes a serialized VerifyLinkRequest, and returns the serialized reply.
io::Task<std::string> verify_link(CheckCall call, std::string request);

// The state of the call, which its phases share.
struct Verification {
  CheckCall call;
  std::vector<std::string> patterns;
  std::int64_t last_records = 0;
  VerifyCursor cursor;
  base::Instant slice_end;  // No new work begins after this.

  // The call returns these.
  std::vector<LinkDifference> differences;
  std::vector<std::string> uncompared_topics;
  std::int32_t topic_count = 0;
  std::int32_t partition_count = 0;
  std::int64_t batch_count = 0;
  std::int64_t byte_count = 0;
  std::int64_t offset_count = 0;
  std::int64_t uncompared_offset_count = 0;
  std::int64_t undecided_count = 0;
  std::int32_t found_partition_count = 0;
  std::int32_t group_count = 0;
  std::int32_t acl_count = 0;

  bool selects(std::string_view topic) const;
  // Lists the source's topics, and fails if it is not the link's source.
  io::Task<client::Try<TopicListing>> read_source_topics(client::Client::TopicNames names) const;
};

// One look at a page of topics or groups, or at the ACLs.
struct VerifyLook {
  Suspicions found;
  std::vector<std::string> uncompared_topics;
  std::size_t item_count = 0;
  std::size_t partition_count = 0;
  std::optional<std::string> next_page;

  void add_unreadable(std::string kind, std::string name, const client::Error& error);
};

// This is in group_verification.cc.
io::Task<client::Try<void>> look_at_groups(const Verification& all, VerifyLook& look);
// These two are in batch_verification.cc. The first works until the slice or the phase ends.
io::Task<client::Try<void>> verify_batches(Verification& verification);
std::int32_t count_partitions_left(const Verification& verification);

}  // namespace broker
