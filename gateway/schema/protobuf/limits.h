// The bounds on Protobuf schemas, in addition to those of all schemas. libprotobuf trusts its input
// to be of a reasonable shape, so they are checked before it is called. A schema that exceeds one
// is refused with an error that names it.
#pragma once

#include <cstddef>

namespace schema::protobuf {

// The parser recurses for each brace, and for each part of a dotted name.
inline constexpr std::size_t kNestingMax = 64;
// The parser keeps the location of nearly every token, which takes about 100 bytes.
inline constexpr std::size_t kTokensMax = 250'000;
// It counts the messages, fields, enums, values, methods, ranges and imports of one file.
inline constexpr std::size_t kDeclarationsMax = 30'000;
// Each schema holds its own copy of the files that it imports.
inline constexpr std::size_t kImportedDeclarationsMax = 100'000;
// Building a file first builds its imports, by recursion.
inline constexpr std::size_t kImportDepthMax = 100;
// Every declaration stores the names of all that enclose it.
inline constexpr std::size_t kFullNameSizeMax = 512;
// The reserved and extension ranges of one message or enum are compared in pairs.
inline constexpr std::size_t kRangesMax = 1000;
// For each message in the value of a custom option, libprotobuf can allocate all fields of the
// types that the option can contain. This bounds the sum of those fields in one file.
inline constexpr std::size_t kOptionFieldsMax = 2'000'000;

}  // namespace schema::protobuf
