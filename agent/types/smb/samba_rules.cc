#include "agent/types/smb/samba_rules.h"

#include <fmt/core.h>
#include <algorithm>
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
  bool has_path = false;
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
    sections.back().has_path |= line.starts_with("path =");
  }
  return sections;
}

}  // namespace

std::string required_settings(const SmbServer& server) {
  return durability_settings(server.durable) + module_setting(server, "") +
         (server.persistent_handles ? kPersistentHandles : "durable handles = no\n") +
         (server.macs ? "fruit:metadata = stream\nfruit:nfs_aces = no\n" : "");
}

// Samba forgets a share's "module:option" settings when its section is opened again, so they are repeated. It also
// disables a share whose first section has no path.
IncludeOverrides overrides_of_include(const SmbServer& server, const std::string& included) {
  IncludeOverrides overrides;
  for (const IncludedSection& section : sections_in(included)) {
    const std::string required = module_setting(server, section.modules) +
                                 (server.durable ? durability_settings(true) + "fake oplocks = no\n" : "");
    const bool extends_own = !section.has_path && std::ranges::any_of(server.shares, [&](const SmbShare& share) {
      return in_lower_case("[" + share.name + "]") == in_lower_case(section.title);
    });
    if (overrides.global.empty()) {
      overrides.global = section.title + "\n" + required;
    } else {
      overrides.shares +=
          section.title + "\n" + section.module_options + required + (extends_own ? "available = yes\n" : "");
    }
  }
  return overrides;
}

}  // namespace hapair::files
