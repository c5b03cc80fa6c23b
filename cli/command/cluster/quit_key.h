// Lets `q` end a view that refreshes itself, as in top(1).
#pragma once

#include <termios.h>

#include <chrono>
#include <optional>

namespace cli {

// While it lives, the terminal passes on keys at once and does not echo them. It does nothing
// unless both the input and the output are a terminal that has this process in its foreground.
class QuitKey {
 public:
  QuitKey();
  ~QuitKey();
  QuitKey(const QuitKey&) = delete;
  QuitKey& operator=(const QuitKey&) = delete;

  // Waits until the time is over, `q` is pressed or a signal arrives. Returns true for `q`.
  bool pressed_within(std::chrono::milliseconds wait) const;

 private:
  std::optional<termios> before_;
};

}  // namespace cli
