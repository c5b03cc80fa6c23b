// Decides after each failed attempt of one operation whether there is another, and waits for it.
#pragma once

#include <chrono>
#include <optional>

#include "common/base/time.h"
#include "common/client/error.h"
#include "common/client/limits.h"
#include "common/io/task.h"

namespace client {

class Client;

class Retry {
 public:
  Retry(Client& client, base::Instant started, base::Instant deadline)
      : client_(client), deadline_(deadline), notice_at_(started + kNoticeAfter) {}

  base::Instant deadline() const { return deadline_; }
  // Succeeds after a pause if the caller should try again. Otherwise it returns the error with
  // which the operation ends.
  io::Task<Try<void>> after(Error latest);

 private:
  Client& client_;
  const base::Instant deadline_;
  std::optional<base::Instant> notice_at_;
  std::chrono::milliseconds pause_ = kRetryPauseMin;
  int closed_at_first_request_ = 0;
  std::optional<Error> refusal_;  // The previous attempt's error, if a broker answered with it.
};

}  // namespace client
