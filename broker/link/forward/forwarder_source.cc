// The requests of a Forwarder to the source: it finds the leaders, and sends each of them Produce
// requests with the next batch of every partition that has one.
#include <algorithm>
#include <chrono>
#include <expected>
#include <limits>
#include <set>
#include <string_view>

#include "broker/link/core/limits.h"
#include "broker/link/forward/forwarder.h"
#include "common/client/record_calls.h"
#include "common/meta/reportable_text.h"
#include "common/wire/msg/metadata_request.h"
#include "common/wire/reader.h"

namespace broker {
namespace {

// Returns what the source says about one batch. `result` is null if the response leaves it out.
ForwardAnswer answer_in_result(const client::ProduceAnswer* result) {
  if (result == nullptr) {
    return {.kind = ForwardAnswer::Kind::kUncertain,
            .reason = "the source's response leaves the partition out"};
  }
  if (result->error_code == wire::ErrorCode::kNone &&
      (result->base_offset < 0 ||
       result->base_offset > std::numeric_limits<std::int64_t>::max() / 2)) {
    return {.kind = ForwardAnswer::Kind::kUncertain,
            .reason = "the source's response has an invalid offset"};
  }
  std::optional<std::string> message = result->error_message;
  if (!result->record_errors.empty() && result->record_errors.front().batch_index_error_message)
    message = result->record_errors.front().batch_index_error_message;
  return forward_answer_of(result->error_code, message.value_or(""));
}

// Returns the partition's leader, or why nothing may be sent to it.
std::expected<std::int32_t, std::string> forwarding_leader_of(
    const wire::MetadataResponse::MetadataResponseTopic& topic, base::Uuid expected_id,
    Partition& mirror) {
  const std::int32_t index = mirror.index();
  if (topic.error_code != wire::ErrorCode::kNone)
    return std::unexpected(forward_answer_of(topic.error_code, "").reason);
  if (!expected_id.is_zero() && !topic.topic_id.is_zero() && topic.topic_id != expected_id)
    return std::unexpected("the source's topic has been deleted and created again");
  const auto& partitions = topic.partitions;
  // Brokers usually list the partitions in order.
  auto found = partitions.begin() + std::min<std::ptrdiff_t>(index, std::ssize(partitions));
  if (found == partitions.end() || found->partition_index != index) {
    found = std::ranges::find_if(
        partitions, [index](const auto& each) { return each.partition_index == index; });
  }
  if (found == partitions.end() || found->leader_id < 0)
    return std::unexpected("the source's partition has no leader");
  // A replaced leader lacks acknowledged batches, and would call the next one out of order.
  if (found->leader_epoch >= 0 &&
      base::LeaderEpoch(found->leader_epoch) < mirror.mirror.state().last_fetched_epoch)
    return std::unexpected("a broker of the source has named a leader that was replaced");
  return found->leader_id;
}

}  // namespace

// Puts the route into the next request to its leader if it has a batch to send.
void Forwarder::offer(const RoutePtr& route) {
  if (route->is_ready || !route->queue.can_send(is_held(*route), now())) return;
  if (route->leader < 0) {
    wanted_leaders_[route->key] = route;
  } else if (!route->queue.has_in_flight() || route->sent_to == route->leader) {
    route->is_ready = true;
    brokers_[route->leader].ready.push_back(route);
  }
  flush_soon();
}

// The writes that arrive in one turn of the executor share their requests.
void Forwarder::flush_soon() {
  if (std::exchange(is_flush_posted_, true)) return;
  home_.post(scope_.guard([this] { flush(); }));
}

void Forwarder::flush() {
  is_flush_posted_ = false;
  if (!wanted_leaders_.empty() && !is_looking_up_) scope_.spawn(look_up_leaders());
  for (auto& [id, broker] : brokers_) {
    if (broker.ready.empty() || broker.is_connecting) continue;
    if (broker.connection == nullptr || broker.connection->is_broken()) {
      scope_.spawn(connect(id));
      continue;
    }
    while (!broker.ready.empty() && broker.in_flight.size() < kForwardRequestsInFlightMax &&
           broker.connection->is_open()) {
      send_request(id, broker);
    }
  }
}

io::Task<void> Forwarder::connect(std::int32_t id) {
  brokers_[id].is_connecting = true;
  client::Client& source = clients_->source();
  auto connection = co_await source.connect(client::Target::broker_id(id), source.deadline(),
                                            client::Lane::kProduce);
  SourceBroker& broker = brokers_[id];
  broker.is_connecting = false;
  client::Try<std::int16_t> version =
      connection ? (*connection)
                       ->choose_version(wire::ProduceRequest::kApiKey,
                                        {client::kProduceZstdSince, client::kTopicIdsSince - 1})
                 : std::unexpected(connection.error());
  if (version) {
    broker.connection = std::move(*connection);
    flush_soon();
    co_return;
  }
  for (const RoutePtr& route : std::exchange(broker.ready, {})) {
    route->is_ready = false;
    route->leader = -1;
    route->queue.back_off(meta::reportable_text(version.error().what, kForwardMessageBytesMax),
                          now());
  }
}

// ---- producing

// Returns the routes of the next request, sorted by topic.
std::vector<Forwarder::RoutePtr> Forwarder::take_ready(std::int32_t id, SourceBroker& broker) {
  std::vector<RoutePtr> routes;
  for (std::size_t size = 0; !broker.ready.empty() && size < kForwardRequestBytes;) {
    const RoutePtr route = std::move(broker.ready.front());
    broker.ready.pop_front();
    route->is_ready = false;
    // The next tick deals with a route whose state has changed since it was offered.
    if (route->leader != id || !route->queue.can_send(is_held(*route), now()) ||
        !route->partition->is_mirror() || !obstacle_of(*route, *route->partition).empty()) {
      continue;
    }
    size += pending_.at(route->queue.next_to_send().id).write.batch.size();
    routes.push_back(route);
  }
  std::ranges::sort(routes, {}, &Route::key);
  return routes;
}

void Forwarder::send_request(std::int32_t id, SourceBroker& broker) {
  const std::vector<RoutePtr> routes = take_ready(id, broker);
  if (routes.empty()) return;
  // Where topics are named by ID, one that the source has created again takes no batch.
  client::ProduceCall call{.request = {.acks = -1},
                           .versions = {client::kProduceZstdSince, client::kTopicIdsSince}};
  base::Instant deadline = now() + std::chrono::seconds(1);
  for (const RoutePtr& route : routes) {
    const ForwardQueue::Batch batch = route->queue.send();
    const base::Bytes& bytes = pending_.at(batch.id).write.batch;
    route->sent_to = id;
    call.add(route->topic, route->source_topic_id, route->key.second, bytes);
    deadline = std::max(deadline, batch.deadline);
  }
  call.request.timeout_ms =
      static_cast<std::int32_t>((deadline - now()) / std::chrono::milliseconds(1));
  broker.in_flight.push_back({.routes = routes, .sent_at = now()});
  // connect() has made sure that there is a common version.
  const auto connection = broker.connection;
  const std::int16_t version =
      *connection->common_version(wire::ProduceRequest::kApiKey, call.versions);
  auto answer = scope_.guard(std::bind_front(&Forwarder::on_response, this, id, version));
  const auto encode = [&](wire::Writer& out, std::int16_t in) {
    out.reserve(call.size);
    call.request.encode(out, in);
  };
  const auto sent = connection->send({.api_key = wire::ProduceRequest::kApiKey,
                                      .version = version,
                                      .deadline = deadline + kForwardAnswerGrace,
                                      .answer = answer},
                                     encode);
  if (!sent) {
    connection->fail(sent.error());  // This answers the earlier requests first.
    answer(std::unexpected(sent.error()));
  }
  for (const RoutePtr& route : routes) offer(route);
}

void Forwarder::on_response(std::int32_t id, std::int16_t version,
                            const client::Try<base::BytesView>& body) {
  SourceBroker& broker = brokers_.at(id);
  const SentRequest request = std::move(broker.in_flight.front());
  broker.in_flight.pop_front();
  wire::ProduceResponse response;
  wire::Reader in(body.value_or(base::BytesView()));
  std::string error;
  if (!body) {
    error = meta::reportable_text(body.error().what, kForwardMessageBytesMax);
  } else if (!response.decode(in, version)) {
    error = "the source's response is malformed";
    response = {};
  }
  const auto results = client::answers_in(response);
  for (const RoutePtr& route : request.routes) {
    const auto* result = results.find(route->topic, route->source_topic_id, route->key.second);
    ForwardAnswer answer = answer_in_result(result);
    if (!error.empty()) answer.reason = error;
    ForwardResult stored;
    if (result != nullptr) {
      stored.base_offset = base::Offset(result->base_offset);
      stored.log_append_time = result->log_append_time_ms;
    }
    take_answer(route, answer, std::move(stored));
  }
  if (!broker.ready.empty()) flush_soon();
}

// ---- finding leaders

// A broker that has died silently is given up as soon as the source has elected another leader.
void Forwarder::watch_slow_brokers() {
  if (now() < next_slow_check_) return;
  next_slow_check_ = now() + kForwardStalledAfter / 2;
  for (const auto& [id, broker] : brokers_) {
    if (broker.in_flight.empty() || now() - broker.in_flight.front().sent_at < kForwardStalledAfter)
      continue;
    for (const RoutePtr& route : broker.in_flight.front().routes)
      wanted_leaders_[route->key] = route;
    flush_soon();
  }
}

io::Task<void> Forwarder::look_up_leaders() {
  is_looking_up_ = true;
  const std::map<Key, RoutePtr> routes = std::exchange(wanted_leaders_, {});
  std::set<std::string> names;
  for (const auto& [key, route] : routes) names.insert(route->topic);
  wire::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  for (const std::string& name : names) request.topics->emplace_back().name = name;
  // Finding a broker that answers may take longer than the request may.
  client::Client& source = clients_->source();
  client::Try<client::Reply<wire::MetadataResponse>> reply;
  if (auto connected = co_await source.connect(client::Target::any(), source.deadline())) {
    reply = co_await source.try_call<wire::MetadataResponse>(
        client::Target::any(), std::move(request), now() + kForwardAnswerGrace, {.min = 4});
  } else {
    reply = std::unexpected(std::move(connected.error()));
  }
  is_looking_up_ = false;
  if (reply) {
    on_leaders(routes, reply->body);
  } else {
    for (const auto& [key, route] : routes)
      route->queue.back_off(meta::reportable_text(reply.error().what, kForwardMessageBytesMax),
                            now());
  }
  for (const auto& [key, route] : routes) {
    wanted_leaders_.erase(key);
    offer(route);
  }
  flush_soon();
}

void Forwarder::on_leaders(const std::map<Key, RoutePtr>& routes,
                           const wire::MetadataResponse& response) {
  std::map<std::string_view, const wire::MetadataResponse::MetadataResponseTopic*> topics;
  for (const auto& topic : response.topics) {
    if (topic.name) topics.emplace(*topic.name, &topic);
  }
  const meta::Link* link = image_.link(link_);
  const bool is_other_cluster = link != nullptr && !link->source_cluster_id.empty() &&
                                response.cluster_id != link->source_cluster_id;
  std::set<std::int32_t> deposed;
  for (const auto& [key, route] : routes) {
    const meta::Topic* mirror = image_.topic(key.first);
    const auto found = topics.find(route->topic);
    if (mirror == nullptr || !mirror->mirror) continue;
    std::string trouble;
    route->looked_up_at = now();
    route->leader = -1;
    if (route->partition == nullptr) continue;  // Its next write looks the leader up again.
    if (is_other_cluster) {
      trouble = "the source's address now belongs to another cluster";
    } else if (found == topics.end()) {
      trouble = "the source's metadata leaves the topic out";
    } else {
      const auto leader =
          forwarding_leader_of(*found->second, mirror->mirror->source_topic_id, *route->partition);
      if (!leader) trouble = leader.error();
      route->leader = leader.value_or(-1);
    }
    if (route->leader < 0) {
      route->queue.back_off(trouble, now());
    } else if (!route->queue.has_in_flight()) {
      route->source_topic_id = found->second->topic_id;
    } else if (route->sent_to != route->leader) {
      deposed.insert(route->sent_to);
    }
  }
  for (const std::int32_t id : deposed) {
    const SourceBroker& broker = brokers_.at(id);
    if (now() - broker.in_flight.front().sent_at < kForwardStalledAfter) continue;
    const auto connection = broker.connection;
    connection->fail(connection->error_of(client::Error::Kind::kTimedOut, "it does not answer"));
  }
}

}  // namespace broker
