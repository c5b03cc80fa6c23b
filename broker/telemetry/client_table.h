// Keeps the latest series of each client that pushes metrics to this broker, within bounds on the
// numbers of clients and series. It is pure and not thread-safe. It has no timer: each call that is
// given the time first removes what has expired.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/telemetry/pushed_series.h"
#include "common/base/time.h"
#include "common/base/uuid.h"

namespace broker::telemetry {

// What /metrics shows of one client. It never changes, so a scrape can read it without a lock.
struct ClientSeries {
  std::string labels;       // These identify the client in all its series.
  std::string info_labels;  // Only kafka_client_info has these too.
  std::vector<Series> series;
};
using ClientsSeries = std::vector<std::shared_ptr<const ClientSeries>>;

// Returns the series in Prometheus' text format.
std::string exposition_text(const ClientsSeries& clients);

class ClientTable {
 public:
  struct Limits {
    std::size_t clients = 0;
    std::size_t series = 0;
    std::size_t series_per_client = 0;
  };
  struct Push {
    base::Uuid instance_id;
    std::string_view user;
    std::int32_t subscription_id = 0;
    base::Duration interval{};
    bool is_terminating = false;
    std::string connection;  // This is the address and port of the peer.
  };
  enum class Admission : std::uint8_t {
    kAdmitted,
    kTooEarly,
    kTooManyClients,
    kTerminated,  // The client has already sent its last push.
    kOtherUser,   // The instance ID belongs to another user's client.
  };

  explicit ClientTable(Limits limits) : limits_(limits) {}

  // Decides whether a push is taken, before the work of parsing it is done.
  Admission admit(const Push& push, base::Instant now);
  // Frees the slot of an admitted client whose push has failed, unless it has series from an
  // earlier one. Its connection still has to wait before the next push.
  void abandon(base::Uuid instance_id);
  // Replaces the series of an admitted client. Returns how many did not fit and were dropped.
  std::size_t store(base::Uuid instance_id, ClientSeries pushed);
  ClientsSeries snapshot(base::Instant now);
  void expire(base::Instant now);

  std::size_t client_count() const { return clients_.size(); }
  std::size_t series_count() const { return series_count_; }

 private:
  struct Client {
    std::string user;
    std::int32_t subscription_id = 0;
    base::Instant pushed_at;
    base::Instant expires_at;
    bool has_terminated = false;
    std::shared_ptr<const ClientSeries> shown;  // This is null until a push has been stored.

    std::size_t series_count() const { return shown ? shown->series.size() : 0; }
  };

  // A connection that has pushed within the last half interval.
  struct Connection {
    base::Uuid instance_id;
    base::Instant expires_at;
  };

  void remember_connection(const Push& push, base::Instant now);
  void forget_first_connection();

  Limits limits_;
  std::map<base::Uuid, Client> clients_;
  std::set<std::pair<base::Instant, base::Uuid>> by_expiry_;
  std::size_t series_count_ = 0;
  std::map<std::string, Connection> connections_;  // There are at most `limits_.clients`.
  std::set<std::pair<base::Instant, std::string>> connections_by_expiry_;
};

}  // namespace broker::telemetry
