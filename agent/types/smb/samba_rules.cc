#include "agent/types/smb/samba_rules.h"

#include <fmt/core.h>
#include <algorithm>
#include <array>
#include <vector>
#include "agent/base/os/text.h"
#include "ccm/base/join.h"

namespace hapair::files {
namespace {

// A handle names its file by the device's number, which differs on the other node. fileid uses the device's name.
constexpr const char* kPersistentHandles = R"(durable handles = yes
persistent handles = yes
continuous availability = yes
kernel oplocks = no
kernel share modes = no
posix locking = no
fileid:algorithm = fsname
)";

// "sync always" flushes each write. The mount option sync covers the other changes, and the flush at a close the rest.
// With an oplock or a lease, a client keeps writes in its memory, and Windows drops them when its handle ends.
std::string durability_settings(bool durable) {
  return fmt::format("sync always = {0}\nstrict sync = yes\nsyncops:onclose = {0}\noplocks = {1}\n",
                     durable ? "yes" : "no", durable ? "no" : "yes");
}

// hapair's come last, because the others store their data through them.
std::string module_setting(const SmbServer& server, const std::string& given) {
  std::vector<std::string> own{"acl_xattr", "syncops"};
  if (server.macs) own.insert(own.begin(), {"fruit", "streams_xattr"});
  if (server.persistent_handles) own.emplace_back("fileid");
  std::vector<std::string> modules = split_trimmed(given, " ,\t");
  std::erase_if(modules, [&own](const std::string& name) { return std::ranges::count(own, name) > 0; });
  modules.insert(modules.end(), own.begin(), own.end());
  return "vfs objects = " + joined(modules, " ") + "\n";
}

struct IncludedSection {
  std::string title;
  std::string modules{};
  std::string module_options{};  // whole lines
};

// testparm prints [global] first, and leaves out what a share inherits from it.
std::vector<IncludedSection> sections_in(const std::string& included) {
  constexpr std::string_view kModules = "vfs objects =";
  std::vector<IncludedSection> sections{{"[global]"}};
  for (const std::string& line : split_trimmed(included, "\n")) {
    if (line.starts_with('[') && line.ends_with(']')) {
      if (line != "[global]") sections.push_back({line, sections.front().modules});
      continue;
    }
    if (line.starts_with(kModules)) sections.back().modules = line.substr(kModules.size());
    if (line.contains(" =") && line.find(':') < line.find('=')) sections.back().module_options += line + "\n";
  }
  return sections;
}

std::string include_warning(const SmbServer& server, const std::string& text) {
  constexpr std::array<std::string_view, 9> kOwnSettings{"path",      "readonly",   "writeable", "writable", "writeok",
                                                         "writelist", "browseable", "browsable", "available"};
  constexpr std::array<std::string_view, 4> kNo{"no", "false", "off", "0"};
  std::string own_share;
  for (const std::string& line : split_trimmed(text, "\n")) {
    if (line.starts_with('[')) {
      const auto share = std::ranges::find(server.shares, in_lower_case(line),
                                           [](const SmbShare& each) { return in_lower_case("[" + each.name + "]"); });
      own_share = share == server.shares.end() ? "" : share->name;
    }
    const auto [name, value] = setting_in(line);
    if (!own_share.empty() && std::ranges::count(kOwnSettings, name) > 0)
      return fmt::format("include: {} has no effect on the share {}; change it with hapair share", shown(line),
                         own_share);
    if (name == "bindinterfacesonly" && std::ranges::count(kNo, in_lower_case(value)) == 0)
      return fmt::format("include: {} has no effect, because the server has only the pool's addresses; remove it",
                         shown(line));
    if (server.durable && name == "include" && value.contains('%'))
      return fmt::format("include: hapair cannot check {}, whose shares may lose writes; name each file", shown(value));
  }
  return {};
}

}  // namespace

std::pair<std::string, std::string> setting_in(const std::string& line) {
  const std::size_t equals = line.find('=');
  if (equals == std::string::npos) return {};
  return {in_lower_case(joined(split_trimmed(line.substr(0, equals), " \t"), "")),
          std::string(trimmed(std::string_view(line).substr(equals + 1)))};
}

std::string required_settings(const SmbServer& server) {
  return durability_settings(server.durable) + module_setting(server, "") +
         (server.persistent_handles ? kPersistentHandles : "durable handles = no\n") +
         (server.macs ? "fruit:metadata = stream\nfruit:nfs_aces = no\n" : "");
}

// Samba forgets a share's "module:option" settings when its section is opened again, so they are repeated.
IncludeOverrides overrides_of_include(const SmbServer& server, const SmbInclude& include) {
  IncludeOverrides overrides;
  overrides.warning = include_warning(server, include.text);
  for (const IncludedSection& section : sections_in(include.parsed)) {
    const std::string required = module_setting(server, section.modules) +
                                 (server.durable ? durability_settings(true) + "fake oplocks = no\n" : "");
    if (overrides.global.empty()) {
      // smbd binds only at its start, which comes before the pool's addresses exist.
      overrides.global = section.title + "\nbind interfaces only = no\n" + required;
    } else {
      overrides.shares += section.title + "\n" + section.module_options + required;
    }
  }
  return overrides;
}

}  // namespace hapair::files
