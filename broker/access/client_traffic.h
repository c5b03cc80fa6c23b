// Counts the requests and bytes of each client for as long as it has a connection. Any thread may
// use it.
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
  struct Client {
    std::string user;
    std::string client_id;
    std::string host;
    friend auto operator<=>(const Client&, const Client&) = default;
  };
  struct Counts {
    std::atomic<std::uint64_t> requests{0};
    std::atomic<std::uint64_t> bytes_in{0};
    std::atomic<std::uint64_t> bytes_out{0};
  };

  // The client's connections own the result.
  std::shared_ptr<Counts> of(Client client);
  std::vector<std::pair<Client, std::shared_ptr<const Counts>>> all();

 private:
  base::Mutex mutex_;
  std::map<Client, std::weak_ptr<Counts>> counts_ MOLDAU_GUARDED_BY(mutex_);
  // Expired entries are removed at this size, so there are at most twice as many as connections.
  std::size_t sweep_at_ MOLDAU_GUARDED_BY(mutex_) = 0;
};

}  // namespace broker
