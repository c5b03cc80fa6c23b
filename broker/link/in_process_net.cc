#include "broker/link/in_process_net.h"

#include <cerrno>
#include <deque>
#include <optional>
#include <utility>
#include <variant>

namespace broker {

// The handler and its end own each other until the end is closed.
class InProcessNet::End final : public io::Connection, public std::enable_shared_from_this<End> {
 public:
  explicit End(io::Executor& executor) : executor_(executor) {}

  void send(base::Bytes bytes) override { enqueue(std::move(bytes)); }
  void send(io::FileSlice slice) override { enqueue(std::move(slice)); }
  void flush() override {}
  std::uint64_t queued_bytes() const override { return 0; }
  void pause_reading() override { is_paused_ = true; }
  void resume_reading() override {
    is_paused_ = false;
    schedule();
  }
  void close(bool after_flush) override {
    if (std::exchange(is_closed_, true)) return;
    if (!after_flush) outgoing_.clear();
    pass_on();
    schedule();
  }
  const io::Address& peer() const override { return address_; }
  const io::Address& local() const override { return address_; }

  void join(const std::shared_ptr<End>& other) { other_ = other; }
  void start(std::shared_ptr<io::ConnectionHandler> handler) {
    handler_ = std::move(handler);
    if (handler_ == nullptr) close(false);
    schedule();
  }
  void drop() {
    is_closed_ = true;
    outgoing_.clear();
    handler_ = nullptr;
  }

 private:
  using Piece = std::variant<base::Bytes, io::FileSlice>;

  void enqueue(Piece piece) {
    if (is_closed_) return;
    outgoing_.push_back(std::move(piece));
    pass_on();
  }

  void pass_on() {
    const auto other = other_.lock();
    if (other == nullptr || is_reading_file_) return;
    while (!outgoing_.empty()) {
      Piece piece = std::move(outgoing_.front());
      outgoing_.pop_front();
      if (auto* slice = std::get_if<io::FileSlice>(&piece)) return read_file(std::move(*slice));
      const base::Bytes& bytes = std::get<base::Bytes>(piece);
      other->incoming_.insert(other->incoming_.end(), bytes.begin(), bytes.end());
    }
    other->has_peer_ended_ = is_closed_;
    other->schedule();
  }

  void read_file(io::FileSlice slice) {
    is_reading_file_ = true;
    const auto bytes = std::make_shared<std::optional<base::Bytes>>(slice.length);
    executor_.blocking(
        [bytes, slice = std::move(slice)] {
          const auto size = slice.file->read_at(**bytes, slice.position);
          if (!size || *size != slice.length) bytes->reset();
        },
        [bytes, self = shared_from_this()] {
          self->is_reading_file_ = false;
          if (*bytes) {
            self->outgoing_.emplace_front(std::move(**bytes));
          } else {
            self->outgoing_.clear();
            self->close(false);
          }
          self->pass_on();
        });
  }

  void schedule() {
    if (handler_ == nullptr || std::exchange(is_scheduled_, true)) return;
    executor_.post([self = shared_from_this()] { self->deliver(); });
  }

  void deliver() {
    is_scheduled_ = false;
    const std::shared_ptr<io::ConnectionHandler> handler = handler_;
    if (handler == nullptr) return;
    if (!is_closed_ && !is_paused_ && !incoming_.empty()) {
      // The handler may make the other end send more while it looks at these bytes.
      base::Bytes bytes = std::exchange(incoming_, {});
      const auto used = static_cast<std::ptrdiff_t>(handler->on_data(bytes));
      incoming_.insert(incoming_.begin(), bytes.begin() + used, bytes.end());
    }
    if (handler_ == nullptr || (!is_closed_ && !has_peer_ended_)) return;
    is_closed_ = true;
    handler_ = nullptr;
    handler->on_closed("");
  }

  io::Executor& executor_;
  const io::Address address_{"127.0.0.1", 0};
  std::weak_ptr<End> other_;
  std::shared_ptr<io::ConnectionHandler> handler_;
  std::deque<Piece> outgoing_;
  base::Bytes incoming_;
  bool is_reading_file_ = false;
  bool is_scheduled_ = false;
  bool is_paused_ = false;
  bool is_closed_ = false;
  bool has_peer_ended_ = false;
};

InProcessNet::InProcessNet(io::Executor& executor, base::NodeIdentity self, Accept accept)
    : executor_(executor), self_(std::move(self)), accept_(std::move(accept)) {}

io::IoResult<io::Address> InProcessNet::listen(const io::Address& address, Accept /*accept*/) {
  return io::io_failure(EOPNOTSUPP, "listen on " + address.to_string());
}

void InProcessNet::stop_listening() {
  accept_ = nullptr;
  for (const std::weak_ptr<End>& each : std::exchange(ends_, {})) {
    if (const auto end = each.lock()) end->drop();
  }
}

void InProcessNet::connect(const io::Address& /*address*/, Connected done) {
  const auto ours = std::make_shared<End>(executor_);
  const auto theirs = std::make_shared<End>(executor_);
  auto session = accept_ ? accept_(theirs) : nullptr;
  if (session == nullptr) {
    done(io::io_failure(ECONNREFUSED, "connect to this broker"));
    return;
  }
  std::erase_if(ends_, [](const std::weak_ptr<End>& each) { return each.expired(); });
  ends_.insert(ends_.end(), {ours, theirs});
  ours->join(theirs);
  theirs->join(ours);
  session->on_secured({.node = self_});
  theirs->start(std::move(session));
  ours->start(done(ours));
}

}  // namespace broker
