#include "gateway/access/caller_pool.h"

#include <chrono>
#include <utility>

#include "common/auth/crypto.h"
#include "common/base/base64.h"

namespace gateway {
namespace {

constexpr std::chrono::seconds kSweepInterval{1};
constexpr std::size_t kShownDigestSize = 12;

std::unexpected<client::Error> overloaded(std::string what) {
  return std::unexpected(
      client::Error{.what = std::move(what), .code = wire::ErrorCode::kThrottlingQuotaExceeded});
}

// A new client has no connection, so connecting makes a broker check the credentials.
io::Task<client::Try<void>> connect_anywhere(client::Client& client, base::Instant until) {
  const auto attempt = [&](base::Instant end) {
    return client.connect(client::Target::any(), end);
  };
  const auto connection = co_await client.retry(until, attempt);
  if (!connection) co_return std::unexpected(connection.error());
  co_return client::Try<void>();
}

}  // namespace

CallerPool::CallerPool(io::Executor& executor, io::Net& net, base::Random random, Options options)
    : executor_(executor),
      net_(net),
      random_(random),
      options_(std::move(options)),
      salt_(options_.entropy()),
      own_identity_(std::make_shared<Caller>(executor, net, random.split("own identity"),
                                             options_.client, "", "")) {}

io::Task<client::Try<std::shared_ptr<Caller>>> CallerPool::authenticate(Presented presented) {
  if (is_shut_down_) co_return std::unexpected(client::cancelled());
  std::string id = base::to_base64_url(
      auth::digest(auth::Hash::kSha256, salt_ + presented.user + '\0' + presented.secret));
  const auto found = entries_.find(id);
  std::shared_ptr<Entry> entry = found == entries_.end() ? nullptr : found->second;
  if (entry == nullptr) {
    if (authenticating_count_ >= kAuthenticationsMax)
      co_return overloaded("too many authentications are in progress");
    if (!make_room())
      co_return overloaded("the gateway already serves " + std::to_string(options_.callers_max) +
                           " different credentials");
    entry = add(presented, std::move(id));
  }
  entry->used_at = executor_.now();
  client::Try<void> verified;
  if (!entry->verified_at) {
    verified = co_await verify(entry);
  } else if (executor_.now() >= entry->check_at) {
    verified = co_await verify_again(entry);
  }
  if (verified) co_return entry->caller;
  remove(entry);
  co_return std::unexpected(std::move(verified.error()));
}

std::shared_ptr<CallerPool::Entry> CallerPool::add(const Presented& presented, std::string id) {
  client::Credentials credentials{.entropy = options_.entropy};
  if (presented.kind == Presented::Kind::kToken) {
    credentials.mechanism = auth::Mechanism::kOauthBearer;
    credentials.token = [token = presented.secret] { return token; };
  } else {
    credentials.mechanism = options_.password_mechanism;
    credentials.user = presented.user;
    credentials.password = presented.secret;
  }
  client::Client::Options options = options_.client;
  options.connection.credentials = std::move(credentials);
  std::string name = display_name(presented);
  if (name.empty()) name = "token " + id.substr(0, kShownDigestSize);
  auto entry = std::make_shared<Entry>();
  entry->caller = std::make_shared<Caller>(executor_, net_, base::Random(random_.next()),
                                           std::move(options), std::move(name), id);
  if (!sweep_timer_.is_set())
    executor_.timers().set(sweep_timer_, executor_.now() + kSweepInterval);
  return entries_[std::move(id)] = std::move(entry);
}

io::Task<client::Try<void>> CallerPool::verify(std::shared_ptr<Entry> entry) {
  client::Client& client = entry->caller->client();
  // Requests with the same credentials share one authentication, so only the first counts.
  const bool is_first = std::exchange(entry->check_at, client.deadline()) == base::Instant();
  authenticating_count_ += is_first ? 1 : 0;
  const auto connected = co_await connect_anywhere(client, client.deadline());
  authenticating_count_ -= is_first ? 1 : 0;
  if (!connected) co_return connected;
  entry->verified_at = executor_.now();
  entry->check_at = executor_.now() + kCredentialsTrustedFor;
  co_return connected;
}

// Requests that arrive meanwhile wait for the same connection, and none passes unchecked.
io::Task<client::Try<void>> CallerPool::verify_again(std::shared_ptr<Entry> entry) {
  if (entry->checker == nullptr) entry->checker = entry->caller->open_client();
  const auto connected =
      co_await connect_anywhere(*entry->checker, executor_.now() + kRecheckTimeout);
  const base::Instant now = executor_.now();
  if (connected) {
    entry->verified_at = now;
    entry->check_at = now + kCredentialsTrustedFor;
  } else if (connected.error().retriable && now - *entry->verified_at < kAnswersTrustedInOutage) {
    entry->check_at = now + kPermissionTrustedFor;
    co_return client::Try<void>();
  }
  co_return connected;
}

void CallerPool::remove(const std::shared_ptr<Entry>& entry) {
  const auto found = entries_.find(entry->caller->id());
  if (found == entries_.end() || found->second != entry) return;
  removed_.push_back(entry);
  entries_.erase(found);
}

bool CallerPool::make_room() {
  if (entries_.size() < options_.callers_max) return true;
  const std::shared_ptr<Entry>* oldest = nullptr;
  for (const auto& [id, entry] : entries_) {
    if (is_idle(entry) && (oldest == nullptr || entry->used_at < (*oldest)->used_at))
      oldest = &entry;
  }
  if (oldest == nullptr) return false;
  remove(std::shared_ptr(*oldest));
  return true;
}

bool CallerPool::is_idle(const std::shared_ptr<Entry>& entry) {
  return entry.use_count() == 1 && entry->caller.use_count() == 1;
}

void CallerPool::sweep() {
  const base::Instant now = executor_.now();
  std::erase_if(removed_, is_idle);
  std::erase_if(entries_, [&](const auto& each) {
    const std::shared_ptr<Entry>& entry = each.second;
    // The next check needs a new connection, so it needs a new client.
    if (entry.use_count() == 1) entry->checker = nullptr;
    return is_idle(entry) && now - entry->used_at >= kCallerIdleTimeout;
  });
  if (!entries_.empty() || !removed_.empty())
    executor_.timers().set(sweep_timer_, now + kSweepInterval);
}

void CallerPool::shut_down() {
  is_shut_down_ = true;
  sweep_timer_.cancel();
  for (auto& [id, entry] : std::exchange(entries_, {})) removed_.push_back(std::move(entry));
  for (const auto& entry : removed_) {
    if (entry->checker != nullptr) entry->checker->shut_down();
    entry->caller->client().shut_down();
  }
  own_identity_->client().shut_down();
}

}  // namespace gateway
