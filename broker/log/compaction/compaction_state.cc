#include "broker/log/compaction/compaction_state.h"

#include <array>
#include <cerrno>

#include "broker/log/text_lines.h"
#include "common/base/bytes.h"
#include "common/base/crc32c.h"

namespace broker {
namespace {

std::string marks_text(const CompactionMarks& marks) {
  std::string text = "0\n";
  for (const std::int64_t each :
       {marks.clean_end.value(), marks.removed_end.value(), marks.generation, marks.stamp}) {
    text += std::to_string(each) + "\n";
  }
  return text + std::to_string(base::crc32c(base::as_bytes(text))) + "\n";
}

}  // namespace

io::IoResult<CompactionMarks> read_compaction_marks(io::Disk& disk, const std::string& directory) {
  const std::string path = directory + "/" + std::string(kCompactionFile);
  const auto text = disk.read_file(path);
  if (!text) return std::unexpected(text.error());
  TextLines lines(*text);
  std::array<std::int64_t, 5> numbers{};
  for (std::int64_t& each : numbers) each = lines.next_number<std::int64_t>().value_or(0);
  const CompactionMarks marks{base::Offset(numbers[1]), base::Offset(numbers[2]), numbers[3],
                              numbers[4]};
  if (marks_text(marks) != *text) return io::io_failure(EBADMSG, path + " is malformed");
  return marks;
}

io::IoResult<void> write_compaction_marks(io::Disk& disk, const std::string& directory,
                                          const CompactionMarks& marks) {
  return disk.replace_file(directory + "/" + std::string(kCompactionFile), marks_text(marks));
}

}  // namespace broker
