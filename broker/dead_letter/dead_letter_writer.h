// Writes the records that a share group gave up to the group's dead-letter topic (KIP-1191), on
// this broker or another. It checks that topic and the ACLs, and creates it if the cluster allows
// that. Broker owns it.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "broker/node/node.h"
#include "common/base/ids.h"
#include "common/base/random.h"
#include "common/io/executor.h"
#include "common/meta/image.h"
#include "common/wire/error_code.h"

namespace broker {

enum class DeadLetterCause : std::uint8_t { kRejected, kDeliveryLimit };

struct DeadLetterOrder {
  // Names the records from `first` to `last`, both included.
  struct Range {
    base::Offset first;
    base::Offset last;
    std::int16_t delivery_count = 0;
    DeadLetterCause cause = DeadLetterCause::kRejected;
    std::string reason;  // The worker that rejected the records may have given one.
  };
  std::string group;
  std::shared_ptr<Partition> source;  // This broker leads it.
  std::vector<Range> ranges;          // They are sorted and disjoint.
};

struct DeadLetterResult {
  // The message names the topic and what an operator can do about the error.
  wire::Error error;
  // The order's records below this offset may be archived, also after an error.
  base::Offset end;
};

class DeadLetterWriter {
 public:
  using Done = std::move_only_function<void(DeadLetterResult)>;

  DeadLetterWriter(Node& node, base::Random random);
  ~DeadLetterWriter();
  DeadLetterWriter(const DeadLetterWriter&) = delete;
  DeadLetterWriter& operator=(const DeadLetterWriter&) = delete;

  // Call this on `here`, which is the executor of a reactor. `done` runs once on `here`, never from
  // within this call, when the dead letters are committed or at the first error. The caller tries
  // again after a pause, and keeps one order per share partition under way. If the group no longer
  // has a dead-letter topic, the order succeeds without writing.
  void write(io::Executor& here, DeadLetterOrder order, Done done);

 private:
  class Delivery;
  struct Shared;

  std::unique_ptr<Shared> shared_;
};

}  // namespace broker
