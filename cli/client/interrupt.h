// Ctrl-C and SIGTERM as a question instead of a death: commands that run until stopped ask for it,
// and every wait on the network ends when it comes.
#pragma once

#include <chrono>

namespace cli {

// From now on the first SIGINT, SIGTERM or SIGHUP only sets the flag; a second one ends the
// process.
void catch_interrupts();
bool interrupted();

// While it lives, a write to a closed pipe only fails. The SIGPIPE ends the process when this goes,
// after what was made later has cleaned up.
class DelayedSigpipe {
 public:
  DelayedSigpipe();
  ~DelayedSigpipe();
  DelayedSigpipe(const DelayedSigpipe&) = delete;
  DelayedSigpipe& operator=(const DelayedSigpipe&) = delete;
};

// Sleeps, or less when a signal comes.
void pause_for(std::chrono::milliseconds wait);

}  // namespace cli
