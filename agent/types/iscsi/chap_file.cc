#include "agent/types/iscsi/chap_file.h"

#include <sys/stat.h>
#include <algorithm>
#include <array>
#include <vector>
#include "agent/base/os/text.h"
#include "agent/types/files/settings.h"
#include "ccm/base/fd.h"
#include "ccm/base/shell_quoted.h"

namespace hapair::block {

std::string ChapSecrets::stray_text() const {
  const auto is_label = [](const std::string& word) {
    constexpr std::array kLabels{"pass", "passwd", "password", "secret"};
    return std::ranges::count(kLabels, in_lower_case(word.substr(0, word.find_first_of("=:")))) > 0;
  };
  for (const std::string& word : {user, secret, target_user, target_secret}) {
    const auto begins_with = [&word](const char* quote) { return word.starts_with(quote); };
    if ((word.find_first_of("\"'") == 0 && word.back() == word.front()) ||
        std::ranges::any_of(std::array{"\u2018", "\u201a", "\u201c", "\u201d", "\u201e", "\u00ab"}, begins_with))
      return "quotes";
    if (is_label(word)) return "labels such as password=";
  }
  for (const std::string& name : {user, target_user}) {
    if (name.contains('=')) return "labels such as username=";
    if (name.ends_with(':') || name.ends_with(',') || name.ends_with(';')) return "a separator after the user's name";
  }
  return {};
}

std::expected<ChapSecrets, std::string> read_chap_file(const std::string& path) {
  constexpr std::size_t kShortestSecret = 12;  // RFC 7143, 9.2.1
  constexpr std::size_t kLongestWord = 255;
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
  if (path.empty()) return ChapSecrets();
  const auto text = read_file(path, 4096);
  if (!text) return std::unexpected(text.error());
  if (struct stat info{}; ::stat(path.c_str(), &info) != 0 || (info.st_mode & (S_IRWXG | S_IRWXO)) != 0)
    return std::unexpected(path + " can be read by other users; run: chmod 600 " + shell_quoted(path));
  if (text->contains('\0')) return std::unexpected(path + " has zero bytes, as UTF-16 does; save it as UTF-8");
  const std::vector<std::string> lines =
      files::entries_of(text->substr(text->starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0));
  std::vector<std::string> words;
  bool valid = lines.size() == 1 || lines.size() == 2;
  for (const std::string& line : lines) {
    const std::vector<std::string> pair = files::split_trimmed(line, " \t");
    // LIO takes a value that begins with NULL for none.
    const auto fits = [](const std::string& word) { return word.size() <= kLongestWord && !word.starts_with("NULL"); };
    valid &= pair.size() == 2 && pair[1].size() >= kShortestSecret && std::ranges::all_of(pair, fits);
    words.insert(words.end(), pair.begin(), pair.end());
  }
  words.resize(4);
  if (!valid || words[1] == words[3])
    return std::unexpected(path +
                           " must have the line \"USER SECRET\", with a secret of 12 to 255 characters, and at "
                           "most a second such line with another secret for the target");
  return ChapSecrets{words[0], words[1], words[2], words[3]};
}

}  // namespace hapair::block
