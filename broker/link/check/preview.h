// Answers Node/PreviewLink. It sends only requests that change nothing. So it never asks for a
// group's coordinator, which would make a cluster create __consumer_offsets.
#pragma once

#include <string>

#include "broker/link/check/check_call.h"

namespace broker {

// Returns the serialized PreviewLinkReply.
io::Task<std::string> preview_link(CheckCall call);

}  // namespace broker
