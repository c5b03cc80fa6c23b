#include "common/host/disk/timed_disk.h"

#include <sys/stat.h>

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <map>
#include <optional>
#include <set>

#include "common/host/reactor/blocking_pool.h"

namespace host {
namespace {

// The timeout is divided into this many waits, so that a suspended process loses only one of them.
constexpr int kWaits = 20;
// Syncing a whole file system and removing a tree may take that many timeouts.
constexpr int kSlowCallTimeouts = 4;

std::string with_slash(const std::string& directory) {
  return directory.ends_with('/') ? directory : directory + "/";
}

// Tracks the log directories that are neither offline nor on a file system that has timed out.
class WorkingDirectories {
 public:
  explicit WorkingDirectories(std::set<std::string> all) : directories_(std::move(all)) {}

  void remove(const std::string& directory) {
    const base::Lock lock(mutex_);
    directories_.erase(with_slash(directory));
  }
  // Removes these directories unless they are the last ones that work.
  bool give_up(const std::vector<std::string>& directories) {
    const base::Lock lock(mutex_);
    std::set<std::string> others = directories_;
    for (const std::string& each : directories) others.erase(with_slash(each));
    if (others.empty() && !directories_.empty()) return false;
    directories_ = std::move(others);
    return true;
  }

 private:
  base::Mutex mutex_;
  std::set<std::string> directories_ MOLDAU_GUARDED_BY(mutex_);
};

// Runs the calls of one file system on threads of its own.
class FileSystemThreads {
 public:
  FileSystemThreads(std::vector<std::string> directories, std::chrono::milliseconds timeout,
                    std::shared_ptr<WorkingDirectories> working)
      : directories_(std::move(directories)), timeout_(timeout), working_(std::move(working)) {}
  ~FileSystemThreads() {
    if (given_up_) std::ignore = pool_.release();  // Its threads may never return.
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
      if (waits == kWaits * timeouts && working_->give_up(directories_)) given_up_ = true;
      if (given_up_) return failure();
    }
    return std::move(*call->result);
  }

 private:
  std::unexpected<io::IoError> failure() const {
    return io::io_failure(EIO, "the disk of " + directories_.front() + " did not answer for " +
                                   std::to_string(timeout_.count()) +
                                   " ms (moldau.disk.timeout.ms)");
  }

  const std::vector<std::string> directories_;
  const std::chrono::milliseconds timeout_;
  const std::shared_ptr<WorkingDirectories> working_;
  std::atomic<bool> given_up_ = false;
  // The pool has a thread for each caller that waits.
  std::unique_ptr<BlockingPool> pool_ =
      std::make_unique<BlockingPool>(BlockingPool::Options{.threads_max = 256});
};

class TimedFile final : public io::File {
 public:
  TimedFile(std::shared_ptr<io::File> inner, std::shared_ptr<FileSystemThreads> threads)
      : inner_(std::move(inner)), threads_(std::move(threads)) {}

  io::IoResult<void> write_at(std::span<const base::BytesView> parts,
                              std::uint64_t position) override {
    std::size_t size = 0;
    for (const base::BytesView part : parts) size += part.size();
    base::Bytes copy;
    copy.reserve(size);
    for (const base::BytesView part : parts) copy.insert(copy.end(), part.begin(), part.end());
    return threads_->call([file = inner_, copy = std::move(copy), position] {
      return file->write_at(base::BytesView(copy), position);
    });
  }
  io::IoResult<std::size_t> read_at(base::MutableBytes out, std::uint64_t position) const override {
    if (auto cached = inner_->read_cached_at(out, position); cached == out.size()) return cached;
    const auto copy = std::make_shared<base::Bytes>(out.size());
    auto got =
        threads_->call([file = inner_, copy, position] { return file->read_at(*copy, position); });
    if (got) std::copy_n(copy->begin(), *got, out.begin());
    return got;
  }
  io::IoResult<std::size_t> read_cached_at(base::MutableBytes out,
                                           std::uint64_t position) const override {
    return inner_->read_cached_at(out, position);
  }
  void prefetch(std::uint64_t position, std::uint64_t length) const override {
    std::ignore = threads_->call([file = inner_, position, length] {
      file->prefetch(position, length);
      return io::IoResult<void>();
    });
  }
  io::IoResult<void> sync_data() override {
    return threads_->call([file = inner_] { return file->sync_data(); });
  }
  std::size_t sector_size() const override { return inner_->sector_size(); }
  io::IoResult<void> write_through(base::BytesView blocks, std::uint64_t position) override {
    return threads_->call([file = inner_, copy = base::Bytes(blocks.begin(), blocks.end()),
                           position] { return file->write_through(copy, position); });
  }
  void start_write_back(std::uint64_t position, std::uint64_t length) override {
    std::ignore = threads_->call([file = inner_, position, length] {
      file->start_write_back(position, length);
      return io::IoResult<void>();
    });
  }
  io::IoResult<void> truncate(std::uint64_t size) override {
    return threads_->call([file = inner_, size] { return file->truncate(size); });
  }
  io::IoResult<void> reserve(std::uint64_t position, std::uint64_t length) override {
    return threads_->call(
        [file = inner_, position, length] { return file->reserve(position, length); });
  }
  io::IoResult<std::uint64_t> size() const override { return inner_->size(); }
  int native_handle() const override { return inner_->native_handle(); }

 private:
  const std::shared_ptr<io::File> inner_;
  const std::shared_ptr<FileSystemThreads> threads_;
};

class TimedDisk final : public io::Disk {
 public:
  using ThreadsByDirectory = std::map<std::string,
                                      // Each key is a directory that ends with a slash.
                                      std::shared_ptr<FileSystemThreads>>;
  TimedDisk(std::shared_ptr<io::Disk> inner, ThreadsByDirectory by_directory,
            std::shared_ptr<WorkingDirectories> working)
      : inner_(std::move(inner)),
        by_directory_(std::move(by_directory)),
        working_(std::move(working)) {}

  io::IoResult<std::shared_ptr<io::File>> open(const std::string& path,
                                               io::OpenMode mode) override {
    auto file = on(path, [path, mode](Disk& disk) { return disk.open(path, mode); });
    auto threads = threads_for(path);
    if (!file || threads == nullptr) return file;
    return std::make_shared<TimedFile>(std::move(*file), std::move(threads));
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
    return on(path, [path](Disk& disk) { return disk.remove_all(path); }, kSlowCallTimeouts);
  }
  io::IoResult<void> sync_directory(const std::string& path) override {
    return on(path, [path](Disk& disk) { return disk.sync_directory(path); });
  }
  io::IoResult<void> sync_filesystem(const std::string& path) override {
    return on(path, [path](Disk& disk) { return disk.sync_filesystem(path); }, kSlowCallTimeouts);
  }
  io::IoResult<io::Space> space(const std::string& path) const override {
    return on(path, [path](Disk& disk) { return disk.space(path); });
  }
  io::IoResult<io::FileSystem> file_system(const std::string& path) const override {
    return on(path, [path](Disk& disk) { return disk.file_system(path); });
  }
  void note_offline(const std::string& directory) override { working_->remove(directory); }
  io::IoResult<std::unique_ptr<io::DirectoryLock>> lock(const std::string& path) override {
    return on(path, [path](Disk& disk) { return disk.lock(path); });
  }

 private:
  std::shared_ptr<FileSystemThreads> threads_for(const std::string& path) const {
    const std::string closed = path + "/";
    std::shared_ptr<FileSystemThreads> innermost;
    for (const auto& [directory, threads] : by_directory_) {
      if (closed.starts_with(directory)) innermost = threads;
    }
    return innermost;
  }
  template <class Work>
  std::invoke_result_t<Work, Disk&> on(const std::string& path, Work work, int timeouts = 1) const {
    const auto threads = threads_for(path);
    if (threads == nullptr) return work(*inner_);
    return threads->call([disk = inner_, work = std::move(work)] { return work(*disk); }, timeouts);
  }

  const std::shared_ptr<io::Disk> inner_;
  const ThreadsByDirectory by_directory_;
  const std::shared_ptr<WorkingDirectories> working_;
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
  std::set<std::string> all;
  for (const auto& directories : file_systems) {
    for (const std::string& each : directories) all.insert(with_slash(each));
  }
  const auto working = std::make_shared<WorkingDirectories>(std::move(all));
  TimedDisk::ThreadsByDirectory by_directory;
  for (const auto& directories : file_systems) {
    const auto threads = std::make_shared<FileSystemThreads>(directories, timeout, working);
    for (const std::string& each : directories) by_directory[with_slash(each)] = threads;
  }
  return std::make_shared<TimedDisk>(std::move(inner), std::move(by_directory), working);
}

}  // namespace host
