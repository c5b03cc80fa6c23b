#include "cli/command/cluster/quit_key.h"

#include <poll.h>
#include <unistd.h>

#include "cli/client/deadline.h"
#include "cli/client/interrupt.h"

namespace cli {

QuitKey::QuitKey() {
  termios mode{};
  if (isatty(STDOUT_FILENO) == 0 || tcgetpgrp(STDIN_FILENO) != getpgrp() ||
      tcgetattr(STDIN_FILENO, &mode) != 0)
    return;
  before_ = mode;
  mode.c_lflag &= ~static_cast<tcflag_t>(ICANON | ECHO);
  mode.c_cc[VMIN] = 1;
  mode.c_cc[VTIME] = 0;
  tcsetattr(STDIN_FILENO, TCSANOW, &mode);
}

QuitKey::~QuitKey() {
  if (before_) tcsetattr(STDIN_FILENO, TCSANOW, &*before_);
}

bool QuitKey::pressed_within(std::chrono::milliseconds wait) const {
  const Deadline until = Deadline::in(wait);
  pollfd entry{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
  char key = 0;
  while (before_ && !until.passed() &&
         poll(&entry, 1, static_cast<int>(until.left().count())) > 0 &&
         ::read(STDIN_FILENO, &key, 1) == 1) {
    if (key == 'q' || key == 'Q') return true;
  }
  if (!interrupted()) pause_for(until.left());
  return false;
}

}  // namespace cli
