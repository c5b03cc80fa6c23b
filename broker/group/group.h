// What the parts of the coordinator may ask of a group without knowing its type. Each type of group
// is a subclass that holds its own members and state. GroupTable owns the groups, and OffsetStore
// has their offsets.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/group/deadlines.h"
#include "broker/group/ids.h"
#include "broker/group/offsets/recent_readers.h"
#include "broker/group/requests.h"
#include "common/base/time.h"
#include "common/wire/error_code.h"

namespace broker::group {

enum class GroupType : std::uint8_t { kClassic, kConsumer, kShare, kStreams };

class Group {
 public:
  virtual ~Group() = default;

  virtual GroupType type() const = 0;
  // These three return what ListGroups reports.
  virtual std::string_view type_name() const = 0;
  virtual std::string_view state_name() const = 0;
  virtual std::string protocol_type_name() const = 0;

  // Returns whether the state is Empty. Only such a group can be deleted or expire.
  virtual bool is_empty() const = 0;
  // Returns whether a member has this result of member_reader_id_of().
  virtual bool has_member(ReaderId reader) const = 0;
  // Returns whether a client has been given a member ID and has not joined with it yet.
  virtual bool has_pending_members() const { return false; }

  // Each of these returns the error that refuses the request, or kNone.
  virtual wire::ErrorCode check_commit(const Call& call, const CommitOffsets& request) const = 0;
  virtual wire::ErrorCode check_fetch(const FetchOffsets& request) const = 0;
  virtual wire::ErrorCode check_offset_delete() const = 0;
  // The offsets of a subscribed topic do not expire and cannot be deleted.
  virtual bool is_subscribed_to(std::string_view topic) const = 0;
  // Returns when the retention of an offset starts, or nothing if it cannot expire at present.
  virtual std::optional<base::WallMs> retention_start(base::WallMs commit_ms) const = 0;

  // Returns the records that remove the group and its members from the log, but not its offsets.
  virtual std::vector<Record> tombstones() const = 0;
  // Cancels every deadline of the group and its members, before it is removed or replaced.
  virtual void cancel_deadlines(Deadlines& deadlines) const = 0;
  // Aborts if an invariant is broken.
  virtual void check_invariants() const = 0;

  std::string id;
  // This is the newest append that concerns the group. A read waits until it is committed.
  AppendNumber last_append{};
  // This is true if the log has or had a record of the group or of its offsets.
  bool logged = false;
  // A link reads the offsets in each pass, after it has read the source's. This is not stored.
  std::optional<base::Instant> link_read_at;
  RecentReaders readers;

 protected:
  explicit Group(std::string group_id) : id(std::move(group_id)) {}
  Group(const Group&) = default;
  Group(Group&&) = default;
  Group& operator=(const Group&) = default;
  Group& operator=(Group&&) = default;
};

// Returns the group as a `Type`, or null if it is null or has another type.
template <class Type>
Type* group_cast(Group* group) {
  return group != nullptr && group->type() == Type::kType ? static_cast<Type*>(group) : nullptr;
}
template <class Type>
const Type* group_cast(const Group* group) {
  return group != nullptr && group->type() == Type::kType ? static_cast<const Type*>(group)
                                                          : nullptr;
}

}  // namespace broker::group
