#include "operator/shell/kube_http.h"

#include <algorithm>
#include <charconv>
#include <deque>
#include <list>
#include <thread>
#include <utility>
#include <vector>

#include "common/base/mutex.h"
#include "common/base/random.h"
#include "operator/shell/kube_connection.h"

namespace kube {
namespace {

using std::chrono::milliseconds;

constexpr int kThrottledMax = 4;                // waits of one call
constexpr std::size_t kEventsPostedMax = 4096;  // that the executor has not taken yet

milliseconds wait_of(const std::string& retry_after, milliseconds most) {
  int seconds = 1;
  std::from_chars(retry_after.data(), retry_after.data() + retry_after.size(), seconds);
  return std::clamp<milliseconds>(std::chrono::seconds(std::max(seconds, 0)), milliseconds(100),
                                  most);
}

}  // namespace

// ---- one watch: a thread of its own, that ends by itself once it was stopped

class KubeHttp::Stream : public std::enable_shared_from_this<Stream> {
 public:
  Stream(Credentials& credentials, const KubeHttpOptions& options, io::Executor& executor,
         WatchHandler handler)
      : options_(options),
        executor_(executor),
        handler_(std::move(handler)),
        connection_(credentials, options) {}

  // Its thread.
  void run(const std::string& target);
  // Any thread. Nothing is told any more.
  void stop() {
    stopped_ = true;
    connection_.stop();
  }
  // Any thread. Once this is true, run() is about to return.
  bool has_ended() const { return has_ended_; }

 private:
  bool take(std::string_view fresh);
  bool take_line(std::string_view line);
  void finish(std::optional<ApiError> error);

  const KubeHttpOptions& options_;
  io::Executor& executor_;
  const WatchHandler handler_;
  Connection connection_;
  std::atomic<bool> stopped_{false};
  std::atomic<bool> has_ended_{false};
  std::atomic<std::size_t> posted_{0};
  int status_ = 0;
  std::string rest_;  // an event that has not come whole; or what an error says
  std::optional<ApiError> error_;
};

void KubeHttp::Stream::run(const std::string& target) {
  io::HttpRequest request = connection_.request_of({.method = "GET", .target = target});
  request.idle_timeout = options_.watch_idle;
  request.on_head = [this](const io::HttpResponse& head) {
    status_ = head.status;
    return !stopped_;
  };
  request.on_body = [this](std::string_view bytes) { return take(bytes); };
  const io::HttpResult result = connection_.send(std::move(request));
  connection_.close();
  if (!error_ && status_ >= 300) error_ = error_of(status_, rest_);
  // The server ends a watch when its time is up, and some cut it: either way go on from there.
  const bool began = status_ == 200;
  if (!error_ && !result && !began) error_ = connection_.api_error(result.error());
  finish(std::move(error_));
  has_ended_ = true;
}

bool KubeHttp::Stream::take(std::string_view fresh) {
  if (stopped_) return false;
  if (rest_.size() + fresh.size() > options_.event_bytes_max) {
    error_ = ApiError{0, "", "a watch event exceeds the size limit"};
    return false;
  }
  if (status_ >= 300) {
    rest_.append(fresh);
    return true;
  }
  for (std::size_t end = 0; (end = fresh.find('\n')) != std::string_view::npos;) {
    bool good = true;
    if (rest_.empty()) {
      good = take_line(fresh.substr(0, end));
    } else {
      rest_.append(fresh.substr(0, end));
      good = take_line(rest_);
      rest_.clear();
    }
    if (!good) return false;
    fresh.remove_prefix(end + 1);
  }
  rest_.append(fresh);
  return true;
}

bool KubeHttp::Stream::take_line(std::string_view line) {
  if (line.empty()) return true;
  auto parsed = parse_object(line);
  if (!parsed || !object_at(*parsed, {"object"}).is_object()) {
    error_ = ApiError{0, "", "a watch event cannot be parsed"};
    return false;
  }
  const std::string type = text_at(*parsed, {"type"});
  if (type == "ERROR") {
    error_ = error_of_status((*parsed)["object"]);
    return false;
  }
  WatchEvent event{WatchEvent::Type::kBookmark, std::move((*parsed)["object"])};
  if (type == "ADDED") {
    event.type = WatchEvent::Type::kAdded;
  } else if (type == "MODIFIED") {
    event.type = WatchEvent::Type::kModified;
  } else if (type == "DELETED") {
    event.type = WatchEvent::Type::kDeleted;
  } else if (type != "BOOKMARK") {
    return true;  // of a later API: it concerns nobody here
  }
  // What the executor does not keep up with stays in the socket.
  while (posted_.load() >= kEventsPostedMax && !stopped_) {
    std::this_thread::sleep_for(milliseconds(1));
  }
  ++posted_;
  executor_.post([self = shared_from_this(), event = std::move(event)]() mutable {
    --self->posted_;
    if (!self->stopped_) self->handler_.on_event(std::move(event));
  });
  return true;
}

void KubeHttp::Stream::finish(std::optional<ApiError> error) {
  executor_.post([self = shared_from_this(), error = std::move(error)]() mutable {
    if (!self->stopped_) self->handler_.on_end(std::move(error));
  });
}

namespace {

// Ends its stream with it.
template <class Stream>
class Held final : public Watch {
 public:
  explicit Held(std::shared_ptr<Stream> stream) : stream_(std::move(stream)) {}
  ~Held() override { stream_->stop(); }

 private:
  const std::shared_ptr<Stream> stream_;
};

}  // namespace

// ---- calls

class KubeHttp::Core {
 public:
  Core(Access access, KubeHttpOptions options, io::Executor& executor, std::uint64_t seed)
      : options_(std::move(options)),
        executor_(executor),
        random_(seed),
        credentials_(std::move(access), options_.reread_every) {}

  void start() {
    for (std::size_t i = 0; i < options_.threads; ++i) {
      connections_.push_back(std::make_unique<Connection>(credentials_, options_));
      threads_.emplace_back([this, connection = connections_.back().get()] { work(*connection); });
    }
  }
  void add(ApiCall call, Reply reply);
  std::unique_ptr<Watch> watch(const WatchRequest& request, WatchHandler handler);
  void stop();

  KubeHttpStats stats;
  std::atomic<std::int64_t> last_answer{0};

 private:
  struct Item {
    ApiCall call;
    Reply reply;
  };
  // The thread is joined before the stream is released, so it never outlives what it uses.
  struct RunningStream {
    std::shared_ptr<Stream> stream;
    std::jthread thread;
  };
  void work(Connection& connection);
  ApiResult<Json> perform(Connection& connection, const ApiCall& call);
  bool pause(milliseconds span);

  const KubeHttpOptions options_;
  io::Executor& executor_;
  base::Random random_;
  Credentials credentials_;
  std::vector<std::unique_ptr<Connection>> connections_;
  std::vector<std::thread> threads_;

  base::Mutex mutex_;
  base::Condition wake_;   // there is a call, or the end
  base::Condition ended_;  // everything ends
  std::deque<Item> queue_;
  bool stopping_ = false;
  std::list<RunningStream> streams_;
};

void KubeHttp::Core::add(ApiCall call, Reply reply) {
  base::Lock lock(mutex_);
  if (stopping_) return;
  queue_.push_back({std::move(call), std::move(reply)});
  wake_.notify_one();
}

void KubeHttp::Core::work(Connection& connection) {
  for (;;) {
    base::Lock lock(mutex_);
    wake_.wait(lock, [this] { return stopping_ || !queue_.empty(); });
    if (stopping_) return;
    Item item = std::move(queue_.front());
    queue_.pop_front();
    lock.unlock();
    auto result = perform(connection, item.call);
    executor_.post([reply = std::move(item.reply), result = std::move(result)]() mutable {
      reply(std::move(result));
    });
  }
}

// False when everything ends meanwhile.
bool KubeHttp::Core::pause(milliseconds span) {
  base::Lock lock(mutex_);
  return !ended_.wait_for(lock, span, [this] { return stopping_; });
}

ApiResult<Json> KubeHttp::Core::perform(Connection& connection, const ApiCall& call) {
  const HttpForm form = form_of(call);
  bool reread = false;
  bool repeated = false;
  for (int throttled = 0;;) {
    ++stats.calls;
    if (is_write(call.verb) && call.kind != &kLeases) ++stats.writes;
    const io::HttpResult answer = connection.send(connection.request_of(form));
    if (!answer) {
      const bool may_repeat = answer.error().on_reused_connection && !is_write(call.verb);
      if (may_repeat && !std::exchange(repeated, true)) continue;
      ++stats.failures;
      return std::unexpected(connection.api_error(answer.error()));
    }
    last_answer = std::chrono::duration_cast<std::chrono::seconds>(
                      std::chrono::steady_clock::now().time_since_epoch())
                      .count();
    if (answer->status == 401 && !std::exchange(reread, true)) {
      credentials_.reread();
      continue;
    }
    const std::string retry_after = answer->header("Retry-After");
    const bool told_to_wait =
        answer->status == 429 || (answer->status == 503 && !retry_after.empty());
    if (told_to_wait && throttled < kThrottledMax) {
      ++throttled;
      ++stats.throttled;
      if (pause(wait_of(retry_after, options_.throttle_wait_max))) continue;
    }
    if (answer->status >= 500) ++stats.failures;
    if (answer->status < 200 || answer->status >= 300) {
      return std::unexpected(error_of(answer->status, answer->body));
    }
    if (auto object = parse_object(answer->body)) return std::move(*object);
    return std::unexpected(ApiError{0, "", form.target + ": the response is not a JSON object"});
  }
}

std::unique_ptr<Watch> KubeHttp::Core::watch(const WatchRequest& request, WatchHandler handler) {
  const std::chrono::seconds timeout(
      random_.between(options_.watch_min.count(), options_.watch_max.count() + 1));
  const std::string target = watch_target(request, timeout);
  auto stream = std::make_shared<Stream>(credentials_, options_, executor_, std::move(handler));
  std::list<RunningStream> ended;  // is destroyed after the lock is released
  base::Lock lock(mutex_);
  for (auto each = streams_.begin(); each != streams_.end();) {
    const auto current = each++;
    if (current->stream->has_ended()) ended.splice(ended.end(), streams_, current);
  }
  if (!stopping_) {
    ++stats.watches_opened;
    streams_.push_back(
        {.stream = stream, .thread = std::jthread(&Stream::run, stream.get(), target)});
  }
  return std::make_unique<Held<Stream>>(std::move(stream));
}

void KubeHttp::Core::stop() {
  std::list<RunningStream> streams;
  {
    base::Lock lock(mutex_);
    if (std::exchange(stopping_, true)) return;
    streams.swap(streams_);
    wake_.notify_all();
    ended_.notify_all();
  }
  for (const RunningStream& each : streams) each.stream->stop();
  for (const auto& each : connections_) each->stop();
  for (auto& thread : threads_) thread.join();
  for (const auto& each : connections_) each->close();
  streams.clear();
  base::Lock lock(mutex_);
  queue_.clear();
}

KubeHttp::KubeHttp(Access access, KubeHttpOptions options, io::Executor& executor,
                   std::uint64_t seed)
    : core_(std::make_shared<Core>(std::move(access), std::move(options), executor, seed)) {
  core_->start();
}
KubeHttp::~KubeHttp() { core_->stop(); }
void KubeHttp::call(ApiCall call, Reply reply) { core_->add(std::move(call), std::move(reply)); }
std::unique_ptr<Watch> KubeHttp::watch(WatchRequest request, WatchHandler handler) {
  return core_->watch(request, std::move(handler));
}
void KubeHttp::stop() { core_->stop(); }
const KubeHttpStats& KubeHttp::stats() const { return core_->stats; }
std::int64_t KubeHttp::last_answer() const { return core_->last_answer; }

}  // namespace kube
