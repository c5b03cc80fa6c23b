// Converts Avro's binary encoding to JSON. No length or count in a payload is trusted.
#include <algorithm>
#include <bit>
#include <span>
#include <utility>

#include "common/base/varint.h"
#include "gateway/schema/avro/model.h"
#include "gateway/schema/limits.h"
#include "gateway/schema/value_error.h"

namespace schema::avro {
namespace {

class Decoder {
 public:
  Decoder(std::string_view payload, bool plain_unions)
      : rest_(payload), plain_unions_(plain_unions), error_(payload.size()) {}

  Try<std::string> run(const Node& type) {
    if (!read(type, 0)) return std::unexpected(error_.sentence());
    if (!rest_.empty()) {
      return std::unexpected("The payload has " + std::to_string(rest_.size()) +
                             " bytes after the value, so it was written with another schema.");
    }
    return std::move(json_);
  }

 private:
  // The depth is the number of arrays and objects around the value.
  bool read(const Node& type, std::size_t depth) {
    if (depth > kValueDepthMax) {
      return error_.set_final("is nested more than " + std::to_string(kValueDepthMax) +
                              " levels deep");
    }
    return error_.spend() && read_value(type, depth) && has_room(0);
  }

  bool read_value(const Node& type, std::size_t depth) {
    switch (type.kind) {
      case Kind::kNull:
        json_ += "null";
        return true;
      case Kind::kBoolean:
        return read_boolean();
      case Kind::kInt:
      case Kind::kLong:
        return read_integer(type.kind);
      case Kind::kFloat:
      case Kind::kDouble:
        return read_float(type.kind);
      case Kind::kBytes:
        return read_bytes(take_sized());
      case Kind::kFixed:
        return read_bytes(take(type.size));
      case Kind::kString:
        return read_string(take_sized());
      case Kind::kEnum:
        return read_symbol(type);
      case Kind::kArray:
      case Kind::kMap:
        return read_blocks(type, depth);
      case Kind::kRecord:
        return read_record(type, depth);
      case Kind::kUnion:
        return read_union(type, depth);
    }
    std::unreachable();
  }

  bool has_room(std::size_t size) {
    return json_.size() + size <= kConvertedSizeMax ||
           error_.set_final("takes more than " + std::to_string(kConvertedSizeMax) +
                            " bytes as JSON");
  }

  std::optional<std::string_view> take(std::size_t size) {
    if (size > rest_.size()) {
      error_.set("is cut off by the end of the payload");
      return std::nullopt;
    }
    return std::exchange(rest_, rest_.substr(size)).substr(0, size);
  }

  std::optional<std::int64_t> take_long() {
    std::int64_t number = 0;
    const std::size_t size = base::load_varlong(std::as_bytes(std::span(rest_)), number);
    if (size == 0) {
      error_.set(rest_.size() < base::kVarint64SizeMax ? "is cut off by the end of the payload"
                                                       : "has a number of more than 64 bits");
      return std::nullopt;
    }
    rest_.remove_prefix(size);
    return number;
  }

  std::optional<std::string_view> take_sized() {
    const std::optional<std::int64_t> size = take_long();
    if (size && *size >= 0) return take(static_cast<std::size_t>(*size));
    if (size) error_.set("has a negative length");
    return std::nullopt;
  }

  std::optional<std::size_t> take_index(std::size_t count, const char* what) {
    const std::optional<std::int64_t> index = take_long();
    if (!index) return std::nullopt;
    if (*index >= 0 && std::cmp_less(*index, count)) return static_cast<std::size_t>(*index);
    error_.set("has the index " + std::to_string(*index) + ", but its type has " +
               std::to_string(count) + " " + what);
    return std::nullopt;
  }

  bool read_boolean() {
    const auto byte = take(1);
    if (!byte) return false;
    if (byte->front() != 0 && byte->front() != 1) return error_.set("is neither true nor false");
    json_ += byte->front() == 1 ? "true" : "false";
    return true;
  }

  bool read_integer(Kind kind) {
    const std::optional<std::int64_t> number = take_long();
    if (!number) return false;
    if (kind == Kind::kInt && !std::in_range<std::int32_t>(*number))
      return error_.set("is too large for an int");
    json_ += std::to_string(*number);
    return true;
  }

  bool read_float(Kind kind) {
    const auto bytes = take(kind == Kind::kFloat ? 4 : 8);
    if (!bytes) return false;
    std::uint64_t bits = 0;
    for (auto byte = bytes->rbegin(); byte != bytes->rend(); ++byte)
      bits = (bits << 8) | static_cast<unsigned char>(*byte);
    if (kind == Kind::kFloat) {
      append_number(json_, std::bit_cast<float>(static_cast<std::uint32_t>(bits)));
    } else {
      append_number(json_, std::bit_cast<double>(bits));
    }
    return true;
  }

  // Avro's JSON encoding writes each byte as the character with that number.
  bool read_bytes(std::optional<std::string_view> bytes) {
    if (!bytes || !has_room(bytes->size())) return false;
    std::string text;
    for (const char byte : *bytes) {
      const auto code = static_cast<unsigned char>(byte);
      if (code >= 0x80) text += static_cast<char>(0xC0 | (code >> 6));
      text += code >= 0x80 ? static_cast<char>(code & 0xBF) : byte;
    }
    append_quoted(json_, text);
    return true;
  }

  bool read_string(std::optional<std::string_view> text) {
    if (!text || !has_room(text->size())) return false;
    if (std::ranges::all_of(*text, [](char byte) { return (byte & 0x80) == 0; })) {
      append_quoted(json_, *text);
    } else {
      json_ += gateway::to_text(Json(std::string(*text)));  // It replaces what is not UTF-8.
    }
    return true;
  }

  bool read_symbol(const Node& type) {
    const std::optional<std::size_t> index = take_index(type.symbols.size(), "symbols");
    if (index) append_quoted(json_, type.symbols[*index]);
    return index.has_value();
  }

  bool read_blocks(const Node& type, std::size_t depth) {
    const bool is_map = type.kind == Kind::kMap;
    json_ += is_map ? '{' : '[';
    for (std::size_t index = 0;;) {
      const std::optional<std::int64_t> count = take_long();
      if (!count) return false;
      if (*count == 0) break;
      // A negative count is followed by the size of the block, for readers that skip it.
      if (*count < 0 && !take_long()) return false;
      for (std::int64_t left = *count; left != 0; left += left < 0 ? 1 : -1, ++index) {
        if (index > 0) json_ += ',';
        if (!(is_map ? read_entry(type, depth) : read_item(type, index, depth))) return false;
      }
    }
    json_ += is_map ? '}' : ']';
    return true;
  }

  bool read_item(const Node& array, std::size_t index, std::size_t depth) {
    const std::size_t size_before = rest_.size();
    if (!read(*array.element, depth + 1)) return error_.in_item(index);
    if (rest_.size() < size_before || ++zero_width_count_ <= kZeroWidthItemsMax) return true;
    return error_.set_final("has more than " + std::to_string(kZeroWidthItemsMax) +
                            " array items that take no bytes");
  }

  bool read_entry(const Node& map, std::size_t depth) {
    const auto key = take_sized();
    if (!read_string(key)) return false;
    json_ += ':';
    return read(*map.element, depth + 1) || error_.in_member(*key);
  }

  bool read_record(const Node& type, std::size_t depth) {
    json_ += '{';
    for (const Field& field : type.fields) {
      if (&field != &type.fields.front()) json_ += ',';
      append_quoted(json_, field.name);
      json_ += ':';
      if (!read(*field.type, depth + 1)) return error_.in_member(field.name);
    }
    json_ += '}';
    return true;
  }

  bool read_union(const Node& type, std::size_t depth) {
    const std::optional<std::size_t> index = take_index(type.branches.size(), "branches");
    if (!index) return false;
    const Node& branch = *type.branches[*index];
    if (plain_unions_ || branch.kind == Kind::kNull) return read(branch, depth);
    json_ += '{';
    append_quoted(json_, branch.name.full());
    json_ += ':';
    if (!read(branch, depth + 1)) return false;
    json_ += '}';
    return true;
  }

  std::string_view rest_;
  bool plain_unions_;
  ValueError error_;
  std::string json_;
  std::size_t zero_width_count_ = 0;
};

}  // namespace

Try<std::string> decode(const Node& type, std::string_view payload, bool plain_unions) {
  return Decoder(payload, plain_unions).run(type);
}

}  // namespace schema::avro
