// bench_volume serves one file through FUSE with the latency and the limits of a cloud's network
// volume. tests/bench/production/volume.py puts a loop device and ext4 on that file.
//
//   bench_volume FILE SIZE
//
// The program mounts itself over FILE, prints a line, and exits when the file is unmounted and
// closed. Each line on standard input sets the limits: IOPS, bytes per second, and the latency in
// microseconds. There are none at first. The contents are in memory, so that no real disk adds its
// own stalls. One thread carries out each request at once, and delays only the reply.
#include <fcntl.h>
#include <linux/fuse.h>
#include <poll.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstring>
#include <deque>
#include <map>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "common/base/check.h"

namespace {

using Clock = std::chrono::steady_clock;
using Bytes = std::vector<char>;

constexpr std::size_t kBlockSize = 4096;
constexpr std::size_t kOperationSizeMax = 256 << 10;
constexpr std::uint16_t kQueueDepth = 256;
// A volume that was idle may use its allowance for this much time at once.
constexpr std::chrono::milliseconds kBurst{10};

// Decides when operations complete. Reads and writes share both limits.
class Limits {
 public:
  Limits() = default;
  Limits(double iops, double bytes_per_second, double latency_us)
      : operation_s_(1 / iops), byte_s_(1 / bytes_per_second), latency_s_(latency_us / 1e6) {}

  Clock::time_point admit(Clock::time_point now, std::size_t size) {
    operations_due_ = std::max(operations_due_, now - kBurst) + duration(operation_s_);
    bytes_due_ = std::max(bytes_due_, now - kBurst) + duration(byte_s_ * static_cast<double>(size));
    return std::max({now, operations_due_, bytes_due_}) + duration(latency_s_);
  }

 private:
  static Clock::duration duration(double seconds) {
    return std::chrono::duration_cast<Clock::duration>(std::chrono::duration<double>(seconds));
  }

  double operation_s_ = 0;
  double byte_s_ = 0;
  double latency_s_ = 0;
  Clock::time_point operations_due_;
  Clock::time_point bytes_due_;
};

// Only written blocks take memory. Discarded ones are reused, because untouched pages are expensive
// in a virtual machine.
class Contents {
 public:
  explicit Contents(std::size_t size) : blocks_(size / kBlockSize) {}

  std::size_t size() const { return blocks_.size() * kBlockSize; }

  // `out` must be filled with zeros.
  void read(std::size_t offset, std::span<char> out) {
    for_each_part(offset, out.size(), [&](Block*& block, Part part) {
      if (block != nullptr) std::memcpy(&out[part.done], block->data() + part.start, part.size);
    });
  }

  void write(std::size_t offset, std::span<const char> data) {
    for_each_part(offset, data.size(), [&](Block*& block, Part part) {
      if (block == nullptr) {
        block = take_block();
        if (part.size < kBlockSize) block->fill(0);
      }
      std::memcpy(block->data() + part.start, &data[part.done], part.size);
    });
  }

  void discard(std::size_t offset, std::size_t size) {
    for_each_part(offset, size, [&](Block*& block, Part part) {
      if (block == nullptr) return;
      if (part.size < kBlockSize) {
        std::memset(block->data() + part.start, 0, part.size);
      } else {
        unused_.push_back(std::exchange(block, nullptr));
      }
    });
  }

 private:
  using Block = std::array<char, kBlockSize>;
  struct Part {
    std::size_t start;  // This counts from the start of the block.
    std::size_t size;
    std::size_t done;  // This is the size of the parts before it.
  };

  template <class Visit>
  void for_each_part(std::size_t offset, std::size_t size, Visit visit) {
    CHECK(offset + size <= this->size());
    for (std::size_t done = 0; done < size;) {
      const std::size_t start = (offset + done) % kBlockSize;
      const Part part{start, std::min(size - done, kBlockSize - start), done};
      visit(blocks_[(offset + done) / kBlockSize], part);
      done += part.size;
    }
  }

  Block* take_block() {
    if (unused_.empty()) return &memory_.emplace_back();
    Block* block = unused_.back();
    unused_.pop_back();
    return block;
  }

  std::vector<Block*> blocks_;
  std::vector<Block*> unused_;
  std::deque<Block> memory_;
};

class Server {
 public:
  Server(int device, std::size_t size) : device_(device), contents_(size) {}

  void run() {
    std::array<pollfd, 2> inputs{{{device_, POLLIN, 0}, {STDIN_FILENO, POLLIN, 0}}};
    while (true) {
      const timespec wait = send_due_replies();
      CHECK(ppoll(inputs.data(), inputs.size(), &wait, nullptr) >= 0 || errno == EINTR);
      if (inputs[1].revents != 0 && !read_limits()) inputs[1].fd = -1;
      if (inputs[0].revents == 0) continue;
      if (read(device_, request_.data(), request_.size()) > 0) {
        serve();
      } else if (errno == ENODEV || errno == ECONNABORTED) {
        return;
      }
    }
  }

 private:
  // Returns the time until the next reply is due.
  timespec send_due_replies() {
    for (; !replies_.empty(); replies_.erase(replies_.begin())) {
      const auto& [due, reply] = *replies_.begin();
      const std::int64_t left_ns = std::chrono::nanoseconds(due - Clock::now()).count();
      if (left_ns > 0) return {left_ns / 1'000'000'000, left_ns % 1'000'000'000};
      CHECK(write(device_, reply.data(), reply.size()) > 0 || errno == ENOENT);
    }
    return {.tv_sec = 60, .tv_nsec = 0};
  }

  bool read_limits() {
    double iops = 0;
    double bytes_per_second = 0;
    double latency_us = 0;
    std::array<char, 256> line{};
    if (std::fgets(line.data(), line.size(), stdin) == nullptr) return false;
    CHECK(std::sscanf(line.data(), "%lf %lf %lf", &iops, &bytes_per_second, &latency_us) == 3);
    CHECK(iops > 0 && bytes_per_second > 0);
    limits_ = Limits(iops, bytes_per_second, latency_us);
    return true;
  }

  void serve() {
    switch (at<fuse_in_header>(0).opcode) {
      case FUSE_INIT:
        return reply_with(settings());
      case FUSE_GETATTR:
        return reply_with(attributes());
      case FUSE_OPEN:
        return reply_with(fuse_open_out{.open_flags = FOPEN_DIRECT_IO});
      case FUSE_STATFS:
        return reply_with(fuse_statfs_out{.st = {.bsize = kBlockSize}});
      case FUSE_READ: {
        const auto in = argument<fuse_read_in>();
        return contents_.read(in.offset, reply(in.size, limits_.admit(Clock::now(), in.size)));
      }
      case FUSE_WRITE: {
        const auto in = argument<fuse_write_in>();
        reply_with(fuse_write_out{.size = in.size}, limits_.admit(Clock::now(), in.size));
        return contents_.write(in.offset, {&request_[sizeof(fuse_in_header) + sizeof in], in.size});
      }
      case FUSE_FALLOCATE: {  // The loop device uses it only to discard and to write zeros.
        const auto in = argument<fuse_fallocate_in>();
        reply(0, limits_.admit(Clock::now(), 0));
        return contents_.discard(in.offset, in.length);
      }
      case FUSE_FORGET:
      case FUSE_BATCH_FORGET:
      case FUSE_INTERRUPT:
        return;
      default:
        reply(0, {}, -ENOSYS);
    }
  }

  static fuse_init_out settings() {
    return {.major = FUSE_KERNEL_VERSION,
            .minor = FUSE_KERNEL_MINOR_VERSION,
            .flags = FUSE_ASYNC_DIO | FUSE_BIG_WRITES | FUSE_MAX_PAGES,
            .max_background = kQueueDepth,
            .congestion_threshold = kQueueDepth,
            .max_write = kOperationSizeMax,
            .max_pages = 256};
  }

  fuse_attr_out attributes() const {
    return {.attr_valid = 1U << 30,
            .attr = {.ino = 1, .size = contents_.size(), .mode = S_IFREG | 0600, .nlink = 1}};
  }

  template <class T>
  T at(std::size_t offset) const {
    T value;
    std::memcpy(&value, &request_[offset], sizeof value);
    return value;
  }

  template <class T>
  T argument() const {
    return at<T>(sizeof(fuse_in_header));
  }

  // Queues a reply to the current request, and returns its body, which is filled with zeros.
  std::span<char> reply(std::size_t size, Clock::time_point due, int error = 0) {
    Bytes& bytes = replies_.emplace(due, Bytes(sizeof(fuse_out_header) + size))->second;
    const fuse_out_header header{.len = static_cast<std::uint32_t>(bytes.size()),
                                 .error = error,
                                 .unique = at<fuse_in_header>(0).unique};
    std::memcpy(bytes.data(), &header, sizeof header);
    return std::span(bytes).subspan(sizeof header);
  }

  template <class T>
  void reply_with(const T& body, Clock::time_point due = {}) {
    std::memcpy(reply(sizeof body, due).data(), &body, sizeof body);
  }

  const int device_;
  Contents contents_;
  Limits limits_;
  Bytes request_ = Bytes(kOperationSizeMax + kBlockSize);
  std::multimap<Clock::time_point, Bytes> replies_;  // The kernel keeps it within kQueueDepth.
};

}  // namespace

int main(int argc, char** argv) {
  CHECK(argc == 3);
  const int device = open("/dev/fuse", O_RDWR | O_NONBLOCK | O_CLOEXEC);
  const std::string options =
      "fd=" + std::to_string(device) +
      ",rootmode=100000,user_id=0,group_id=0,max_read=" + std::to_string(kOperationSizeMax);
  if (device < 0 || mount("bench_volume", argv[1], "fuse", 0, options.c_str()) != 0) {
    std::perror("bench_volume: mounting with FUSE failed");
    return 1;
  }
  // A real volume does not wait for the broker's processors. Where the priority is refused, the
  // benchmark's check of the volume shows the effect.
  const sched_param priority{.sched_priority = 1};
  sched_setscheduler(0, SCHED_FIFO, &priority);
  prctl(PR_SET_TIMERSLACK, 1UL);
  // Otherwise an allocation could wait for dirty pages that only this program can write.
  prctl(PR_SET_IO_FLUSHER, 1UL, 0UL, 0UL, 0UL);
  std::setvbuf(stdin, nullptr, _IONBF, 0);  // ppoll would not see buffered lines.
  std::puts("mounted");
  std::fflush(stdout);
  Server(device, std::stoull(argv[2])).run();
}
