// Protobuf's binary format, read and written with descriptors alone. libprotobuf's DynamicMessage
// allocates every field of a type for each message, so two bytes of input could take many
// kilobytes. Pure.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/schema/protobuf/library.h"

namespace schema::protobuf {

enum class WireType : std::uint8_t { kVarint, kFixed64, kBytes, kGroup, kGroupEnd, kFixed32 };

WireType wire_type_of(const Field& field);

// One value of a field. Numbers have `bits`, and strings and messages have `bytes`.
struct Entry {
  const Field* field = nullptr;
  std::uint64_t bits = 0;
  std::string_view bytes;
};
using Entries = std::span<const Entry>;

// Returns the values of one message, ordered by the fields' numbers, and without those that a later
// member of their oneof replaces. It skips unknown fields, and finds extensions in `pool`. The
// error is a phrase such as "ends within a field".
Try<std::vector<Entry>> scan(const pb::Descriptor& type, std::string_view bytes,
                             const pb::DescriptorPool& pool);
// Returns the entries of the field with this number.
Entries entries_of(Entries all, int number);
// A singular message that occurs several times is the concatenation of its parts. The result points
// into the input or into `storage`.
std::string_view merged(Entries parts, std::string& storage);

// Returns a number or a boolean in decimal text. An enum gives its number, and the special floating
// point values give inf, -inf and nan.
std::string number_text(const Field& field, std::uint64_t bits);

bool take_varint(std::string_view& bytes, std::uint64_t& value);
void put_varint(std::string& out, std::uint64_t value);
void put_tag(std::string& out, int number, WireType type);
void put_bytes(std::string& out, int number, std::string_view bytes);

}  // namespace schema::protobuf
