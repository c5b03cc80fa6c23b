// Tells whether a link is about to give a group its first offset in a partition. A mirror is
// visible before that offset arrives, and a consumer that started by its auto.offset.reset
// meanwhile could skip the records that its group had not read at the source.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "common/client/record.h"
#include "common/io/task.h"
#include "common/meta/image.h"

namespace broker {

class SyncHost;

enum class FirstOffset : std::uint8_t {
  kAbsent,
  kExpected,
  kOverdue,  // It is expected, but the group has waited long enough.
};

// The group has no offset here in these partitions.
struct FirstOffsetQuery {
  meta::ImagePtr image;  // It is from before the group's offsets were read, and has the link.
  std::string link;
  std::string group;
  bool is_share = false;
  std::set<client::TopicPartition> mirrored;
  std::set<client::TopicPartition> unknown;  // They may be mirrors that the image still lacks.
  // It has provisional offsets in `mirrored` instead, so nobody needs to be asked.
  bool is_provisional = false;

  // Leaves out a partition for which the image shows that the link has no offset to copy.
  void add(const client::TopicPartition& partition);
  bool is_empty() const { return mirrored.empty() && unknown.empty(); }
  // Returns the answer for the case that nobody can be asked.
  bool presumes_offset() const;
};

// Asks the source, and the controller if partitions are unknown. `is_expected` always has the best
// answer so far, so that the caller need not wait for the end. The arguments outlive the task.
io::Task<void> expect_first_offset(SyncHost& host, const FirstOffsetQuery* query,
                                   bool* is_expected);

}  // namespace broker
