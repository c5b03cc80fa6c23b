#include "broker/shell/listening.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "broker/node/reactor_roles.h"
#include "common/config/memory_defaults.h"
#include "common/host/reactor/socket_address.h"

namespace broker::shell {
namespace {

// This is the share of a broker with 1 GiB.
constexpr std::size_t kAutotunedBufferBytesMin = 512 << 10;

// The kernel would let each socket's buffers grow to megabytes. They count towards a container's
// limit, and so do the pages of the log that wait in them, which cannot be reclaimed.
void limit_buffers(int socket, const config::GivenValues& given) {
  const std::size_t bytes = config::scaled_to_memory(given, 2 << 20);
  // A fixed size slows distant clients, since it ends autotuning and net.core.rmem_max caps it.
  if (bytes >= kAutotunedBufferBytesMin) return;
  const auto unsent = static_cast<int>(bytes);
  const int received = unsent / 2;  // The kernel doubles it.
  setsockopt(socket, SOL_SOCKET, SO_RCVBUF, &received, sizeof received);
  setsockopt(socket, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &unsent, sizeof unsent);
}

}  // namespace

Listening::~Listening() {
  for (const Early& each : early_) close(each.socket);
}

io::IoResult<void> Listening::bind() {
  for (std::size_t i = 0; i < config_.listeners.size(); ++i) {
    const config::Listener& wanted = config_.listeners[i];
    auto bound = pool_[0].listen({wanted.host, wanted.port}, [this, i](int socket) {
      if (accept_.empty()) {
        early_.push_back({i, socket});
      } else {
        hand_over(i, socket);
      }
    });
    if (!bound) return std::unexpected(bound.error());
    addresses_.push_back(*bound);
  }
  return {};
}

std::vector<meta::Listener> Listening::advertised() const {
  const auto is_local = [](const config::Voter& each) {
    return host::is_loopback(each.address.host);
  };
  const auto& voters = config_.controller_quorum_voters;
  const auto own = [&] {
    return !voters.empty() && std::ranges::all_of(voters, is_local) ? "127.0.0.1"
                                                                    : host::name_for_others();
  };
  std::vector<meta::Listener> out;
  for (const config::Listener& wanted : config_.advertised_listeners) {
    const auto at = std::ranges::find(config_.listeners, wanted.name, &config::Listener::name);
    const auto index = static_cast<std::size_t>(at - config_.listeners.begin());
    const bool anywhere = wanted.host.empty() || wanted.host == "0.0.0.0" || wanted.host == "::";
    out.push_back({wanted.name, anywhere ? own() : wanted.host,
                   wanted.port == 0 ? addresses_[index].port : wanted.port});
  }
  return out;
}

void Listening::open(Broker& broker, const std::vector<host::TlsOffer>& offers) {
  for (const config::Listener& each : config_.listeners) {
    auto& by_reactor = accept_.emplace_back();
    for (std::size_t i = 0; i < pool_.size(); ++i) {
      by_reactor.push_back(
          host::offering(offers[accept_.size() - 1], broker.accept_on(i, each.name)));
    }
  }
  for (const Early& each : std::exchange(early_, {})) hand_over(each.listener, each.socket);
}

void Listening::hand_over(std::size_t listener, int socket) {
  limit_buffers(socket, config_.given);
  std::size_t least = first_serving_reactor(pool_.size());
  for (std::size_t i = least + 1; i < pool_.size(); ++i) {
    if (assigned(i) < assigned(least)) least = i;
  }
  ++handed_[least];
  pool_[least].post(
      [this, listener, least, socket] { pool_[least].adopt(socket, accept_[listener][least]); });
}

// Sockets on their way count too.
std::size_t Listening::assigned(std::size_t reactor) {
  return handed_[reactor] - pool_[reactor].stats().connections_closed.value();
}

}  // namespace broker::shell
