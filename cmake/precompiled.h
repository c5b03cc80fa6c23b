// The headers that precompiled.sh compiles once. batches.py chooses the sections for each batch. A
// source still includes what it uses.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <charconv>
#include <chrono>
#include <cmath>
#include <coroutine>
#include <cstring>
#include <deque>
#include <expected>
#include <filesystem>
#include <fstream>
#include <functional>
#include <future>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <nlohmann/json.hpp>
#include <optional>
#include <ranges>
#include <set>
#include <span>
#include <sstream>
#include <string>
#include <thread>
#include <unordered_map>
#include <unordered_set>
#include <variant>
#include <vector>

#ifdef MOLDAU_PRECOMPILE_TESTS
#include <gmock/gmock.h>
#endif

#ifdef MOLDAU_PRECOMPILE_CLUSTER
#include "common/client/client.h"
#include "common/config/broker_config.h"
#include "common/meta/image.h"
#include "proto/methods.h"
#endif

#ifdef MOLDAU_PRECOMPILE_BROKER
#include "broker/hosting/hosting.h"
#include "broker/membership/controller_client.h"
#include "broker/node/node.h"
#include "broker/partition/partition.h"
#endif

// This function is never called. It makes the compiler instantiate the most common templates once.
inline std::string instantiate_common_templates(const std::string& text) {
  const std::map<std::string, std::string> map{{text, text + "."}};
  const std::vector<std::string> texts{map.at(text), std::to_string(text.size())};
  return nlohmann::json::parse(texts[0]).dump() + nlohmann::ordered_json::parse(texts[1]).dump();
}
