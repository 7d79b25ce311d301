// Compares text for operators with a file. UPDATE_GOLDEN=1 rewrites the file instead; review the diff.
#pragma once

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>

namespace hapair::test {

// `name` is relative to the folder of the running test's source file.
inline void expect_golden_text(const std::string& text, const std::string& name) {
  const std::filesystem::path source = testing::UnitTest::GetInstance()->current_test_info()->file();
  const std::filesystem::path path = source.parent_path() / name;
  if (std::getenv("UPDATE_GOLDEN") != nullptr) {
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << text;
  }
  std::ifstream file(path);
  ASSERT_TRUE(file) << path << " is missing; UPDATE_GOLDEN=1 creates it";
  std::ostringstream expected;
  expected << file.rdbuf();
  EXPECT_EQ(text, expected.str()) << path << " differs; UPDATE_GOLDEN=1 rewrites it";
}

}  // namespace hapair::test
