// Makes a Log out of what a directory holds after an end of the process, clean or not. Looks first,
// decides, then changes files; what it changes is durable when it returns, so that a crash while
// recovering comes to the same end. Blocks. docs/internals/log_format.md says what is believed of
// which file.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/log/log.h"
#include "broker/log/segments/batch_scanner.h"

namespace broker {

class Recovery {
 public:
  Recovery(Log& log, const OpenHints& hints) : log_(log), hints_(hints) {}
  io::IoResult<RecoveryReport> run();

 private:
  // Names of the directory, sorted out.
  struct Names {
    std::set<base::Offset> logs;
    std::map<std::string, std::set<base::Offset>> indexes;  // by suffix
    std::set<base::Offset> swaps;
    std::set<base::Offset> converted;  // These had an old format, and therefore no transactions.
    std::vector<std::string> other_swaps;  // indexes beside those, or of a swap that never was
    std::vector<std::string> leftovers;
    bool has_local_start = false;
    bool has_compaction_marks = false;

    bool has(std::string_view suffix, base::Offset base) const {
      const auto found = indexes.find(std::string(suffix));
      return found != indexes.end() && found->second.contains(base);
    }
  };
  io::IoResult<Names> list() const;
  io::IoResult<void> load_local_start(const Names& names);
  io::IoResult<void> load_compaction_marks(const Names& names);
  io::IoResult<void> finish_swaps(Names& names);
  io::IoResult<void> sweep(const Names& names);
  io::IoResult<void> convert_old_segments(Names& names);
  io::IoResult<void> sift_snapshots();
  io::IoResult<void> load_segments(const Names& names);
  io::IoResult<void> drop_below_start();
  void load_topic_id();
  io::IoResult<void> load_epochs();
  io::IoResult<void> mend_indexes(const Names& names);
  io::IoResult<void> rebuild_index(const std::shared_ptr<Segment>& segment);
  io::IoResult<void> check_indexes(const Names& names);
  io::IoResult<bool> check_indexes_of(std::size_t index, const Names& names);
  bool may_be_of_other_writer(const Segment& segment, const Names& names, bool has_summary) const;
  base::Offset snapshot_at_or_below(base::Offset offset) const;

  // The end of a log that was closed, from its last index entry on; false when that does not add
  // up.
  io::IoResult<bool> read_clean_end();

  io::IoResult<base::Offset> start_of_copied_log() const;
  io::IoResult<base::Offset> start_of_first_epoch() const;
  std::optional<base::Offset> start_below_first_segment() const;
  void find_gaps();

  io::IoResult<void> scan();
  io::IoResult<void> prepare_floor(Segment& segment, base::Offset trusted);
  io::IoResult<void> scan_segment(Segment& segment, std::uint64_t file_size);
  io::IoResult<void> refuse_old_format(const Segment& segment, const io::File& file,
                                       std::uint64_t file_size) const;
  bool front_is_missing(base::Offset point) const;
  io::IoResult<void> drop_all(base::Offset point);
  bool continues_behind_gap(base::Offset next, const EpochCache& stored);
  io::IoResult<void> apply_cut();
  io::IoResult<void> keep_damaged();
  io::IoResult<void> restart_at(base::Offset start);
  io::IoResult<void> make_durable();

  io::IoResult<void> remove(const std::string& path);
  io::IoError damaged() const;

  Log& log_;
  // If the log has remote records, `log_start` here is the local start offset, because no file
  // below that is needed. `remote_start_` is then the log start offset.
  OpenHints hints_;
  std::optional<base::Offset> remote_start_;
  // The indexes cannot be trusted from this offset on, so the scan must not begin later.
  std::optional<base::Offset> unchecked_from_;
  base::Offset believed_{0};  // Without that, the batches below this would not be scanned.
  RecoveryReport report_;
  bool changed_ = false;              // names or contents: to be synced
  base::Offset trusted_{0};           // indexes and producers below it were believed
  std::size_t floor_ = 0;             // the first segment that was scanned
  std::vector<std::uint64_t> sizes_;  // of the files, by segment
  std::optional<std::size_t> cut_;    // the segment that is cut; those behind it go
};

}  // namespace broker
