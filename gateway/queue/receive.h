// Receives records from a queue for one request. It asks the leaders in turn, and answers with the
// records of the first that has any, so that no lock runs while the request waits for another.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "gateway/api/schema_source.h"
#include "gateway/api/services.h"
#include "gateway/queue/queue_request.h"
#include "gateway/queue/queue_watch.h"
#include "gateway/records/gate.h"

namespace gateway {

// What all receives of one gateway share.
struct Receiving {
  Services& services;
  SchemaSource& schemas;
  std::function<std::string()> entropy;  // It returns unpredictable bytes.
  Gate fetches{services.executor, services.settings.scaled_to_memory(kReceivesMax)};
  std::shared_ptr<QueueWatchTotals> watches = std::make_shared<QueueWatchTotals>();
};

io::Task<Answer> receive(Receiving& receiving, Call& call, ReceiveQuery query);

// Maps an error as failure_of() does, but gives 409 for a lost lock or a group of another type.
Failure queue_failure_of(client::Error error);

}  // namespace gateway
