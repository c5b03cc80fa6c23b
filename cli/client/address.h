// Where a broker listens.
#pragma once

#include "common/client/address.h"

namespace cli {

using Address = io::Address;
using client::parse_addresses;

}  // namespace cli
