// The file .moldau-local-start of a partition says that the records below an offset are missing
// here on purpose, because a copy is elsewhere. It is durable before their segments are removed, so
// recovery can tell them from lost ones. Only a full disk without a reserve writes it afterwards.
#pragma once

#include <atomic>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "common/base/ids.h"
#include "common/base/mutex.h"
#include "common/io/disk.h"

namespace broker {

inline constexpr std::string_view kLocalStartFile = ".moldau-local-start";

struct LocalStart {
  // The log starts here or later. With it, one write can give an empty log both of its starts.
  base::Offset start{0};
  base::Offset local_start{0};
  friend bool operator==(const LocalStart&, const LocalStart&) = default;
};

// Both functions block. A missing file stands for zeros, and a malformed one gives EBADMSG.
io::IoResult<LocalStart> read_local_start(io::Disk& disk, const std::string& directory);
io::IoResult<void> write_local_start(io::Disk& disk, const std::string& directory,
                                     const LocalStart& content);

// A write of that file, which runs without the partition's lock. Any thread may use it.
class LocalStartWrite {
 public:
  LocalStartWrite(std::string directory, LocalStart content)
      : directory_(std::move(directory)), content_(content) {}

  // This blocks. It does nothing after cancel().
  io::IoResult<void> run(io::Disk& disk);
  // Lets the log give up the segments although the file is not written. The caller writes it later.
  void skip() { is_written_ = true; }
  // Waits for a run that is under way.
  void cancel();
  // Returns the local start offset once it is durable. This does not wait.
  std::optional<base::Offset> written() const;

 private:
  const std::string directory_;
  const LocalStart content_;
  base::Mutex mutex_;
  bool is_cancelled_ MOLDAU_GUARDED_BY(mutex_) = false;
  std::atomic<bool> is_written_{false};
};

}  // namespace broker
