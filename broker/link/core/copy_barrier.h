// Decides when the offsets that a link has read at its source may be committed here. It is pure.
//
// A group's offset stands for results that may be in any topic. So it waits until every mirror has
// what the source had after the offset was read, and the markers of the transactions in that.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

namespace broker {

struct OffsetHold {
  // If several partitions hold offsets back, the last of these causes counts.
  enum class Cause : std::uint8_t { kTransaction, kRecords, kNoLongerCopied };
  Cause cause = Cause::kRecords;
  std::string reason;  // It consists of sentences.
};

class CopyBarrier {
 public:
  using Partition = std::pair<std::string, std::int32_t>;
  struct SourceEnd {
    std::optional<std::int64_t> offset;  // It is absent if the source has not told it.
    bool lacks_markers = false;          // A committed transaction may still look open there.
  };
  struct Copy {
    SourceEnd source;
    std::optional<std::int64_t> end;  // Below this, the partition here has the source's records.
    std::int64_t stable_end = 0;      // Below this, it has the source's markers for them too.
    bool is_final = false;            // The topic is promoted or failed over.
    bool may_have_had_more = false;  // Retention has passed the promotion, whose offset is unknown.
  };
  using Copies = std::map<Partition, Copy>;

  // Takes the next look at all partitions that may have results. Looks are numbered from 1.
  void observe(const Copies& copies);
  // Counts a look that has failed as a whole. `why` is no whole sentence.
  void fail(const std::string& why);

  std::int64_t last_look() const { return last_look_; }
  // Offsets that were read before this look may be committed.
  std::int64_t passed_look() const { return passed_look_; }
  // It is meaningful while the last look has not passed.
  const OffsetHold& hold() const { return hold_; }

 private:
  void explain(const Copies& copies);

  std::int64_t last_look_ = 0;
  std::int64_t passed_look_ = 0;
  // A busy mirror never has the source's latest end, so one look is kept until it has passed.
  std::int64_t awaited_look_ = 0;
  std::map<Partition, SourceEnd> awaited_;
  OffsetHold hold_;
};

}  // namespace broker
