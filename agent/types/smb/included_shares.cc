#include "agent/types/smb/included_shares.h"

#include <fmt/core.h>
#include <filesystem>
#include <sstream>
#include "agent/base/os/text.h"
#include "ccm/base/fd.h"

namespace hapair::files {
namespace {

// Samba reads a relative path from the root.
std::string fixed_folder(const std::string& path) {
  if (path.empty() || path.starts_with('%')) return {};
  const std::size_t variable = path.find('%');
  const std::string fixed = variable == std::string::npos ? path : path.substr(0, path.rfind('/', variable) + 1);
  std::string folder = (std::filesystem::path("/") / fixed).lexically_normal();
  if (folder.size() > 1 && folder.ends_with('/')) folder.pop_back();
  return folder;
}

}  // namespace

std::vector<IncludedShare> included_shares(const SmbServer& server, const SmbInclude& include) {
  std::vector<IncludedShare> shares;
  for (auto& [name, lines, values] : effective_sections(include.parsed)) {
    const std::string title = in_lower_case(name);
    const bool is_own = own_share(server, name) != nullptr;
    const std::string path = values["path"];
    const bool has_files = (!path.empty() || title == "homes") && values["available"] != "No" &&
                           values["printable"] != "Yes" && values["msdfsproxy"].empty();
    if (title == "global" || is_own || !has_files) continue;
    std::string known = path.empty() ? "%H" : path;
    if (const std::string& homes = values["templatehomedir"];
        known.starts_with("%H") && !server.realm.empty() && !homes.empty())
      known.replace(0, 2, homes);
    shares.push_back({name, path, fixed_folder(known),
                      !known.contains('%') && values["preexec"].empty() && values["rootpreexec"].empty()});
  }
  return shares;
}

std::string included_shares_file(const std::string& netns) { return "/run/hapair-smb/" + netns + ".shares"; }

std::string included_shares_text(const std::vector<IncludedShare>& shares) {
  std::string text;
  for (const IncludedShare& share : shares)
    text += fmt::format("{1}{0}{2}{0}{3}{0}", '\0', share.name, share.path, share.folder);
  return text;
}

std::vector<IncludedShare> saved_included_shares(const Settings& settings) {
  constexpr std::size_t kLargestBytes = std::size_t{16} << 20U;
  if (settings("include").empty()) return {};
  std::istringstream text(read_file(included_shares_file(settings("netns")), kLargestBytes).value_or(""));
  std::vector<IncludedShare> shares;
  for (IncludedShare share; std::getline(text, share.name, '\0') && std::getline(text, share.path, '\0') &&
                            std::getline(text, share.folder, '\0');)
    shares.push_back(share);
  return shares;
}

}  // namespace hapair::files
