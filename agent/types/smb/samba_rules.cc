#include "agent/types/smb/samba_rules.h"

#include <fmt/core.h>
#include <algorithm>
#include <vector>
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

// sanoid's names, such as autosnap_2026-05-01_12:00:00_hourly. Samba ignores what follows the time.
constexpr const char* kPreviousVersions = R"(shadow:snapdir = .zfs/snapshot
shadow:snapdirseverywhere = yes
shadow:snapprefix = ^autosnap
shadow:delimiter = _
shadow:format = _%Y-%m-%d_%H:%M:%S
shadow:sort = desc
)";

// The mount option sync flushes each change, and the flush at a close the rest. "sync always" would flush each write a
// second time, so it is only for other mounts.
// With an oplock or a lease, a client keeps writes in its memory, and Windows drops them when its handle ends.
std::string durability_settings(const SmbServer& server) {
  return fmt::format("sync always = {}\nstrict sync = yes\nsyncops:onclose = {}\noplocks = {}\n",
                     server.durable && !server.mounts_flush ? "yes" : "no", server.durable ? "yes" : "no",
                     server.durable ? "no" : "yes");
}

// hapair's come last, because the others store their data through them.
std::string module_setting(const SmbServer& server, const std::string& given, bool windows_acls) {
  std::vector<std::string> modules = split_trimmed(given, " ,\t");
  std::vector<std::string> own{"syncops"};
  if (windows_acls || std::ranges::count(modules, "acl_xattr") > 0) own.insert(own.begin(), "acl_xattr");
  if (server.previous_versions) own.insert(own.begin(), "shadow_copy2");
  if (server.macs) own.insert(own.begin(), {"fruit", "streams_xattr"});
  if (server.persistent_handles) own.emplace_back("fileid");
  std::erase_if(modules, [&own](const std::string& name) { return std::ranges::count(own, name) > 0; });
  modules.insert(modules.end(), own.begin(), own.end());
  return "vfs objects = " + joined(modules, " ") + "\n";
}

// The module acl_xattr turns on `inherit acls` and `dos filemode`. A new file then gets the rights of its folder,
// whatever these settings say.
bool decides_modes(const std::pair<const std::string, std::string>& setting) {
  const auto& [name, value] = setting;
  if (name == "inheritpermissions") return !is_off(value);
  if (name == "inheritacls" || name == "dosfilemode") return is_off(value);
  return is_one_of(
      name, {"createmask", "createmode", "directorymask", "directorymode", "forcecreatemode", "forcedirectorymode"});
}

// hapair adds them only to its own shares, which the global section stands for. testparm would hide a default value.
bool gets_windows_acls(const SmbServer& server, const SambaSections& written, const SambaSection& share) {
  const auto names_it = [&share](const auto& each) { return is_same_section(each.name, share.name); };
  return (share.is_global() || own_share(server, share.name) != nullptr) &&
         std::ranges::none_of(written, [&names_it](const SambaSection& section) {
           return (section.is_global() || names_it(section)) && std::ranges::any_of(section.values, decides_modes);
         });
}

std::string module_options(const SambaSection& section) {
  std::string text;
  for (const std::string& line : section.lines) {
    if (line.find(':') < line.find('=')) text += line + "\n";
  }
  return text;
}

}  // namespace

std::string required_settings(const SmbServer& server) {
  return durability_settings(server) + module_setting(server, "", true) +
         (server.persistent_handles ? kPersistentHandles : "durable handles = no\n") +
         (server.previous_versions ? kPreviousVersions : "") +
         (server.macs ? "fruit:metadata = stream\nfruit:nfs_aces = no\n" : "");
}

// Samba forgets a share's "module:option" settings when its section is opened again, so they are repeated.
IncludeOverrides overrides_of_include(const SmbServer& server, const SmbInclude& include, const SambaAccess& access) {
  IncludeOverrides overrides;
  const SambaSections written = written_sections(include.text);
  for (const SambaSection& section : effective_sections(include.parsed)) {
    const std::string required =
        module_setting(server, section.value("vfsobjects"), gets_windows_acls(server, written, section)) +
        (server.durable ? durability_settings(server) + "fake oplocks = no\n" : "");
    if (section.is_global()) {
      // smbd binds only at its start, which comes before the pool's addresses exist.
      overrides.global = "[global]\nbind interfaces only = no\n" + required;
    } else {
      overrides.shares += "[" + section.name + "]\n" + module_options(section) + required +
                          (own_share(server, section.name) != nullptr ? "" : access.of_included_share(section));
    }
  }
  return overrides;
}

}  // namespace hapair::files
