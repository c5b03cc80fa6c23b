#include "operator/types/json.h"

#include <utility>

namespace kube {

const Json* find(const Json& from, Path path) {
  const Json* at = &from;
  for (const std::string_view name : path) {
    if (!at->is_object()) return nullptr;
    const auto it = at->find(name);
    if (it == at->end()) return nullptr;
    at = &*it;
  }
  return at;
}

std::string text_at(const Json& from, Path path, std::string_view otherwise) {
  const Json* at = find(from, path);
  return at && at->is_string() ? *at->get_ptr<const std::string*>() : std::string(otherwise);
}

std::int64_t number_at(const Json& from, Path path, std::int64_t otherwise) {
  const Json* at = find(from, path);
  return at && at->is_number_integer() ? at->get<std::int64_t>() : otherwise;
}

bool flag_at(const Json& from, Path path, bool otherwise) {
  const Json* at = find(from, path);
  return at && at->is_boolean() ? at->get<bool>() : otherwise;
}

const Json& list_at(const Json& from, Path path) {
  static const Json kNone = Json::array();
  const Json* at = find(from, path);
  return at && at->is_array() ? *at : kNone;
}

const Json& object_at(const Json& from, Path path) {
  static const Json kNone = Json::object();
  const Json* at = find(from, path);
  return at && at->is_object() ? *at : kNone;
}

void put(Json& into, Path path, Json value) {
  Json* at = &into;
  for (const std::string_view name : path) {
    if (!at->is_object()) *at = Json::object();
    at = &(*at)[std::string(name)];
  }
  *at = std::move(value);
}

bool is_within(const Json& want, const Json& have) {
  if (want.is_object()) {
    if (!have.is_object()) return false;
    for (const auto& [name, value] : want.items()) {
      const auto it = have.find(name);
      if (it == have.end() || !is_within(value, *it)) return false;
    }
    return true;
  }
  if (want.is_array()) {
    if (!have.is_array() || want.size() != have.size()) return false;
    for (std::size_t i = 0; i < want.size(); ++i) {
      if (!is_within(want[i], have[i])) return false;
    }
    return true;
  }
  return want == have;
}

void overlay(Json& into, const Json& more) {
  const auto name_of = [](const Json& item) {
    return text_at(item, {"mountPath"}, text_at(item, {"name"}));
  };
  if (into.is_object() && more.is_object()) {
    for (const auto& [name, value] : more.items()) overlay(into[name], value);
  } else if (into.is_array() && more.is_array() && !into.empty() && !name_of(into[0]).empty()) {
    for (const Json& item : more) {
      const auto same = std::find_if(into.begin(), into.end(), [&](const Json& each) {
        return name_of(each) == name_of(item);
      });
      overlay(same == into.end() ? into.emplace_back() : *same, item);
    }
  } else {
    into = more;
  }
}

// 64-bit FNV-1a.
std::string hash_of(const Json& value) {
  std::uint64_t hash = 0xcbf29ce484222325ULL;
  for (const char c : value.dump(-1, ' ', false, Json::error_handler_t::replace)) {
    hash = (hash ^ static_cast<unsigned char>(c)) * 0x100000001b3ULL;
  }
  std::string out;
  for (int shift = 60; shift >= 0; shift -= 4) out += "0123456789abcdef"[(hash >> shift) & 15];
  return out;
}

}  // namespace kube
