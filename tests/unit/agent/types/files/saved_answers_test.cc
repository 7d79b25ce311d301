#include "agent/types/files/saved_answers.h"

#include <fcntl.h>
#include <gtest/gtest.h>

#include "tests/unit/agent/temp_folder.h"

namespace hapair::files {
namespace {

using namespace std::string_literals;

std::string answer_with(const std::string& id, const std::string& lifetime) {
  return id + "\x81\x80\0\1\0\1\0\0\0\0\1H\0\0\1\0\1\xc0\x0c\0\1\0\1"s + lifetime + "\0\4\xc0\0\2\5"s;
}

TEST(SavedAnswers, AreStoredWithoutIdAndLifetimeAndCheckedWhenRead) {
  const test::TempFolder folder;
  const SavedAnswers saved(Fd(::open(folder.path().c_str(), O_RDONLY | O_CLOEXEC)));
  const DnsQuestion question{"h", 1};
  const std::string stored = answer_with("\0\0"s, "\0\0\0\0"s);
  saved.save(question, answer_with("ab", "\0\0\1\2"s));
  EXPECT_EQ(test::content_of(folder / "1-h"), stored);
  EXPECT_EQ(saved.find(question), stored);
  folder.write("1-other", stored);
  EXPECT_EQ(saved.find({"other", 1}), std::nullopt);
  for (std::size_t length = 0; length < stored.size(); ++length) {
    folder.write("1-h", stored.substr(0, length));
    EXPECT_EQ(saved.find(question), std::nullopt);
  }
  saved.forget(question);
  EXPECT_FALSE(std::filesystem::exists(folder / "1-h"));
}

}  // namespace
}  // namespace hapair::files
