// Converts JSON to Avro's binary encoding. The value of a union may be in an object that names its
// branch, as in Avro's JSON encoding, or stand alone.
#include <algorithm>
#include <bit>
#include <cmath>
#include <limits>
#include <utility>

#include "common/base/varint.h"
#include "gateway/schema/avro/model.h"
#include "gateway/schema/limits.h"
#include "gateway/schema/value_error.h"

namespace schema::avro {
namespace {

std::optional<std::int64_t> as_long(const Json& value) {
  if (value.is_number_float()) {
    // Beyond this bound the parser may have rounded the number.
    const double number = value.get<double>();
    if (std::abs(number) >= 0x1p53 || number != std::trunc(number)) return std::nullopt;
    return static_cast<std::int64_t>(number);
  }
  if (!value.is_number_integer()) return std::nullopt;
  if (value.is_number_unsigned() && !std::in_range<std::int64_t>(value.get<std::uint64_t>()))
    return std::nullopt;
  return value.get<std::int64_t>();
}

std::optional<double> as_double(const Json& value) {
  if (value.is_number()) return value.get<double>();
  if (!value.is_string()) return std::nullopt;
  if (text_of(value) == "NaN") return std::numeric_limits<double>::quiet_NaN();
  if (text_of(value) == "Infinity") return std::numeric_limits<double>::infinity();
  if (text_of(value) == "-Infinity") return -std::numeric_limits<double>::infinity();
  return std::nullopt;
}

// Avro's JSON encoding writes each byte as the character with that number.
std::optional<std::string> as_bytes(std::string_view text) {
  std::string bytes;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const auto lead = static_cast<unsigned char>(text[at]);
    if (lead > 0xC3) return std::nullopt;
    bytes += lead < 0x80 ? text[at] : static_cast<char>((lead << 6) | (text[++at] & 0x3F));
  }
  return bytes;
}

// A union's value without a name goes to a branch that keeps it as it is, if there is one.
enum class Fit : std::uint8_t { kExact, kConverted, kRounded, kNone };

Fit fit_of(const Node& type, const Json& value) {
  const auto exact_if = [](bool holds) { return holds ? Fit::kExact : Fit::kNone; };
  switch (type.kind) {
    case Kind::kNull:
      return exact_if(value.is_null());
    case Kind::kBoolean:
      return exact_if(value.is_boolean());
    case Kind::kInt:
    case Kind::kLong:
      return value.is_number_float() ? Fit::kConverted : exact_if(value.is_number());
    case Kind::kFloat:
      return as_double(value) ? Fit::kRounded : Fit::kNone;
    case Kind::kDouble:
      if (value.is_number_float()) return Fit::kExact;
      return as_double(value) ? Fit::kConverted : Fit::kNone;
    case Kind::kString:
    case Kind::kEnum:
      return exact_if(value.is_string());
    case Kind::kBytes:
    case Kind::kFixed:
      return value.is_string() ? Fit::kConverted : Fit::kNone;
    case Kind::kArray:
      return exact_if(value.is_array());
    case Kind::kMap:
    case Kind::kRecord:
      return exact_if(value.is_object());
    case Kind::kUnion:
      return Fit::kExact;
  }
  std::unreachable();
}

class Encoder {
 public:
  explicit Encoder(std::size_t input_size) : error_(input_size) {}

  Try<std::string> run(const Node& type, const Json& value) {
    if (!write(type, value)) return std::unexpected(error_.sentence());
    return std::move(payload_);
  }

 private:
  bool write(const Node& type, const Json& value) {
    if (!error_.spend(value.is_string() ? 1 + text_of(value).size() / 16 : 1)) return false;
    if (depth_ == kRecursionDepthMax) return error_.set_final("is nested too deeply");
    if (fit_of(type, value) == Fit::kNone) return mismatch(type, value);
    ++depth_;
    const bool is_written = write_fitting(type, value);
    --depth_;
    if (payload_.size() <= kConvertedSizeMax) return is_written;
    return error_.set_final("takes more than " + std::to_string(kConvertedSizeMax) + " bytes");
  }

  bool write_fitting(const Node& type, const Json& value) {
    switch (type.kind) {
      case Kind::kNull:
        return true;
      case Kind::kBoolean:
        payload_ += value.get<bool>() ? '\1' : '\0';
        return true;
      case Kind::kInt:
      case Kind::kLong:
        return write_integer(type, value);
      case Kind::kFloat:
      case Kind::kDouble:
        return write_float(type, value);
      case Kind::kString:
        append_sized(text_of(value));
        return true;
      case Kind::kBytes:
      case Kind::kFixed:
        return write_bytes(type, text_of(value));
      case Kind::kEnum:
        return write_symbol(type, value);
      case Kind::kArray:
        return write_array(type, value);
      case Kind::kMap:
        return write_map(type, value);
      case Kind::kRecord:
        return write_record(type, value);
      case Kind::kUnion:
        return write_union(type, value);
    }
    std::unreachable();
  }

  bool mismatch(const Node& type, const Json& value) {
    constexpr std::size_t kBranchesShown = 10;
    std::string expected = type.kind == Kind::kUnion ? "" : type.name.full();
    for (std::size_t index = 0; index < std::min(type.branches.size(), kBranchesShown); ++index)
      expected += (index == 0 ? "" : " or ") + type.branches[index]->name.full();
    if (type.branches.size() > kBranchesShown) expected += " or another";
    return error_.set("is " + described(value) + ", which is not a value of the type " +
                      (expected.empty() ? "[]" : shortened(expected)));
  }

  void append_long(std::int64_t number) {
    std::byte bytes[base::kVarint64SizeMax];
    const std::size_t size = base::store_unsigned_varint(bytes, base::zigzag(number));
    payload_.append(reinterpret_cast<const char*>(bytes), size);
  }
  void append_count(std::size_t count) { append_long(static_cast<std::int64_t>(count)); }
  void append_sized(std::string_view bytes) {
    append_count(bytes.size());
    payload_ += bytes;
  }
  void append_little_endian(std::uint64_t bits, std::size_t size) {
    for (; size > 0; --size, bits >>= 8) payload_ += static_cast<char>(bits & 0xFF);
  }

  bool write_integer(const Node& type, const Json& value) {
    const std::optional<std::int64_t> number = as_long(value);
    if (!number || (type.kind == Kind::kInt && !std::in_range<std::int32_t>(*number)))
      return mismatch(type, value);
    append_long(*number);
    return true;
  }

  bool write_float(const Node& type, const Json& value) {
    const double number = *as_double(value);
    if (type.kind == Kind::kDouble) {
      append_little_endian(std::bit_cast<std::uint64_t>(number), 8);
      return true;
    }
    constexpr double kRoundsToInfinity = 0x1.ffffffp127;
    if (std::isfinite(number) && std::abs(number) >= kRoundsToInfinity)
      return mismatch(type, value);
    append_little_endian(std::bit_cast<std::uint32_t>(static_cast<float>(number)), 4);
    return true;
  }

  bool write_bytes(const Node& type, std::string_view text) {
    const std::optional<std::string> bytes = as_bytes(text);
    if (!bytes) return error_.set("holds bytes, so its characters must not be above U+00FF");
    if (type.kind == Kind::kBytes) {
      append_count(bytes->size());
    } else if (bytes->size() != type.size) {
      return error_.set("has " + std::to_string(bytes->size()) + " bytes instead of " +
                        std::to_string(type.size));
    }
    payload_ += *bytes;
    return true;
  }

  bool write_symbol(const Node& type, const Json& value) {
    const std::optional<std::size_t> index = type.find(text_of(value));
    if (!index) {
      return error_.set("is " + described(value) + ", which is not a symbol of the enum " +
                        in_quotes(type.name.full()));
    }
    append_count(*index);
    return true;
  }

  bool write_array(const Node& type, const Json& value) {
    if (!value.empty()) append_count(value.size());
    for (std::size_t index = 0; index < value.size(); ++index) {
      if (!write(*type.element, value[index])) return error_.in_item(index);
    }
    append_count(0);
    return true;
  }

  bool write_map(const Node& type, const Json& value) {
    if (!value.empty()) append_count(value.size());
    for (const auto& [key, member] : members_of(value)) {
      if (!error_.spend(key.size() / 16)) return false;
      append_sized(key);
      if (!write(*type.element, member)) return error_.in_member(key);
    }
    append_count(0);
    return true;
  }

  bool write_record(const Node& type, const Json& value) {
    if (!error_.spend(value.size() + type.fields.size() / 16)) return false;
    std::vector<const Json*> given(type.fields.size());
    for (const auto& [name, member] : members_of(value)) {
      if (const auto index = type.find(name)) {
        given[*index] = &member;
      } else if (!is_in_default_) {
        error_.set("is not in the record " + in_quotes(type.name.full()));
        return error_.in_member(name);
      }
    }
    for (std::size_t index = 0; index < given.size(); ++index) {
      const Field& field = type.fields[index];
      if (!(given[index] != nullptr ? write(*field.type, *given[index]) : write_default(field)))
        return error_.in_member(field.name);
    }
    return true;
  }

  bool write_default(const Field& field) {
    if (field.default_value == nullptr) return error_.set("is missing and has no default");
    const bool was_in_default = std::exchange(is_in_default_, true);
    const bool is_written = write(*field.type, *field.default_value);
    is_in_default_ = was_in_default;
    return is_written || error_.set("is missing, and its default is not a value of its type");
  }

  bool try_branch(const Node& type, std::size_t index, const Json& value) {
    const std::size_t start = payload_.size();
    append_count(index);
    if (write(*type.branches[index], value)) return true;
    payload_.resize(start);
    return false;
  }

  // Some libraries name a branch without its namespace.
  std::optional<std::size_t> find_branch(const Node& type, std::string_view tag) {
    if (const auto found = type.index_of.find(Name::of(tag)); found != type.index_of.end())
      return found->second;
    for (std::size_t index = 0; index < type.branches.size() && error_.spend(); ++index) {
      if (type.branches[index]->name.simple == tag) return index;
    }
    return std::nullopt;
  }

  bool write_union(const Node& type, const Json& value) {
    std::optional<ValueError> tagged_error;
    if (!is_in_default_ && value.is_object() && value.size() == 1) {
      const auto& [tag, inner] = members_of(value).front();
      if (!error_.spend(tag.size() / 16)) return false;
      if (const std::optional<std::size_t> index = find_branch(type, tag)) {
        if (try_branch(type, *index, inner)) return true;
        tagged_error = error_;
      }
    }
    std::size_t tried_count = 0;
    for (const Fit wanted : {Fit::kExact, Fit::kConverted, Fit::kRounded}) {
      for (std::size_t index = 0; index < type.branches.size(); ++index) {
        if (wanted == Fit::kExact && !error_.spend()) return false;
        const Fit fit = fit_of(*type.branches[index], value);
        // A default belongs to the first branch that can hold it.
        if (is_in_default_ ? fit == Fit::kNone || wanted != Fit::kExact : fit != wanted) continue;
        if (try_branch(type, index, value)) return true;
        if (error_.is_final()) return false;
        ++tried_count;
      }
    }
    if (tagged_error) return error_.restore(*tagged_error);
    return tried_count == 1 ? false : mismatch(type, value);
  }

  ValueError error_;
  std::string payload_;
  std::size_t depth_ = 0;
  bool is_in_default_ = false;
};

}  // namespace

Try<std::string> encode(const Node& type, std::string_view json) {
  const auto value = gateway::parse_json(json);
  if (!value) return std::unexpected("The value is not valid JSON: " + value.error() + ".");
  return Encoder(json.size()).run(type, *value);
}

}  // namespace schema::avro
