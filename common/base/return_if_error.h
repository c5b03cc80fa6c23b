// Passes the error of a std::expected to the caller. The argument is evaluated once, and its error
// is moved if it is a temporary. A coroutine uses the second spelling.
//
//   const auto topic = co_await client.topic(name);
//   CO_RETURN_IF_ERROR(topic);
#pragma once

#include <expected>
#include <utility>

#define RETURN_IF_ERROR(...) MOLDAU_PASS_ERROR(return, __VA_ARGS__)
#define CO_RETURN_IF_ERROR(...) MOLDAU_PASS_ERROR(co_return, __VA_ARGS__)

#define MOLDAU_PASS_ERROR(keyword, ...)                                                      \
  do {                                                                                       \
    if (auto&& passed_result = (__VA_ARGS__); !passed_result)                                \
      keyword std::unexpected(std::forward<decltype(passed_result)>(passed_result).error()); \
  } while (false)
