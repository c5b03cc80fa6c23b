#include "common/io/executor.h"

#include <utility>

#include "common/io/disk.h"

namespace io {

void Executor::write_through(std::shared_ptr<File> file, base::Bytes blocks, std::uint64_t position,
                             Written done) {
  const auto wrote = std::make_shared<IoResult<void>>();
  blocking([file = std::move(file), blocks = std::move(blocks), position,
            wrote] { *wrote = file->write_through(blocks, position); },
           [wrote, done = std::move(done)]() mutable { done(std::move(*wrote)); });
}

}  // namespace io
