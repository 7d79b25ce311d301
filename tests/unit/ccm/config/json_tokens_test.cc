#include "ccm/config/json_tokens.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <vector>

#include "ccm/config/accepted_config.h"
#include "tests/unit/ccm/temp_folder.h"

namespace hapair::ccm {
namespace {

std::vector<std::string_view> tokens_of(std::string_view text) {
  std::vector<std::string_view> tokens;
  for (Token token = next_token(text, 0); !token.text.empty(); token = next_token(text, token.end()))
    tokens.push_back(token.text);
  return tokens;
}

TEST(JsonTokens, LeaveOutCommentsButNotTheirMarksInAString) {
  EXPECT_THAT(tokens_of("\xEF\xBB\xBF{ # a\n\"k\\\"#//\": [1.5/* ] */,true] // b\r\n}"),
              testing::ElementsAre("{", R"("k\"#//")", ":", "[", "1.5", ",", "true", "]", "}"));
}

TEST(JsonTokens, FindTheRunDirOfABrokenFileOutsideItsComments) {
  const TempFolder folder;
  for (const char* text :
       {R"({ /* "run_dir": "/old", */ "run_dir": "/new" )",
        "{ \"pair\": \"a\", // \"run_dir\": \"/old\"\n \"run_dir\": \"/new\"",
        "{ \"pair\": \"unclosed,\n \"run_dir\": \"/new\" }", R"({ /* unclosed "run_dir": "\/new" })"}) {
    std::ofstream(folder / "hapair.json") << text;
    EXPECT_EQ(run_dir_named_in(folder / "hapair.json"), "/new") << text;
  }
}

}  // namespace
}  // namespace hapair::ccm
