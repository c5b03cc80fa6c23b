#include "common/host/secret_file.h"

#include <gtest/gtest.h>

#include <filesystem>

#include "common/host/test_directory.h"

namespace host {
namespace {

// Goal: only what an editor adds is removed from a secret. Method: a mark, spaces and line ends.
TEST(SecretFile, KeepsSpacesButNotLineEnds) {
  const TestDirectory directory;
  const std::string path = directory.path() + "/secret";
  ASSERT_TRUE(write_secret(path, "\xEF\xBB\xBF a \r\n"));
  EXPECT_EQ(read_secret(path), " a ");
  ASSERT_TRUE(write_secret(path, "\n"));
  EXPECT_EQ(read_secret(path), std::unexpected(path + " is empty"));
}

// Goal: a secret is private even where a public file or an interrupted write was. Method: create
// both first.
TEST(SecretFile, IsWrittenForItsOwnerOnly) {
  using std::filesystem::perms;
  const TestDirectory directory;
  const std::string path = directory.path() + "/secret";
  ASSERT_TRUE(write_secret(path, "public", true) && write_secret(path + ".new", "draft", true));
  ASSERT_TRUE(write_secret(path, "private"));
  EXPECT_EQ(std::filesystem::status(path).permissions(), perms::owner_read | perms::owner_write);
  EXPECT_EQ(read_small_file(path), "private");
}

// Goal: an error names the file and the cause. Method: a directory, and a file that is too large.
TEST(SecretFile, ErrorsNameTheCause) {
  const TestDirectory directory;
  const std::string path = directory.path() + "/large";
  EXPECT_EQ(read_small_file(directory.path()),
            std::unexpected("cannot read " + directory.path() + ": Is a directory"));
  ASSERT_TRUE(write_secret(path, ""));
  std::filesystem::resize_file(path, (4U << 20U) + 1);
  EXPECT_TRUE(read_small_file(path) == std::unexpected("cannot read " + path + ": File too large"));
  EXPECT_FALSE(write_secret(directory.path() + "/missing/file", "a"));
}

}  // namespace
}  // namespace host
