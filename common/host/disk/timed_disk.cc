#include "common/host/timed_disk.h"

#include <sys/stat.h>

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <map>
#include <optional>

#include "common/host/blocking_pool.h"

namespace host {
namespace {

// The timeout is counted in so many waits: a process that was stopped has missed only one.
constexpr int kWaits = 20;
// Syncing a whole file system and removing a tree may take that many timeouts.
constexpr int kLongWork = 4;

// The threads of one file system.
class Lane {
 public:
  Lane(std::string name, std::chrono::milliseconds timeout,
       std::shared_ptr<std::atomic<int>> working)
      : name_(std::move(name)), timeout_(timeout), working_(std::move(working)) {}
  ~Lane() {
    if (given_up_) std::ignore = pool_.release();  // its threads may never end
  }

  // `work` owns all that it touches.
  template <class Work, class Result = std::invoke_result_t<Work>>
  Result call(Work work, int timeouts = 1) {
    struct Call {
      base::Mutex mutex;
      base::Condition ended;
      std::optional<Result> result;
    };
    if (given_up_) return failure();
    const auto call = std::make_shared<Call>();
    pool_->run([call, work = std::optional(std::move(work))]() mutable {
      Result result = (*work)();
      work.reset();
      base::Lock lock(call->mutex);
      call->result = std::move(result);
      lock.unlock();
      call->ended.notify_one();
    });
    base::Lock lock(call->mutex);
    const auto wait = std::chrono::nanoseconds(timeout_) / kWaits;
    for (int waits = 1; !call->ended.wait_for(lock, wait, [&] { return call->result.has_value(); });
         ++waits) {
      if (waits == kWaits * timeouts) give_up();
      if (given_up_) return failure();
    }
    return std::move(*call->result);
  }

 private:
  void give_up() {
    const base::Lock lock(mutex_);
    if (!given_up_ && --*working_ > 0) given_up_ = true;
  }
  std::unexpected<io::IoError> failure() const {
    return io::io_failure(EIO, "the disk of " + name_ + " did not answer for " +
                                   std::to_string(timeout_.count()) +
                                   " ms (moldau.disk.timeout.ms)");
  }

  const std::string name_;
  const std::chrono::milliseconds timeout_;
  const std::shared_ptr<std::atomic<int>> working_;  // lanes that are not given up
  base::Mutex mutex_;
  std::atomic<bool> given_up_ = false;
  // A thread for each caller that waits.
  std::unique_ptr<BlockingPool> pool_ =
      std::make_unique<BlockingPool>(BlockingPool::Options{.threads_max = 256});
};

class TimedFile final : public io::File {
 public:
  TimedFile(std::shared_ptr<io::File> inner, std::shared_ptr<Lane> lane)
      : inner_(std::move(inner)), lane_(std::move(lane)) {}

  io::IoResult<void> write_at(std::span<const base::BytesView> parts,
                              std::uint64_t position) override {
    std::size_t size = 0;
    for (const base::BytesView part : parts) size += part.size();
    base::Bytes copy;
    copy.reserve(size);
    for (const base::BytesView part : parts) copy.insert(copy.end(), part.begin(), part.end());
    return lane_->call([file = inner_, copy = std::move(copy), position] {
      return file->write_at(base::BytesView(copy), position);
    });
  }
  io::IoResult<std::size_t> read_at(base::MutableBytes out, std::uint64_t position) const override {
    if (auto cached = inner_->read_cached_at(out, position); cached == out.size()) return cached;
    const auto copy = std::make_shared<base::Bytes>(out.size());
    auto got =
        lane_->call([file = inner_, copy, position] { return file->read_at(*copy, position); });
    if (got) std::copy_n(copy->begin(), *got, out.begin());
    return got;
  }
  io::IoResult<std::size_t> read_cached_at(base::MutableBytes out,
                                           std::uint64_t position) const override {
    return inner_->read_cached_at(out, position);
  }
  void prefetch(std::uint64_t position, std::uint64_t length) const override {
    std::ignore = lane_->call([file = inner_, position, length] {
      file->prefetch(position, length);
      return io::IoResult<void>();
    });
  }
  io::IoResult<void> sync_data() override {
    return lane_->call([file = inner_] { return file->sync_data(); });
  }
  io::IoResult<void> write_through(base::BytesView blocks, std::uint64_t position) override {
    return lane_->call([file = inner_, copy = base::Bytes(blocks.begin(), blocks.end()), position] {
      return file->write_through(copy, position);
    });
  }
  void start_write_back(std::uint64_t position, std::uint64_t length) override {
    std::ignore = lane_->call([file = inner_, position, length] {
      file->start_write_back(position, length);
      return io::IoResult<void>();
    });
  }
  io::IoResult<void> truncate(std::uint64_t size) override {
    return lane_->call([file = inner_, size] { return file->truncate(size); });
  }
  io::IoResult<void> reserve(std::uint64_t size) override {
    return lane_->call([file = inner_, size] { return file->reserve(size); });
  }
  io::IoResult<std::uint64_t> size() const override { return inner_->size(); }
  int native_handle() const override { return inner_->native_handle(); }

 private:
  const std::shared_ptr<io::File> inner_;
  const std::shared_ptr<Lane> lane_;
};

class TimedDisk final : public io::Disk {
 public:
  using Lanes =
      std::map<std::string, std::shared_ptr<Lane>>;  // by directory, with a '/' at its end
  TimedDisk(std::shared_ptr<io::Disk> inner, Lanes lanes)
      : inner_(std::move(inner)), lanes_(std::move(lanes)) {}

  io::IoResult<std::shared_ptr<io::File>> open(const std::string& path,
                                               io::OpenMode mode) override {
    auto file = on(path, [path, mode](Disk& disk) { return disk.open(path, mode); });
    auto lane = lane_of(path);
    if (!file || lane == nullptr) return file;
    return std::make_shared<TimedFile>(std::move(*file), std::move(lane));
  }
  bool exists(const std::string& path) const override {
    return on(path, [path](Disk& disk) { return io::IoResult<bool>(disk.exists(path)); })
        .value_or(false);
  }
  io::IoResult<void> rename(const std::string& from, const std::string& to) override {
    return on(from, [from, to](Disk& disk) { return disk.rename(from, to); });
  }
  io::IoResult<std::vector<io::DirectoryEntry>> list(const std::string& path) const override {
    return on(path, [path](Disk& disk) { return disk.list(path); });
  }
  io::IoResult<void> make_directory(const std::string& path) override {
    return on(path, [path](Disk& disk) { return disk.make_directory(path); });
  }
  io::IoResult<void> make_directories(const std::string& path) override {
    return on(path, [path](Disk& disk) { return disk.make_directories(path); });
  }
  io::IoResult<void> remove(const std::string& path) override {
    return on(path, [path](Disk& disk) { return disk.remove(path); });
  }
  io::IoResult<void> remove_all(const std::string& path) override {
    return on(path, [path](Disk& disk) { return disk.remove_all(path); }, kLongWork);
  }
  io::IoResult<void> sync_directory(const std::string& path) override {
    return on(path, [path](Disk& disk) { return disk.sync_directory(path); });
  }
  io::IoResult<void> sync_filesystem(const std::string& path) override {
    return on(path, [path](Disk& disk) { return disk.sync_filesystem(path); }, kLongWork);
  }
  io::IoResult<io::Space> space(const std::string& path) const override {
    return on(path, [path](Disk& disk) { return disk.space(path); });
  }
  io::IoResult<std::unique_ptr<io::DirectoryLock>> lock(const std::string& path) override {
    return on(path, [path](Disk& disk) { return disk.lock(path); });
  }

 private:
  std::shared_ptr<Lane> lane_of(const std::string& path) const {
    const std::string closed = path + "/";
    std::shared_ptr<Lane> innermost;
    for (const auto& [directory, lane] : lanes_) {
      if (closed.starts_with(directory)) innermost = lane;
    }
    return innermost;
  }
  template <class Work>
  std::invoke_result_t<Work, Disk&> on(const std::string& path, Work work, int timeouts = 1) const {
    const auto lane = lane_of(path);
    if (lane == nullptr) return work(*inner_);
    return lane->call([disk = inner_, work = std::move(work)] { return work(*disk); }, timeouts);
  }

  const std::shared_ptr<io::Disk> inner_;
  const Lanes lanes_;
};

}  // namespace

std::vector<std::vector<std::string>> by_file_system(const std::vector<std::string>& directories) {
  std::map<dev_t, std::vector<std::string>> found;
  for (const std::string& directory : directories) {
    std::error_code ignored;
    std::filesystem::path path = std::filesystem::absolute(directory, ignored);
    struct stat status{};
    while (stat(path.c_str(), &status) != 0 && path.has_relative_path()) path = path.parent_path();
    found[status.st_dev].push_back(directory);
  }
  std::vector<std::vector<std::string>> groups;
  groups.reserve(found.size());
  for (auto& [device, group] : found) groups.push_back(std::move(group));
  return groups;
}

std::shared_ptr<io::Disk> timed_disk(std::shared_ptr<io::Disk> inner,
                                     const std::vector<std::vector<std::string>>& file_systems,
                                     std::chrono::milliseconds timeout) {
  const auto working = std::make_shared<std::atomic<int>>(static_cast<int>(file_systems.size()));
  TimedDisk::Lanes lanes;
  for (const auto& directories : file_systems) {
    const auto lane = std::make_shared<Lane>(directories.front(), timeout, working);
    for (const std::string& each : directories)
      lanes[each.ends_with('/') ? each : each + "/"] = lane;
  }
  return std::make_shared<TimedDisk>(std::move(inner), std::move(lanes));
}

}  // namespace host
