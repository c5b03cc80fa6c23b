// Uploads one object, in one request or in parts. Each byte is read once for its checksum and for
// PutObject::inspect, and is then sent from the page cache. No part is held in memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "common/base/mutex.h"
#include "common/host/s3/body_checksum.h"
#include "common/host/s3/s3_transport.h"
#include "common/host/s3/upload_protocol.h"
#include "common/io/object_store.h"

namespace host {

class S3Upload : public std::enable_shared_from_this<S3Upload> {
 public:
  using Done = std::move_only_function<void(S3Result<void>)>;
  using RunElsewhere = std::function<void(io::Executor::Work work)>;

  // `done` is called once, on the thread that finishes last.
  S3Upload(S3Transport& transport, io::PutObject request, std::uint64_t part_bytes, Done done);

  // This blocks. Other threads help with the parts of a large object if `run_elsewhere` finds any
  // in time, but no thread waits for another to start.
  void run(const RunElsewhere& run_elsewhere);

 private:
  S3Result<S3Call> read_part(std::size_t index);
  S3Result<void> digest(const io::HttpBodyPiece& piece, BodyChecksum& checksum);
  void send_parts();
  S3Result<void> end_parts(const std::optional<s3::Failure>& failure);
  void finish(S3Result<void> result);

  S3Transport& transport_;
  io::PutObject request_;
  const std::uint64_t size_;
  const std::uint64_t part_bytes_;
  Done done_;
  const std::size_t part_count_;
  const std::unique_ptr<UploadProtocol> protocol_;

  base::Mutex mutex_;  // It is held while a part is read, so that parts are inspected in order.
  std::size_t next_part_ MOLDAU_GUARDED_BY(mutex_) = 0;
  std::size_t sending_count_ MOLDAU_GUARDED_BY(mutex_) = 0;
  std::optional<s3::Failure> failure_ MOLDAU_GUARDED_BY(mutex_);
  bool has_ended_ MOLDAU_GUARDED_BY(mutex_) = false;
};

}  // namespace host
