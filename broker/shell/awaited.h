// An answer that a scraping thread waits for. Several can be asked for first and then awaited
// until one deadline, so that a scrape waits for the slowest and not for the sum.
#pragma once

#include <chrono>
#include <future>
#include <memory>
#include <optional>
#include <utility>

namespace broker::shell {

template <class T>
class Awaited {
 public:
  // `ask` is given a callback, to be called at most once, on any thread and at any later time.
  template <class Ask>
  static Awaited from(Ask ask) {
    auto promise = std::make_shared<std::promise<T>>();
    Awaited out;
    out.answer_ = promise->get_future();
    ask([promise](T value) { promise->set_value(std::move(value)); });
    return out;
  }

  // Returns nothing if the deadline passes or the callback was destroyed without a call. Call it
  // only once.
  std::optional<T> until(std::chrono::steady_clock::time_point deadline) {
    if (answer_.wait_until(deadline) != std::future_status::ready) return std::nullopt;
    try {
      return answer_.get();
    } catch (const std::future_error&) {
      return std::nullopt;
    }
  }

 private:
  std::future<T> answer_;
};

}  // namespace broker::shell
