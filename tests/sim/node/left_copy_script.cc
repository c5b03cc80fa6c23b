// One node has two log directories. An old copy of a partition is in the one that does not serve
// it, as after a restore or a move whose cleanup failed. Then the other directory is unreadable for
// one start.
#include <memory>
#include <string>

#include "tests/sim/node/scripted_life.h"
#include "tests/sim/node/workloads.h"

namespace sim {
namespace {

constexpr const char* kFolder = "/kept-0";
// With this fault, which is never reached, a node with a failed directory is repaired and
// restarted.
constexpr OneFault kFailingDisk{.kind = Fault::kFailedOperation, .index = UINT64_MAX};

class LeftCopyRun : public ScriptedLife {
 public:
  explicit LeftCopyRun(World& world)
      : ScriptedLife(world, kFailingDisk, {{.name = kKept, .partitions = 1, .configs = {}}}),
        random_(world.random("left copy")) {
    node_.log_dirs = {"/data/one", "/data/two"};
  }

  void run() {
    if (!begin() || !produce(1 + random_.below(4)) || !restart_cleanly()) return;
    const bool is_in_first = node_.disk.exists(node_.log_dirs[0] + kFolder);
    const std::string home = node_.log_dirs[is_in_first ? 0 : 1];
    copy_ = node_.log_dirs[is_in_first ? 1 : 0] + kFolder;
    copy_folder(home + kFolder, copy_);
    was_seen_ = random_.chance(1, 2);
    if (was_seen_ && !restart_cleanly()) return;
    if (!produce(1 + random_.below(4))) return;
    node_.crash(random_.chance(1, 2));
    node_.disk.faults.dead = {home};
    const int life = node_.lives();
    if (!until("the node is not repaired", [&] { return node_.lives() > life + 1; })) return;
    if (produce(1)) read_everything(true);
  }

 private:
  // A start that sees both sets the old copy aside. One that finds it only after the failure cannot
  // tell which is the old one, and asks the operator to remove it.
  void ends_broken() override {
    if (was_seen_) return;
    (void)node_.disk.remove_all(copy_);
    (void)node_.disk.sync_filesystem("/");
  }

  bool restart_cleanly() {
    world_.run_for(std::chrono::seconds(1));  // The controller learns where the partition is.
    const int life = node_.lives();
    node_.stop([] {});
    return until("the node does not restart",
                 [&] { return node_.lives() > life && node_.serving(); });
  }

  void copy_folder(const std::string& from, const std::string& to) {
    SimDisk& disk = node_.disk;
    (void)disk.make_directory(to);
    const auto files = disk.list(from);
    for (const io::DirectoryEntry& file : files.value()) {
      (void)disk.replace_file(to + "/" + file.name, disk.read_file(from + "/" + file.name).value());
    }
    (void)disk.sync_filesystem("/");
  }

  base::Random random_;
  std::string copy_;
  bool was_seen_ = false;
};

}  // namespace

void run_node_left_copy(World& world) { std::make_unique<LeftCopyRun>(world)->run(); }

}  // namespace sim
