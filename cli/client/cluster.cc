#include "cli/client/cluster.h"

#include <cstdio>
#include <utility>

#include "cli/client/event_loop.h"
#include "cli/client/interrupt.h"
#include "cli/client/status_line.h"
#include "common/base/version.h"
#include "common/cli/table.h"
#include "common/host/entropy.h"
#include "common/host/secret_file.h"

namespace cli {
namespace {

// Nobody notices a shorter delay.
constexpr std::chrono::milliseconds kThrottleNoticeMin{100};

std::string text_of(const client::Notice& notice) {
  switch (notice.kind) {
    case client::Notice::Kind::kSlowBroker:
      return "waiting for " + notice.subject + " to answer; `moldau cluster health` may say why";
    case client::Notice::Kind::kRebalancing:
      return "waiting for the consumer group to rebalance";
    case client::Notice::Kind::kSkippedAddress:
      return "warning: " + notice.subject + " does not answer; trying the next address";
    case client::Notice::Kind::kRetrying:
      return "still trying: " + notice.subject;
  }
  return "";
}

// It is called from within a task, so it must not throw.
void print_notice(const client::Notice& notice) {
  end_status();
  std::fputs((escape_control(text_of(notice)) + "\n").c_str(), stderr);
}

client::ConnectionOptions connection_options(const Security& security) {
  client::ConnectionOptions options{.client_id = security.client_id,
                                    .software_name = "moldau-cli",
                                    .software_version = base::release_version()};
  options.on_throttle = [is_told = false](const io::Address& broker, base::Duration span) mutable {
    if (span < kThrottleNoticeMin || std::exchange(is_told, true)) return;
    end_status();
    std::fputs(("note: the broker at " + escape_control(broker.to_string()) +
                " throttles this client, which has reached a quota; `moldau quota list` shows it\n")
                   .c_str(),
               stderr);
  };
  if (security.mechanism) {
    options.credentials = {
        .mechanism = *security.mechanism,
        .user = security.user,
        .password = security.password,
        .token = [file = security.token_file] { return host::read_secret(file); },
        .entropy = host::system_secret};
  }
  return options;
}

// The request starts within a turn of the loop, where the executor knows the current time.
io::Task<std::shared_ptr<client::Exchange>> start_and_finish(
    client::Client& client, std::function<std::shared_ptr<client::Exchange>()> start) {
  auto exchange = start();
  co_await client.finished(exchange);
  co_return exchange;
}

}  // namespace

Cluster::Cluster(Options options)
    : security_(std::move(options.security)),
      loop_(std::make_unique<EventLoop>(security_.tls)),
      client_(std::make_unique<client::Client>(
          loop_->reactor(), *loop_, base::Random(host::system_seed()),
          client::Client::Options{.bootstrap = std::move(options.bootstrap),
                                  .timeout = options.timeout,
                                  .connection = connection_options(security_),
                                  .notify = print_notice,
                                  .rack = [rack = std::move(options.rack)] { return rack; },
                                  .partitions_by_rack = options.partitions_by_rack})) {}

Cluster::~Cluster() {
  host::Reactor& reactor = loop_->reactor();
  reactor.post([this] { client_ = nullptr; });
  reactor.stop();
  reactor.run();
}

// A signal cancels what the task is waiting for. After it, each operation still gets one attempt,
// so that a consumer can commit its offsets and leave its group.
void Cluster::run(io::Task<void> task) {
  host::Reactor& reactor = loop_->reactor();
  if (interrupted()) client_->stop_retrying();
  bool is_done = false;
  reactor.post([&] { io::spawn(std::move(task), [&is_done] { is_done = true; }); });
  while (!is_done) {
    reactor.run_once();
    if (is_done || !interrupted() || !client_->retries()) continue;
    client_->stop_retrying();
    reactor.post([this] { client_->cancel(); });
  }
}

void Cluster::give_up(const ClientError& error) {
  if (error.kind == ClientError::Kind::kCancelled) throw Interrupted{};
  throw Failure(error.what, error.hint);
}

// The commands' own errors pass through here, and keep the hints that they have.
void Cluster::pause_after(client::Retry& pauses, ClientError error) {
  if (const Try<void> again = run(pauses.after(std::move(error))); !again) give_up(again.error());
}

std::shared_ptr<client::Exchange> Cluster::finish(
    const std::function<std::shared_ptr<client::Exchange>()>& start) {
  return run(start_and_finish(*client_, start));
}

Try<std::unique_ptr<Connection>> Cluster::connect(const Target& target, Deadline deadline) {
  auto connection = explained(run(client_->connect(target, deadline.instant())));
  if (!connection) return std::unexpected(connection.error());
  return std::make_unique<Connection>(*this, std::move(*connection));
}

wire::MetadataResponse Cluster::metadata(const std::optional<std::vector<std::string>>& topics,
                                         bool create_missing) {
  return value_of(run(client_->metadata(topics, create_missing)));
}

TopicInfo Cluster::topic(const std::string& name, bool create_missing) {
  return value_of(run(client_->topic(name, create_missing)));
}

Try<TopicInfo> Cluster::try_topic(const std::string& name, bool create_missing, Deadline deadline) {
  return explained(run(client_->try_topic(name, create_missing, deadline.instant())));
}

}  // namespace cli
