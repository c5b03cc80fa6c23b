// Records that the cluster has lost or cannot find. Each loss stays in the metadata, and is a
// finding of the cluster's health until somebody acknowledges it. These are values, and
// Image::losses() has the current ones. docs/reference/losses.md describes the kinds.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/ids.h"
#include "common/base/time.h"
#include "common/base/uuid.h"

namespace proto {
class LossRecord;
}

namespace meta {

// The metadata has at most this many. The oldest acknowledged ones make room, and without any the
// brokers keep their reports until there are some.
inline constexpr std::size_t kLossesMax = 4000;
// Longer messages and names are cut.
inline constexpr std::size_t kLossTextBytesMax = 600;
// The controller appends this to the message of a loss that a resync has resolved.
inline constexpr std::string_view kResyncedSentence = " A resync has dropped them since.";

// The numbers are stored in the metadata log.
enum class LossKind : std::uint8_t {
  kGap = 0,          // Objects are missing, and consumers wait until somebody gives them up.
  kDropped = 1,      // A full disk has dropped records, as moldau.remote.when.full allows.
  kCut = 2,          // The bucket had records that the leader's log has replaced.
  kNotRestored = 3,  // A restore has not brought them back.
  kApplication = 4,  // After a restore, an application's state does not match its records.
  kSkipped = 5,      // No replica has them any more, and consumers skip them.
  kAborted = 6,      // A transaction was aborted, because its marker is missing.
  kUnclean = 7,      // A replica that may have lacked them has become the leader.
  kHanging = 8,      // A transaction has outlasted every timeout, and consumers wait at it.
  kNotMirrored = 9,  // A link's source has deleted them before they were copied.
  kUnverified = 10,  // A mirror has continued there before it could compare its last batch.
  kRepeated = 11,    // A link has set a group back, so retention may pass its consumers.
};
// Returns the fixed word that programs see, such as "gap".
std::string_view name_of(LossKind kind);

struct Loss {
  static constexpr base::Offset kUnknownEnd{std::numeric_limits<std::int64_t>::max()};

  std::int64_t id = 0;  // The controller chooses it, and never uses it again.
  LossKind kind = LossKind::kGap;
  std::string topic;  // It is empty if the loss concerns no single topic.
  base::Uuid topic_id;
  std::int32_t partition = -1;  // It is -1 if the loss concerns no single partition.
  base::Offset start{0};
  base::Offset end = kUnknownEnd;
  std::string application;  // This is the ID of a group, "client.id=ID", or empty.
  // It says what happened and what to do. Reports with different messages are different losses.
  std::string message;
  base::WallMs time_ms = 0;
  bool is_acknowledged = false;
  friend bool operator==(const Loss&, const Loss&) = default;

  // Returns whether only the offsets tell the two apart.
  bool has_cause_of(const Loss& other) const;
  // Returns whether `other` reports nothing new.
  bool covers(const Loss& other) const;
  // Returns whether `other` only adds later offsets. A gap never grows, because whoever gives it up
  // has seen its offsets.
  bool continues_with(const Loss& other) const;
  // Returns whether a mirror has stopped at `start` as truncated, and was not resynced since.
  bool stops_mirror() const;
  // Returns words such as "events-0, offsets 100 to 199".
  std::string subject() const;
};

class Image;
// The pointers stay valid as long as the image.
std::vector<const Loss*> losses_of(const Image& image, const base::Uuid& topic_id,
                                   std::int32_t partition);
// Returns the recorded loss that covers `loss`, or null.
const Loss* find_loss(const Image& image, const Loss& loss);
// Returns the end of the given-up records that follow `from` without a break.
base::Offset given_up_end(std::vector<const Loss*> losses, base::Offset from,
                          bool counts_not_restored);

proto::LossRecord record_of(const Loss& loss);
Loss loss_of(const proto::LossRecord& record);

}  // namespace meta
