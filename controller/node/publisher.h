// Streams committed entries to the brokers, in order, each offset once: first a snapshot or the
// entries that a subscriber lacks, then every commit. A large snapshot is serialized once, away
// from the executor, and subscribers fetch it in pieces (docs/decisions/0043-metadata-limits.md).
// One executor.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/base/diag.h"
#include "common/base/timer_wheel.h"
#include "common/io/executor.h"
#include "common/io/rpc.h"
#include "common/meta/image.h"
#include "controller/raft/raft.h"
#include "proto/controller.pb.h"

namespace controller {

class Publisher {
 public:
  // `prepared` is called when prepare() is worth repeating.
  Publisher(io::Executor& executor, base::Diag& diag, std::size_t piece_bytes,
            std::function<void()> prepared);
  ~Publisher() { close(); }
  Publisher(const Publisher&) = delete;
  Publisher& operator=(const Publisher&) = delete;

  // Returns whether subscribe() can serve the request now. Otherwise its snapshot is being
  // serialized. `image` is that of the last committed entry, and `log` holds the entries up to it.
  bool prepare(const proto::MetadataRequest& request, const meta::ImagePtr& image,
               const raft::RaftLog& log);
  // `gone` is called when the subscriber goes, not when close() ends it.
  void subscribe(const proto::MetadataRequest& request, std::shared_ptr<io::RpcSink> sink,
                 const meta::Image& image, const raft::RaftLog& log, std::function<void()> gone);
  void committed(std::vector<raft::Entry> entries);
  // A snapshot took the place of entries: everybody gets the whole image.
  void jumped(const meta::Image& image);
  // Ends all subscriptions.
  void close();
  std::size_t subscribers() const { return subscribers_.size(); }

 private:
  // What a subscriber gets first.
  enum class Start : std::uint8_t { kEntries, kWholeImage, kPiece };
  struct Subscriber {
    std::shared_ptr<io::RpcSink> sink;
    bool gets_entries = true;  // It is false while pieces are missing.
  };
  struct Serialized {
    raft::Index offset;
    std::uint32_t checksum = 0;
    std::string bytes;
  };
  // The latest entries. Transfers catch up from these, because the log may be cut at any time.
  struct Tail {
    raft::Index end;  // the offset of the last entry
    std::deque<raft::Entry> entries;
    std::size_t bytes = 0;
    std::size_t bytes_max = 0;
  };
  // A message with a whole image.
  struct Whole {
    raft::Index offset;
    std::int64_t footprint = 0;
    std::string message;
  };

  Start start_of(const proto::MetadataRequest& request, const meta::Image& image,
                 const raft::RaftLog& log) const;
  bool is_recent(raft::Index offset, const meta::Image& image, const raft::RaftLog& log) const;
  bool tail_continues(raft::Index offset, const meta::Image& image) const;
  bool can_catch_up(const proto::SnapshotCursor& cursor, const meta::Image& image) const;
  void extend_tail(const raft::Entry& entry);
  proto::MetadataMessage piece_at(const proto::SnapshotCursor& cursor, const meta::Image& image);
  void add_tail(raft::Index offset, proto::MetadataMessage& message) const;
  void release();
  const std::string& whole(const meta::Image& image);
  void broadcast(const std::string& message);

  io::Executor& executor_;
  base::Diag& diag_;
  const std::size_t piece_bytes_;
  const std::function<void()> prepared_;
  // A log that is opened again repeats what everybody has.
  raft::Index published_{-1};
  std::uint64_t next_id_ = 0;
  std::map<std::uint64_t, Subscriber> subscribers_;
  std::shared_ptr<bool> is_serializing_ = std::make_shared<bool>(false);
  std::shared_ptr<const Serialized> snapshot_;
  std::optional<Tail> tail_;
  std::optional<Whole> whole_;
  base::Timer release_;  // It frees all three when nobody has asked for a while.
};

}  // namespace controller
