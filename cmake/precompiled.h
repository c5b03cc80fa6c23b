// The headers that precompiled.sh compiles once. batches.py chooses the sections for each batch. A
// source still includes what it uses.
// The file is read once more for each section, on top of what is already precompiled.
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

#include "common/base/bytes.h"
#include "common/base/diag.h"
#include "common/base/text.h"
#include "common/base/time.h"
#include "common/io/task.h"

#ifdef MOLDAU_PRECOMPILE_TESTS
#include <gmock/gmock.h>
#endif

#ifdef MOLDAU_PRECOMPILE_CLUSTER
#include "common/client/client.h"
#include "common/config/broker_config.h"
#include "common/meta/apply.h"
#include "common/meta/image.h"
#include "proto/methods.h"
#endif

#ifdef MOLDAU_PRECOMPILE_BROKER
#include "broker/broker.h"
#include "broker/hosting/hosting.h"
#include "broker/membership/controller_client.h"
#include "broker/node/node.h"
#include "broker/partition/partition.h"
#endif

#ifdef MOLDAU_PRECOMPILE_GROUPS
#include "broker/group/group_coordinator.h"
#endif

#ifdef MOLDAU_PRECOMPILE_COORDINATORS
#include "broker/coordination/group_coordinators.h"
#include "broker/coordination/share_coordinators.h"
#include "broker/coordination/txn_coordinators.h"
#endif

#ifdef MOLDAU_PRECOMPILE_GATEWAY
#include "gateway/api/router.h"
#endif

#ifdef MOLDAU_PRECOMPILE_OPERATOR
#include "operator/plan/cluster/cluster.h"
#endif

#ifndef MOLDAU_PRECOMPILED_TEMPLATES
#define MOLDAU_PRECOMPILED_TEMPLATES
// These functions are never called. They make the compiler instantiate common templates once.
template <class Json>
std::string instantiate_json(const std::string& text) {
  Json json = {{"a", text}, {"b", 1}, {"c", true}, {"d", std::int64_t{1}}, {"e", Json::array()}};
  json[text].push_back(Json::parse(text));
  return json == json.at(text) ? json.dump() : json.template get<std::string>();
}

inline std::string instantiate_common_templates(const std::string& text) {
  std::map<std::string, std::string> map{{text, text + "."}};
  std::vector<std::string> texts{map[text], std::to_string(text.size())};
  texts.push_back(std::optional(text).value_or(""));
#ifdef MOLDAU_PRECOMPILE_TESTS
  EXPECT_EQ(texts, texts);
  EXPECT_EQ(texts.size(), 1U);
  EXPECT_THAT(text, testing::HasSubstr(""));
#endif
  return instantiate_json<nlohmann::json>(text) + instantiate_json<nlohmann::ordered_json>(text);
}
#endif
