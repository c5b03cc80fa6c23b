// Asks all group coordinators whether a consumer below the log's start repeats records. The request
// is a ListGroups with tagged fields, so it needs no feature version.
#pragma once

#include <atomic>
#include <functional>
#include <set>
#include <string>

#include "broker/group/offsets/repeat.h"
#include "broker/link/core/repeated_records.h"
#include "broker/link/lookup_peers.h"

namespace broker {

class RepeatLookup {
 public:
  using Done = std::move_only_function<void(RepeatSearch)>;

  RepeatLookup(Node& node, base::Random random, io::Net* in_process);

  // This must be called on `reactor`. It calls `done` there, from within or after at most three
  // seconds.
  void run(Reactor& reactor, const std::set<std::string>& topics, const group::Fetcher& fetcher,
           Done done);
  // Stores the loss of the deleted records, if one is needed. Any thread may call it.
  void report(const DeletedPosition& position);

 private:
  struct Round;

  void one_done(Round& round, base::Instant now);

  Node& node_;
  LookupPeers peers_;
  std::atomic<base::Instant> next_warning_{};
};

}  // namespace broker
