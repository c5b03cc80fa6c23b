// Lets tests use the real object store. The arguments are moldau.s3.* configs, as in bucket=NAME.
// Each line of the input is a command whose words are separated by tabs, and gets one such line as
// its answer: "ok" and the results, or "error" and the message.
#include <csignal>
#include <iostream>
#include <string>
#include <vector>

#include "common/base/crc32c.h"
#include "common/base/text.h"
#include "common/host/disk/posix_disk.h"
#include "common/host/s3/open_store.h"
#include "common/host/s3/s3_store.h"
#include "common/host/s3/test_waiting.h"
#include "common/host/system_clock.h"

namespace {

using Words = std::vector<std::string>;
using Answer = io::ObjectResult<Words>;

class ShiftedClock final : public io::Clock {
 public:
  explicit ShiftedClock(base::WallMs shift_ms) : shift_ms_(shift_ms) {}
  base::Instant now() const override { return clock_.now(); }
  base::WallMs wall_ms() const override { return clock_.wall_ms() + shift_ms_; }

 private:
  host::SystemClock clock_;
  const base::WallMs shift_ms_;
};

// put KEY PIECE..., where a piece is text or @FILE. It answers the CRC32C of what it inspected.
Answer put(host::WaitingStore& store, const Words& words) {
  std::uint32_t checksum = 0;
  io::PutObject request{.key = words.at(1), .inspect = [&checksum](base::BytesView bytes) {
                          checksum = base::crc32c(bytes, checksum);
                          return true;
                        }};
  for (const std::string& piece : std::span(words).subspan(2)) {
    if (piece.starts_with('@')) {
      const auto file = host::PosixDisk().open(piece.substr(1), io::OpenMode::kRead).value();
      request.body.emplace_back(io::FileSlice{file, 0, file->size().value()});
    } else {
      request.body.emplace_back(piece);
    }
  }
  if (const auto done = store.put(std::move(request)); !done) return std::unexpected(done.error());
  return Words{std::to_string(checksum)};
}

// get KEY START LENGTH FILE, where the last two may be empty.
Answer get(host::WaitingStore& store, const Words& words) {
  io::GetObject request{
      .key = words.at(1), .start = std::stoull(words.at(2)), .bytes_max = UINT64_MAX};
  if (!words.at(3).empty()) request.length = std::stoull(words.at(3));
  if (!words.at(4).empty())
    request.file = host::PosixDisk().open(words.at(4), io::OpenMode::kCreateEmpty).value();
  const auto data = store.get(std::move(request));
  if (!data) return std::unexpected(data.error());
  return Words{data->bytes, std::to_string(data->size), std::to_string(data->object_size)};
}

// list PREFIX DELIMITER LIMIT. It answers each page's keys and folders, and a | between pages.
Answer list(host::WaitingStore& store, const Words& words) {
  io::ListObjects request{
      .prefix = words.at(1), .delimiter = words.at(2), .limit = std::stoul(words.at(3))};
  for (Words found;; found.emplace_back("|")) {
    const auto page = store.list(request);
    if (!page) return std::unexpected(page.error());
    for (const io::ObjectInfo& each : page->objects) found.push_back(each.key);
    found.insert(found.end(), page->folders.begin(), page->folders.end());
    if (!page->next) return found;
    request.start_after = *page->next;
  }
}

Answer run(host::WaitingStore& store, const Words& words) {
  if (words[0] == "put") return put(store, words);
  if (words[0] == "get") return get(store, words);
  if (words[0] == "list") return list(store, words);
  if (words[0] == "delete") {
    const auto done = store.remove({.keys = {words.begin() + 1, words.end()}});
    return done ? Answer() : std::unexpected(done.error());
  }
  const auto count =
      store.abort_uploads({words.at(1), std::chrono::seconds(std::stoi(words.at(2)))});
  return count ? Answer(Words{std::to_string(*count)}) : std::unexpected(count.error());
}

}  // namespace

int main(int count, char** arguments) {
  std::signal(SIGPIPE, SIG_IGN);
  config::Overrides given = {{"moldau.s3.clock.shift.ms", "0"},
                             {"moldau.s3.part.bytes", "5242880"}};
  for (const std::string each : std::span(arguments, static_cast<std::size_t>(count)).subspan(1))
    given["moldau.s3." + each.substr(0, each.find('='))] = each.substr(each.find('=') + 1);
  const ShiftedClock clock(std::stoll(given.extract("moldau.s3.clock.shift.ms").mapped()));
  base::SilentDiag diag;
  host::S3Options settings = host::store_options(config::TierConfig::from_settings(given).value());
  settings.first_backoff = std::chrono::milliseconds(1);
  // Whatever host name an addressing style produces, connections go to this machine.
  settings.make_client = [](host::HttpClientOptions options) {
    options.connect_to = "127.0.0.1";
    return host::make_http_client(std::move(options));
  };
  const auto store = host::make_s3_store(settings, clock, diag);
  if (!store) {
    std::cout << "error\t" << store.error() << std::endl;
    return 1;
  }
  host::WaitingStore waiting(**store);
  for (std::string line; std::getline(std::cin, line);) {
    const auto words = base::split(line, '\t');
    Answer answer = run(waiting, {words.begin(), words.end()});
    if (answer) answer->insert(answer->begin(), "ok");
    std::cout << (answer ? base::join(*answer, "\t") : "error\t" + answer.error().message)
              << std::endl;
  }
  return 0;
}
