// The calls that wait for a connection to one share coordinator's broker. A request is for one
// group and one operation, and these pairs take turns, so that the many calls of one do not hold up
// the others. ShareStateClient owns it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "broker/share_state/requests.h"

namespace broker::share_state {

// Returns how many connections a reactor may open to each other broker.
std::size_t connections_per_peer(std::size_t broker_count);

class CallQueue {
 public:
  using Number = std::uint64_t;  // An older call has a lower number, also when it is repeated.

  bool is_empty() const { return by_age_.empty(); }
  void add(Number number, const Request& request);

  // The queue must not be empty for these three.
  Number oldest() const { return by_age_.begin()->first; }
  Number take_oldest();
  // Removes the calls for the next request.
  std::vector<Number> take_request();

 private:
  using Kind = std::pair<std::string, Operation>;
  using PartitionId = std::pair<base::Uuid, std::int32_t>;
  struct Call {
    PartitionId partition;
    std::size_t size = 0;
  };
  struct Line {
    Kind kind;
    std::map<Number, Call> calls;
  };
  using Lines = std::list<Line>;

  Number take_first(Line& line);
  void erase_if_empty(Lines::iterator line);

  Lines turns_;
  std::map<Kind, Lines::iterator> by_kind_;
  std::map<Number, Lines::iterator> by_age_;
};

}  // namespace broker::share_state
