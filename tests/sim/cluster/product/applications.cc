#include "tests/sim/cluster/product/applications.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "common/base/return_if_error.h"
#include "common/client/offsets.h"

namespace sim::product {
namespace {

using client::Try;
using std::chrono::milliseconds;
using std::chrono::seconds;

// A response must fit into the window of the simulated network.
constexpr client::Fetcher::Options kFetchOptions{.response_timeout = seconds(2),
                                                 .bytes_max = 32'768};

// A larger batch would be throttled for longer than the client waits.
constexpr std::size_t kInvoicesMax = 60;

std::unexpected<client::Error> failure(std::string what) {
  return std::unexpected(client::Error{.what = std::move(what)});
}

}  // namespace

client::Client& new_application_client(Site& site, const Features& features,
                                       const std::string& role) {
  client::ConnectionOptions options = connection_options();
  if (features.security)
    options.credentials = {
        .mechanism = auth::Mechanism::kPlain, .user = kUser, .password = kPassword};
  return site.new_client(role, std::move(options));
}

io::Task<Try<Contents>> read_topic(client::Client& kafka, Ledger& ledger, std::string topic,
                                   bool is_at_rest) {
  const auto info = co_await kafka.topic(topic);
  CO_RETURN_IF_ERROR(info);
  std::vector<client::OffsetQuery> queries;
  queries.reserve(info->partitions.size());
  for (std::int32_t index = 0; index < std::ssize(info->partitions); ++index)
    queries.push_back({index, client::kLatest});
  const auto stable = co_await client::list_offsets(kafka, *info, queries, true);
  CO_RETURN_IF_ERROR(stable);
  if (is_at_rest) {
    const auto ends = co_await client::list_offsets(kafka, *info, queries, false);
    CO_RETURN_IF_ERROR(ends);
    if (*ends != *stable) co_return failure(topic + " has an open transaction");
  }
  Contents contents;
  client::Fetcher fetcher(kafka, kFetchOptions, [](const std::string&) {});
  for (const auto& end : *stable) {
    fetcher.assign(*info, static_cast<std::int32_t>(contents.ends.size()), {.end = end});
    contents.ends.push_back(end.value_or(0));
  }
  const auto take = [&](const client::FetchedRecord& record) {
    const std::string key(record.key.value_or(""));
    contents.table.erase(key);
    if (record.value) contents.table[key] = *contents.ids.insert(ledger.find_committed(record).id);
    return true;
  };
  // A reader that takes longer than delete.retention.ms may miss tombstones.
  const bool is_table = topic == kKeyed;
  const base::Instant until = kafka.now() + (is_table ? kTombstoneRetention : seconds(20));
  while (!fetcher.finished()) {
    CO_RETURN_IF_ERROR(co_await fetcher.wait(milliseconds(500)));
    if (kafka.now() > until) co_return failure("reading " + topic + " takes too long");
    CO_RETURN_IF_ERROR(fetcher.read(take));
  }
  co_return contents;
}

Application::Application(Context context, const std::string& role, std::int64_t pause_max_ms)
    : facts_(context.site.cluster.facts),
      features_(context.features),
      ledger_(context.ledger),
      kafka_(new_application_client(context.site, features_, role)),
      random_(kafka_.random()) {
  io::spawn(run(pause_max_ms));
}

void Application::kill() {
  is_killed_ = true;
  kafka_.shut_down();
}

std::string Application::to_string() const {
  return kafka_.options().connection.client_id + " (" + last_error_ + ")";
}

Step Application::pause(std::int64_t longest_ms) {
  return kafka_.pause(milliseconds(random_.between(longest_ms / 8, longest_ms)));
}

io::Task<void> Application::run(std::int64_t pause_max_ms) {
  while (!is_killed_) {
    if (!co_await pause(pause_max_ms) || is_idle()) continue;
    is_idle_ = false;
    Try<void> result;
    if (!is_paused_) {
      result = co_await step();
      if (result) ++step_count_;
    }
    if (result && is_paused_) {
      result = co_await come_to_rest();
      is_idle_ = result.has_value();
    }
    if (result) continue;
    last_error_ = result.error().what;
    facts_.world.trace("a step fails", to_string());
  }
}

Shop::Shop(Context context)
    : Application(context, "shop", 700),
      producer_(facts_.world, kafka_, ledger_, features_.transactions ? "shop" : "") {}

// The keys change over time, so that a tombstone is often the last record of its key.
std::vector<Write> Shop::make_records(const std::string& topic) {
  const auto first_key = facts_.world.lived() / seconds(1);
  std::vector<Write> records(bursts[topic]-- > 0 ? 120 : 1 + random_.below(4));
  for (Write& record : records) {
    record.key = "key " + std::to_string(first_key + random_.between(0, 6));
    record.is_tombstone = topic == kKeyed && random_.chance(1, 3);
  }
  return records;
}

Step Shop::step() {
  CO_RETURN_IF_ERROR(co_await producer_.begin());
  CO_RETURN_IF_ERROR(co_await producer_.write(kOrders, make_records(kOrders)));
  CO_RETURN_IF_ERROR(co_await producer_.write(kKeyed, make_records(kKeyed)));
  if (features_.queues) CO_RETURN_IF_ERROR(co_await producer_.write(kJobs, make_records(kJobs)));
  CO_RETURN_IF_ERROR(co_await pause(700));
  co_return co_await producer_.end(random_.chance(3, 4));
}

Copier::Copier(Context context)
    : Application(context, "copier", 700),
      producer_(facts_.world, kafka_, ledger_, features_.transactions ? kCopierGroup : ""),
      joins_group_(random_.chance(1, 2)) {}

Step Copier::step() {
  const Try<void> result = co_await copy();
  is_waiting_to_commit_ = false;
  // Resuming also finds added partitions.
  if (!result || random_.chance(1, 5)) fetcher_.reset();
  co_return result;
}

Step Copier::come_to_rest() {
  fetcher_.reset();
  if (member_) co_await member_->leave();
  member_.reset();
  co_return co_await producer_.begin();
}

Step Copier::resume() {
  if (joins_group_ && !member_) {
    member_.emplace(kafka_, kCopierGroup, std::vector<std::string>{kOrders},
                    client::GroupMember::Options{.session_timeout = seconds(6),
                                                 .rebalance_timeout = seconds(2),
                                                 .heartbeat_interval = seconds(2)});
  }
  if (member_) CO_RETURN_IF_ERROR(co_await member_->join());
  const auto topic = co_await kafka_.topic(kOrders);
  CO_RETURN_IF_ERROR(topic);
  auto committed = co_await client::fetch_committed(kafka_, kCopierGroup, true);
  CO_RETURN_IF_ERROR(committed);
  auto& fetcher = fetcher_.emplace(kafka_, kFetchOptions, [this](const std::string& warning) {
    facts_.world.trace("the copier is warned", warning);
  });
  for (std::int32_t index = 0; index < std::ssize(topic->partitions); ++index) {
    const client::CommittedOffset& at = (*committed)[{kOrders, index}];
    const std::int64_t next = std::max<std::int64_t>(at.offset, 0);
    facts_.world.trace("the copier resumes", std::to_string(index) + " at " + std::to_string(next));
    fetcher.assign(*topic, index, {.next = next, .leader_epoch = at.leader_epoch});
  }
  co_return Try<void>();
}

Step Copier::heartbeat() {
  if (!member_) co_return Try<void>();
  const auto membership = co_await member_->heartbeat();
  CO_RETURN_IF_ERROR(membership);
  if (*membership == client::Membership::kLost) co_return failure("the membership is lost");
  co_return Try<void>();
}

Step Copier::copy() {
  CO_RETURN_IF_ERROR(co_await producer_.begin());
  if (!fetcher_) CO_RETURN_IF_ERROR(co_await resume());
  CO_RETURN_IF_ERROR(co_await heartbeat());
  std::vector<Write> invoices;
  const auto take = [&](const client::FetchedRecord& order) {
    invoices.push_back({.key = std::to_string(ledger_.find_committed(order).id)});
    return invoices.size() < kInvoicesMax;
  };
  for (const base::Instant until = kafka_.now() + milliseconds(200); kafka_.now() < until;) {
    CO_RETURN_IF_ERROR(co_await fetcher_->wait(milliseconds(200)));
    CO_RETURN_IF_ERROR(fetcher_->read(take));
    if (invoices.size() >= kInvoicesMax) break;
  }
  if (invoices.empty()) co_return Try<void>();
  CO_RETURN_IF_ERROR(co_await producer_.write(kInvoices, std::move(invoices)));
  while (delays_commit) {
    is_waiting_to_commit_ = true;
    CO_RETURN_IF_ERROR(co_await pause(500));
    CO_RETURN_IF_ERROR(co_await heartbeat());
  }
  const auto committer = member_ ? member_->committer() : client::Committer{.group = kCopierGroup};
  CO_RETURN_IF_ERROR(co_await producer_.commit_offsets(committer, fetcher_->offsets()));
  CO_RETURN_IF_ERROR(co_await pause(400));
  const bool commits = random_.chance(5, 6);
  if (!commits) fetcher_.reset();
  co_return co_await producer_.end(commits);
}

Step TableBuilder::step() {
  const auto keyed = co_await read_topic(kafka_, ledger_, kKeyed, false);
  CO_RETURN_IF_ERROR(keyed);
  if (const std::string why = ledger_.wrong_key(*keyed); !why.empty()) facts_.wrong(why);
  co_return Try<void>();
}

}  // namespace sim::product
