// What each client sends and gets, for as long as it has a connection. Any thread.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "common/base/mutex.h"

namespace broker {

class ClientTraffic {
 public:
  struct Who {
    std::string user;
    std::string client_id;
    std::string host;
    friend auto operator<=>(const Who&, const Who&) = default;
  };
  struct Counts {
    std::atomic<std::uint64_t> requests{0};
    std::atomic<std::uint64_t> bytes_in{0};
    std::atomic<std::uint64_t> bytes_out{0};
  };

  // Its connections hold them.
  std::shared_ptr<Counts> of(Who who);
  std::vector<std::pair<Who, std::shared_ptr<const Counts>>> all();

 private:
  base::Mutex mutex_;
  std::map<Who, std::weak_ptr<Counts>> counts_ MOLDAU_GUARDED_BY(mutex_);
  std::size_t sweep_at_ MOLDAU_GUARDED_BY(mutex_) =
      0;  // so there are at most twice as many as connections
};

}  // namespace broker
