// The share sessions of one broker (KIP-932). A session belongs to a member of a group, remembers
// the partitions that it fetches, and ends with the connection that opened it. The owner releases
// the records of every holder that ends.
#pragma once

#include <atomic>
#include <compare>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/share/core/range.h"
#include "common/base/uuid.h"
#include "common/wire/error_code.h"

namespace broker::share {

struct PartitionId {
  base::Uuid topic_id;
  std::int32_t index = 0;

  friend auto operator<=>(const PartitionId&, const PartitionId&) = default;
};

struct SessionRequest {
  static constexpr std::int32_t kOpen = 0;
  static constexpr std::int32_t kClose = -1;

  std::string_view group;
  std::string_view member_id;
  std::int32_t epoch = kOpen;
  std::uint64_t connection = 0;
  std::string_view client_id;
  std::string_view client_host;
  bool is_fetch = false;  // It is a ShareAcknowledge otherwise.
  bool has_acknowledgements = false;
  std::vector<PartitionId> added;
  std::vector<PartitionId> forgotten;
};

struct SessionPlan {
  struct Partition {
    PartitionId id;
    bool is_new = false;  // This request has added it to the session.
  };

  wire::Error error;
  HolderPtr holder;
  HolderPtr replaced;  // The holder of the member's earlier session, if that has ended.
  std::vector<Partition> partitions;  // A fetch reads these, which are sorted.
};

class Sessions {
 public:
  struct Ended {
    std::string group;
    HolderPtr holder;
  };

  // A broker divides its sessions among several tables, which share this from different threads.
  struct Totals {
    const std::size_t count_max;
    std::atomic<std::size_t> count{0};
    std::atomic<std::size_t> partition_count{0};
    std::atomic<std::uint64_t> last_number{0};
  };

  explicit Sessions(Totals& totals) : totals_(totals) {}

  // Checks the request's epoch, and opens, continues or closes its session.
  SessionPlan begin(const SessionRequest& request);
  std::vector<Ended> end_connection(std::uint64_t connection);

 private:
  using Key = std::pair<std::string, std::string>;  // It has the group and the member ID.
  struct Session {
    HolderPtr holder;
    std::uint64_t connection = 0;
    std::int32_t next_epoch = 1;
    std::set<PartitionId> partitions;
  };
  using Table = std::map<Key, Session>;

  SessionPlan open(const Key& key, const SessionRequest& request);
  void update(Session& session, const SessionRequest& request, SessionPlan& plan);
  void erase(Table::iterator session);

  Totals& totals_;
  Table sessions_;
  std::multimap<std::uint64_t, Table::iterator> by_connection_;
};

}  // namespace broker::share
