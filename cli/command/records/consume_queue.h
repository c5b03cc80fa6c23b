// moldau consume --queue: prints records as a member of a share group.
#pragma once

#include "cli/command/context.h"
#include "cli/command/records/consume_plan.h"
#include "cli/command/records/printer.h"
#include "cli/command/records/topic_selection.h"

namespace cli {

// Accepts a record only after it has been written to the standard output, and releases the others
// when it ends. With --exit-at-end, it ends once no record is available. Throws Failure.
void consume_queue(const ConsumeOptions& options, TopicSelection& selection, Printer& printer,
                   Context& context);

}  // namespace cli
