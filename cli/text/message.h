// One record on its way to or from people.
#pragma once

#include "common/client/record.h"

namespace cli {

using Message = client::FetchedRecord;
using Outgoing = client::OutgoingRecord;

}  // namespace cli
