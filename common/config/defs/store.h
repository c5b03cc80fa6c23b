// Lets a row of a *_defs.cc file name the struct member that receives its value, as in `.store =
// to<&BrokerConfig::connections_max>`. Only this folder uses it.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "common/config/def.h"
#include "common/config/number.h"

namespace config {

// The address of this variable identifies a struct.
template <class Struct>
inline constexpr char kStructTag = 0;

inline void read_into(std::string& out, std::string_view text) { out = text; }
inline void read_into(std::vector<std::string>& out, std::string_view text) {
  out = split_list(text);
}
inline void read_into(bool& out, std::string_view text) { out = text == "true"; }
template <class Number>
  requires std::is_arithmetic_v<Number>
void read_into(Number& out, std::string_view text) {
  out = number<Number>(text);
}
template <class Value>
void read_into(std::optional<Value>& out, std::string_view text) {
  read_into(out.emplace(), text);
}

template <class>
struct StructOf;
template <class Struct, class Value>
struct StructOf<Value Struct::*> {
  using Type = Struct;
};

template <auto member>
void store_member(void* into, std::string_view text) {
  read_into(static_cast<StructOf<decltype(member)>::Type*>(into)->*member, text);
}
template <auto member>
inline constexpr Store to = {&kStructTag<typename StructOf<decltype(member)>::Type>,
                             &store_member<member>};

// Fills every member that a row of `resource` names. `value_of(def)` returns the effective value
// after parsing, or nothing if it is null.
template <class Struct, class ValueOf>
void fill(Struct& into, Resource resource, ValueOf value_of) {
  for (const Def& def : defs(resource)) {
    if (def.store.of != &kStructTag<Struct>) continue;
    if (const std::optional<std::string> value = value_of(def)) def.store.set(&into, *value);
  }
}

}  // namespace config
