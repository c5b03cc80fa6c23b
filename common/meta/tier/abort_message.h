// A gap on a disk and a gap in a bucket have the same message for their loss of the kind kAborted.
#pragma once

namespace meta {

inline constexpr const char* kOutcomeIsUnknown =
    "A transaction among these records may have lost its marker in the gap that follows them. Its "
    "outcome is unknown, so it is aborted, and read_committed consumers skip its records.";

}  // namespace meta
