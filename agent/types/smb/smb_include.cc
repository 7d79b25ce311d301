#include "agent/types/smb/smb_include.h"

#include <fmt/core.h>
#include <sys/mman.h>
#include <unistd.h>
#include <filesystem>
#include <tuple>
#include "agent/base/os/file_trust.h"
#include "agent/types/files/child.h"
#include "ccm/base/fd.h"

namespace hapair::files {
namespace {

// The server has its own /etc/samba.
bool can_be_expanded(const std::string& path) {
  std::error_code ignored;
  return path.starts_with('/') && !path.contains('%') && !lies_in(path, "/etc/samba") &&
         std::filesystem::is_regular_file(path, ignored);
}

std::vector<std::string> files_that_root_obeys(const std::string& name, const std::string& value) {
  if (name == "include" || name == "usernamemap")
    return can_be_expanded(value) ? std::vector{value} : std::vector<std::string>();
  const bool runs =
      name == "rootpreexec" || name == "rootpostexec" || name.ends_with("script") || name.ends_with("command");
  return runs && value.starts_with('/') ? agent::scripts_in(split_trimmed(value, " \t")) : std::vector<std::string>();
}

// Without comments, and with the files that it includes in their places. The line stays for one that the server cannot
// read.
std::expected<std::string, std::string> expanded(const std::string& path, int depth,
                                                 std::vector<std::string>& distrusted) {
  constexpr int kDeepest = 10;
  constexpr std::size_t kLargestBytes = std::size_t{256} << 20U;
  if (depth > kDeepest) return std::unexpected("include: " + shown(path) + " includes itself; remove that line");
  std::string text;
  bool is_continued = false;
  for (const std::string& line : split_trimmed(read_file(path, kLargestBytes).value_or(""), "\n")) {
    if (!is_continued && (line.starts_with('#') || line.starts_with(';'))) continue;
    const auto [name, value] = setting_in(line);
    for (const std::string& file : is_continued ? std::vector<std::string>() : files_that_root_obeys(name, value)) {
      if (const auto trusted = agent::check_trusted(file); !trusted) distrusted.push_back(trusted.error());
    }
    if (is_continued || name != "include" || !can_be_expanded(value)) {
      text += line + "\n";
    } else if (const auto nested = expanded(value, depth + 1, distrusted)) {
      text += *nested;
    } else {
      return nested;
    }
    is_continued = line.ends_with('\\');
  }
  return is_continued ? text + "\n" : text;
}

}  // namespace

std::expected<SmbInclude, std::string> read_include(const std::string& path) {
  std::error_code ignored;
  if (!std::filesystem::is_regular_file(path, ignored))
    return std::unexpected("include: " + shown(path) + " does not exist on this node; copy it here");
  std::vector<std::string> distrusted;
  const auto text = expanded(path, 0, distrusted);
  if (!text) return std::unexpected(text.error());
  const Fd copy(::memfd_create("include", MFD_CLOEXEC));
  if (!copy.valid() || ::write(copy.get(), text->data(), text->size()) != std::ssize(*text))
    return std::unexpected(errno_text("cannot copy " + path));
  Child parser(
      {"testparm", "--suppress-prompt", "--skip-logic-checks", fmt::format("/proc/{}/fd/{}", ::getpid(), copy.get())});
  std::ignore = parser.wait();
  SmbInclude include{*text, parser.output(), distrusted};
  if (!include.parsed.contains("\n[global]\n"))
    return std::unexpected("Samba cannot read " + path + "; correct what testparm reports about it");
  return include;
}

}  // namespace hapair::files
