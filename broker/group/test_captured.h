// Reads the records that Apache Kafka wrote to __consumer_offsets, for tests. A line of such a file
// has a key and a value in hex, or "-" for a tombstone.
#pragma once

#include <gtest/gtest.h>

#include <cstddef>
#include <fstream>
#include <string>
#include <vector>

#include "broker/group/requests.h"

namespace broker::group::testing {

inline std::vector<Record> captured_records(const std::string& file) {
  const auto bytes_of = [](const std::string& hex) {
    base::Bytes out;
    for (std::size_t i = 0; i + 1 < hex.size(); i += 2) {
      out.push_back(static_cast<std::byte>(std::stoi(hex.substr(i, 2), nullptr, 16)));
    }
    return out;
  };
  std::ifstream in("testdata/kafka-4.3.1/" + file);
  std::vector<Record> out;
  for (std::string key, value; in >> key >> value;) {
    Record& record = out.emplace_back(Record{.key = bytes_of(key), .value = std::nullopt});
    if (value != "-") record.value = bytes_of(value);
  }
  EXPECT_GT(out.size(), 10U) << file;
  return out;
}

}  // namespace broker::group::testing
