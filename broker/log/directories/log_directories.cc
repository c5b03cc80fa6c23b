#include "broker/log/directories/log_directories.h"

#include <algorithm>
#include <cerrno>
#include <span>
#include <utility>

#include "broker/log/durability/failed_sync.h"
#include "common/base/check.h"
#include "common/base/mutant.h"

namespace broker {
namespace {

// Of whoever configured it, rather than of the medium.
bool is_mistake(const io::IoError& error) {
  return error.code == EBADMSG || error.code == EINVAL || error.code == EWOULDBLOCK;
}

io::IoResult<std::int64_t> count_partitions(io::Disk& disk, const std::string& path) {
  auto entries = disk.list(path);
  if (!entries) return std::unexpected(entries.error());
  return std::ranges::count_if(*entries, [](const io::DirectoryEntry& entry) {
    return entry.is_directory && PartitionName::parse(entry.name).has_value();
  });
}

// Directories may share a file system, and then one's failed sync may have cost the others pages.
// One that ended cleanly has heard of that by its own syncs.
void share_failed_sync_mark(io::Disk& disk, const LogDirectories::Left& left, std::size_t opened) {
  const auto is_marked = [&](const auto& each) { return has_failed_sync_mark(disk, each.path); };
  if (std::ranges::none_of(left.candidates, is_marked)) return;
  for (const auto& each : std::span(left.candidates).subspan(opened)) {
    const auto found = LogDirectory::look_at(disk, each.path);
    if (found && found->clean_epoch.value() < 0) mark_failed_sync(disk, each.path);
  }
}

// The candidates other than `one`. New ones are created, so that their file system is known.
std::vector<std::string> others_than(const LogDirectories::Candidate& one, io::Disk& disk,
                                     const LogDirectories::Left& left) {
  std::vector<std::string> paths;
  for (const auto& each : left.candidates) {
    if (&each != &one && !each.failure &&
        (disk.exists(each.path) || disk.make_directories(each.path))) {
      paths.push_back(each.path);
    }
  }
  return paths;
}

void check_file_system(LogDirectory& directory, base::Diag& diag) {
  const io::FileSystem& file_system = directory.sync_scope().file_system();
  if (!directory.sync_scope().trusts_syncfs()) {
    diag.info("log",
              "syncfs is not trusted on this file system, so files are synced one by one and the "
              "journal is not used",
              {{"directory", directory.path()}, {"file_system", file_system.type}});
  }
  // A directory that was full before the restart is reported before the first write fails.
  if (file_system.headroom_bytes > 0) (void)directory.try_space();
}

}  // namespace

// ---- what is there

std::vector<base::Uuid> LogDirectories::Left::ids() const {
  std::vector<base::Uuid> out;
  for (const Candidate& each : candidates) {
    if (!each.failure) out.push_back(each.id);
  }
  return out;
}

bool LogDirectories::Left::some_failed() const {
  return std::ranges::any_of(candidates,
                             [](const Candidate& each) { return each.failure.has_value(); });
}

io::IoResult<LogDirectories::Left> LogDirectories::look_at(io::Disk& disk,
                                                           const std::vector<std::string>& paths,
                                                           base::Random& random) {
  Left out;
  std::optional<base::BrokerEpoch> clean;
  std::optional<io::IoError> failure;
  bool some_read = false;
  for (const std::string& path : paths) {
    auto left = LogDirectory::look_at(disk, path);
    if (!left && is_mistake(left.error())) return std::unexpected(left.error());
    if (!left) {
      failure = left.error();
      out.candidates.push_back({path, {}, left.error()});
      clean = base::BrokerEpoch(-1);
      continue;
    }
    some_read = true;
    if (out.cluster_id.empty()) out.cluster_id = left->cluster_id;
    // A new one has nothing to have lost.
    const bool is_new = left->directory_id.is_zero();
    if (!is_new) {
      clean = !clean || *clean == left->clean_epoch ? left->clean_epoch : base::BrokerEpoch(-1);
    }
    out.candidates.push_back(
        {path, is_new ? base::Uuid::random(random) : left->directory_id, std::nullopt});
  }
  if (!some_read) return std::unexpected(*failure);
  out.clean_epoch = clean.value_or(base::BrokerEpoch(-1));
  return out;
}

// ---- opening

io::IoResult<std::unique_ptr<LogDirectories>> LogDirectories::open(const Services& services,
                                                                   const Left& left,
                                                                   const std::string& cluster_id,
                                                                   base::BrokerId node_id,
                                                                   base::Random& random) {
  std::unique_ptr<LogDirectories> out(new LogDirectories());
  for (std::size_t i = 0; i < left.candidates.size(); ++i) {
    const Candidate& each = left.candidates[i];
    share_failed_sync_mark(services.disk, left, i);  // each time: opening may fail a sync too
    if (each.failure) {
      out->unreadable_.push_back({each.path, std::nullopt, *each.failure});
      continue;
    }
    auto opened =
        LogDirectory::open(services.disk, each.path, cluster_id, node_id, random, services.diag,
                           {.open_files_max = services.open_files_max / left.candidates.size(),
                            .new_id = each.id,
                            .home = &services.home,
                            .flushing = {.clock = &services.clock},
                            .others = others_than(each, services.disk, left)});
    auto count = opened ? count_partitions(services.disk, each.path)
                        : io::IoResult<std::int64_t>(std::unexpected(opened.error()));
    if (!count) {
      if (is_mistake(count.error())) return std::unexpected(count.error());
      out->unreadable_.push_back({each.path, each.id, count.error()});
      continue;
    }
    (*opened)->partition_count() = *count;
    check_file_system(**opened, services.diag);
    out->directories_.push_back(std::move(*opened));
  }
  for (const auto& directory : out->directories_) {
    // What cannot be finished stays marked; holding() knows what counts.
    if (auto done = out->finish_moves(*directory, random); !done) {
      services.diag.warn("log", "a move between log directories could not be finished",
                         {{"directory", directory->path()}, {"error", done.error().what}});
    }
  }
  for (const Unreadable& each : out->unreadable_) {
    services.disk.note_offline(each.path);
    services.diag.error("log",
                        "a log directory cannot be opened, so it and its partitions are offline",
                        {{"directory", each.path}, {"error", each.error.what}});
  }
  if (out->directories_.empty()) return std::unexpected(out->unreadable_.front().error);
  return out;
}

// What has moved here is taken away where it came from, if that can be reached.
io::IoResult<void> LogDirectories::finish_moves(LogDirectory& directory, base::Random& random) {
  auto names = directory.moved_here();
  if (!names) return std::unexpected(names.error());
  for (const auto& [name, origin] : *names) {
    const auto from = std::ranges::find_if(directories_, [&](const auto& each) {
      return each->id() == origin && each.get() != &directory;
    });
    if (from == directories_.end() && !unreadable_.empty()) continue;
    if (from != directories_.end() && (*from)->holds(name)) {
      auto trash = (*from)->delete_partition(name, random);
      if (!trash) return std::unexpected(trash.error());
      --(*from)->partition_count();
      // If it stays, the next start removes it.
      (void)(*from)->remove_trash(*trash);
    }
    if (auto done = directory.forget_origin(name); !done) return done;
  }
  return {};
}

// ---- which one

LogDirectory* LogDirectories::at(std::string_view path) const {
  const auto found = std::ranges::find_if(
      directories_, [&](const auto& directory) { return directory->path() == path; });
  return found == directories_.end() ? nullptr : found->get();
}

bool LogDirectories::is_configured(std::string_view path) const {
  return at(path) != nullptr ||
         std::ranges::find(unreadable_, path, &Unreadable::path) != unreadable_.end();
}

LogDirectory& LogDirectories::of(const LogDirectory& directory) const {
  const auto found =
      std::ranges::find(directories_, &directory, [](const auto& each) { return each.get(); });
  CHECK(found != directories_.end());
  return **found;
}

const LogDirectory* LogDirectories::find(const base::Uuid& id) const {
  const auto found = std::ranges::find_if(
      directories_, [&](const auto& directory) { return directory->id() == id; });
  return found == directories_.end() ? nullptr : found->get();
}

io::IoResult<LogDirectory*> LogDirectories::holding(const PartitionName& name,
                                                    const std::optional<base::Uuid>& told) const {
  std::vector<LogDirectory*> found;
  std::optional<io::IoError> unknown;
  for (const auto& directory : directories_) {
    const auto there = directory->left().look_for(name);
    if (!there) {
      directory->health().fail(there.error());
      unknown = there.error();
    } else if (*there) {
      found.push_back(directory.get());
    }
  }
  if (found.empty() && unknown) return std::unexpected(*unknown);
  if (found.empty()) return nullptr;
  if (found.size() == 1 && (!told || told == found.front()->id())) return found.front();
  for (LogDirectory* directory : found) {
    const auto mark = directory->move_mark(name);
    if (mark && *mark && (*mark)->counts) return directory;
  }
  for (LogDirectory* directory : found) {
    if (told == directory->id()) return directory;
  }
  if (told && is_out_of_reach(*told) && !MUTANT("takes-what-was-left-elsewhere")) {
    return io::io_failure(
        EIO, "its log directory is offline, and the copy in " + found[0]->path() + " is outdated");
  }
  if (found.size() == 1) return found.front();
  return io::io_failure(EEXIST, name.to_string() + " is in " + found[0]->path() + " and in " +
                                    found[1]->path() +
                                    ". Stop the broker and move the outdated folder away");
}

std::vector<LogDirectory*> LogDirectories::leftovers(const PartitionName& name,
                                                     const LogDirectory& held_by) const {
  std::vector<LogDirectory*> out;
  if (MUTANT("takes-what-was-left-elsewhere")) return out;
  for (const auto& directory : directories_) {
    if (directory.get() == &held_by || directory->failed() || !directory->left().contains(name)) {
      continue;
    }
    const auto mark = directory->move_mark(name);
    if (mark && !*mark) out.push_back(directory.get());
  }
  return out;
}

LogDirectory* LogDirectories::take_place(LogDirectory* wanted) {
  const base::Lock lock(placement_mutex_);
  if (wanted != nullptr && !wanted->failed()) {
    ++wanted->partition_count();
    return wanted;
  }
  LogDirectory* best = nullptr;
  const auto is_better = [](LogDirectory& one, LogDirectory& other) {
    const bool full = one.health().full();
    if (full != other.health().full()) return !full;
    return one.partition_count() < other.partition_count();
  };
  for (const auto& directory : directories_) {
    if (directory->failed()) continue;
    if (best == nullptr || is_better(*directory, *best)) best = directory.get();
  }
  if (best != nullptr) ++best->partition_count();
  return best;
}

// ---- failures

const LogDirectory* LogDirectories::lost_with(const PartitionName& name) const {
  const auto found = std::ranges::find_if(directories_, [&](const auto& directory) {
    return directory->failed() && directory->left().contains(name);
  });
  return found == directories_.end() ? nullptr : found->get();
}

bool LogDirectories::is_out_of_reach(const base::Uuid& id) const {
  const LogDirectory* directory = find(id);
  return directory != nullptr ? directory->failed() : !unreadable_.empty();
}

std::vector<base::Uuid> LogDirectories::failed_ids() const {
  std::vector<base::Uuid> out;
  for (const auto& directory : directories_) {
    if (directory->failed()) out.push_back(directory->id());
  }
  for (const Unreadable& each : unreadable_) {
    if (each.id) out.push_back(*each.id);
  }
  return out;
}

std::vector<base::Uuid> LogDirectories::full_ids() const {
  std::vector<base::Uuid> out;
  for (const auto& directory : directories_) {
    if (directory->health().full() && !directory->failed()) out.push_back(directory->id());
  }
  return out;
}

std::optional<io::IoError> LogDirectories::failure() const {
  for (const auto& directory : directories_) {
    if (!directory->failed()) return std::nullopt;
  }
  return directories_.front()->failure();
}

std::size_t LogDirectories::failed_count() const {
  return unreadable_.size() +
         static_cast<std::size_t>(std::ranges::count_if(
             directories_, [](const auto& directory) { return directory->failed(); }));
}

// ---- the end

void LogDirectories::stop_flushing(std::move_only_function<void()> done) {
  auto left = std::make_shared<std::size_t>(directories_.size());
  auto shared = std::make_shared<std::move_only_function<void()>>(std::move(done));
  for (const auto& directory : directories_) {
    directory->flusher().stop([left, shared] {
      if (--*left == 0) (*shared)();
    });
  }
}

void LogDirectories::abandon() {
  for (const auto& directory : directories_) directory->flusher().abandon();
}

}  // namespace broker
