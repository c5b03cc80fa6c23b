// Hands a reactor's durable writes to the kernel with Linux's asynchronous I/O, so that no other
// thread has to wait for them. The reactor owns it, and only the reactor's thread uses it.
//
// A write that the kernel does not complete goes to a worker thread, which repeats it or finds out
// what is wrong. The exception is a failure of the device, which is reported and never retried.
#pragma once

#include <linux/aio_abi.h>

#include <cstdint>
#include <list>
#include <memory>

#include "common/base/histogram.h"
#include "common/host/disk/direct_io.h"
#include "common/io/disk.h"
#include "common/io/executor.h"

namespace host {

class AsyncWrites {
 public:
  // The kernel signals the eventfd `wake` whenever a write has ended.
  // `completed` counts the writes that it has done.
  AsyncWrites(io::Executor& executor, int wake, base::Counter& completed)
      : executor_(executor), wake_(wake), completed_(completed) {}
  // Waits for the writes that have begun, and calls none of their callbacks.
  ~AsyncWrites();
  AsyncWrites(const AsyncWrites&) = delete;
  AsyncWrites& operator=(const AsyncWrites&) = delete;

  // This implements io::Executor::write_through().
  void begin(std::shared_ptr<io::File> file, base::Bytes blocks, std::uint64_t position,
             io::Executor::Written done);
  // Calls the callbacks of the writes that have ended.
  void collect();

 private:
  struct Write {
    std::shared_ptr<io::File> file;
    base::Bytes blocks;
    std::uint64_t position;
    io::Executor::Written done;
    AlignedBytes aligned{blocks};
  };
  bool submit(const Write& write);
  void give_to_worker(Write write);

  io::Executor& executor_;
  const int wake_;
  base::Counter& completed_;
  aio_context_t context_ = 0;  // The first write creates it.
  bool is_unavailable_ = false;
  std::list<Write> writes_;  // The kernel knows each one by its address.
};

}  // namespace host
