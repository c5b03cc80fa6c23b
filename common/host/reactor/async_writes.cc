#include "common/host/reactor/async_writes.h"

#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <system_error>
#include <utility>

#include "common/base/check.h"

namespace host {
namespace {

// Each log directory has one write in flight. Further writes go to worker threads.
constexpr std::size_t kWritesMax = 16;

// The write would have had to wait, or the file system cannot do it in this way.
bool was_declined(std::int64_t code) {
  return code == EAGAIN || code == EINVAL || code == EOPNOTSUPP || code == EINTR;
}

}  // namespace

AsyncWrites::~AsyncWrites() {
  if (context_ != 0) syscall(SYS_io_destroy, context_);
}

void AsyncWrites::begin(std::shared_ptr<io::File> file, base::Bytes blocks, std::uint64_t position,
                        io::Executor::Written done) {
  Write& write =
      writes_.emplace_back(std::move(file), std::move(blocks), position, std::move(done));
  if (writes_.size() <= kWritesMax && submit(write)) return;
  give_to_worker(std::move(write));
  writes_.pop_back();
}

bool AsyncWrites::submit(const Write& write) {
  const int descriptor = write.file->direct_handle();
  if (descriptor < 0 || is_unavailable_) return false;
  // A sandbox may forbid the call, and all processes of a machine share fs.aio-max-nr.
  is_unavailable_ = context_ == 0 && syscall(SYS_io_setup, kWritesMax, &context_) != 0;
  if (is_unavailable_) return false;
  iocb request{};
  request.aio_data = reinterpret_cast<std::uintptr_t>(&write);
  request.aio_rw_flags = RWF_DSYNC | RWF_NOWAIT;
  request.aio_lio_opcode = IOCB_CMD_PWRITE;
  request.aio_fildes = static_cast<std::uint32_t>(descriptor);
  request.aio_buf = reinterpret_cast<std::uintptr_t>(write.aligned.data());
  request.aio_nbytes = write.blocks.size();
  request.aio_offset = static_cast<std::int64_t>(write.position);
  request.aio_flags = IOCB_FLAG_RESFD;
  request.aio_resfd = static_cast<std::uint32_t>(wake_);
  iocb* requests = &request;
  return syscall(SYS_io_submit, context_, 1, &requests) == 1;
}

void AsyncWrites::give_to_worker(Write write) {
  executor_.io::Executor::write_through(std::move(write.file), std::move(write.blocks),
                                        write.position, std::move(write.done));
}

void AsyncWrites::collect() {
  if (writes_.empty()) return;
  std::array<io_event, kWritesMax> events;
  timespec no_wait{};
  const long count = syscall(SYS_io_getevents, context_, 0, events.size(), events.data(), &no_wait);
  CHECK(count >= 0);
  for (const io_event& event : std::span(events).first(static_cast<std::size_t>(count))) {
    const auto at = std::ranges::find(writes_, event.data, [](const Write& write) {
      return reinterpret_cast<std::uintptr_t>(&write);
    });
    Write write = std::move(*at);
    writes_.erase(at);
    if (std::cmp_equal(event.res, write.blocks.size())) {
      completed_.add();
      write.done({});
    } else if (event.res >= 0 || was_declined(-event.res)) {
      give_to_worker(std::move(write));
    } else {
      const int code = static_cast<int>(-event.res);
      write.done(io::io_failure(code, "write: " + std::generic_category().message(code)));
    }
  }
}

}  // namespace host
