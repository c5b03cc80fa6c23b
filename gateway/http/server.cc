#include "gateway/http/server.h"

#include <utility>

#include "gateway/http/server_connection.h"

namespace http {

Server::~Server() { close_all(); }

std::shared_ptr<io::ConnectionHandler> Server::accept(std::shared_ptr<io::Connection> stream) {
  // Some connections above the limit are accepted, so that their clients learn the reason.
  constexpr std::size_t kRefusedMax = 100;
  if (is_stopping_ || connections_.size() >= options_.connections_max + kRefusedMax) return nullptr;
  const bool is_too_many = connections_.size() >= options_.connections_max;
  const std::uint64_t id = ++accepted_count_;
  return connections_[id] =
             std::make_shared<ServerConnection>(*this, id, std::move(stream), is_too_many);
}

void Server::begin_stopping() {
  is_stopping_ = true;
  for (const auto& [id, connection] : std::map(connections_)) connection->stop();
}

void Server::close_all() {
  is_stopping_ = true;
  for (const auto& [id, connection] : std::exchange(connections_, {})) connection->close();
}

}  // namespace http
