#include "common/host/unused_code.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <sstream>
#include <string>

namespace host {
namespace {

std::string mapping(const std::string& head, int anonymous_kb = 0, int swapped_kb = 0) {
  return head + "\nRss:  64 kB\nAnonymous:  " + std::to_string(anonymous_kb) +
         " kB\nSwap:  " + std::to_string(swapped_kb) + " kB\nVmFlags: rd mr\n";
}

TEST(UnusedCode, LeavesOutWhatTheFileCouldNotRestore) {
  std::istringstream smaps(mapping("1000-2000 r--p 00000000 fe:00 7  /bin/a program") +
                           mapping("2000-a000 r-xp 00001000 fe:00 7  /bin/a program") +
                           mapping("a000-b000 r--p 00009000 fe:00 7  /bin/relocated", 4) +
                           mapping("b000-c000 r--p 00009000 fe:00 7  /bin/swapped", 0, 4) +
                           mapping("c000-d000 rw-p 0000a000 fe:00 7  /bin/writable") +
                           mapping("d000-e000 r-xp 00000000 00:00 0  [vdso]") +
                           mapping("e000-f000 r--p 00000000 00:00 0"));
  EXPECT_THAT(unchanged_file_mappings(smaps),
              testing::ElementsAre(AddressRange{0x1000, 0x2000}, AddressRange{0x2000, 0xa000}));
}

}  // namespace
}  // namespace host
