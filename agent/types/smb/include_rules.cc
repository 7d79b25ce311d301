#include "agent/types/smb/include_rules.h"

#include <algorithm>
#include "agent/base/os/text.h"
#include "agent/types/smb/samba_access.h"

namespace hapair::files {
namespace {

bool reads_unseen_settings(const std::string& name, const std::string& value) {
  if (name == "include") return value.contains('%') || is_one_of(value, {"registry"});
  return name == "configfile" || (name == "configbackend" && !is_one_of(value, {"file"})) ||
         (is_one_of(name, {"registryshares", "usersharemaxshares"}) && !is_off(value));
}

// read_include() has replaced each other `include` by its file. Only the owner has a file that is on the pool.
std::string file_objection(const std::string& name, const std::string& value, const std::string& directory) {
  if (reads_unseen_settings(name, value)) return "adds settings that hapair cannot check; put them into the file";
  if (name != "comment" && value.contains("/etc/samba/"))
    return "names a file that the pool's server does not see; move it out of /etc/samba";
  if (name == "include" && !lies_in(value, directory))
    return "names no file on this node; give the absolute path of one, or remove the line";
  return {};
}

bool changes_identity(const SmbServer& server, const std::string& name, const std::string& value) {
  if (server.realm.empty()) {
    return (name == "security" && !is_one_of(value, {"user", "auto"})) ||
           (name == "serverrole" && !is_one_of(value, {"standalone", "standalone server", "auto"}));
  }
  const auto differs = [&value](const std::string& own) { return in_lower_case(value) != in_lower_case(own); };
  return (name == "security" && differs("ads")) || (name == "realm" && differs(server.realm)) ||
         (name == "workgroup" && differs(server.workgroup)) || (name == "netbiosname" && differs(server.name)) ||
         (name == "serverrole" && !is_one_of(value, {"member", "member server", "auto"}));
}

std::string global_objection(const SmbServer& server, const std::string& name, const std::string& value) {
  if (name == "bindinterfacesonly" && !is_off(value))
    return "cannot apply, because the server listens on all of the pool's addresses; remove it, and give the pool only "
           "the addresses that it should serve";
  if (name == "smbports" && std::ranges::count(split_trimmed(value, " ,\t"), "445") == 0)
    return "leaves out the port 445, on which hapair monitors the server; add that, or remove the line";
  const bool moves_passwords =
      name == "passdbbackend" && (in_lower_case(value).starts_with("smbpasswd") || value.starts_with("tdbsam:"));
  if (moves_passwords || (name == "clustering" && !is_off(value)) ||
      is_one_of(name, {"privatedir", "statedirectory", "lockdirectory", "lockdir", "piddirectory", "rootdirectory",
                       "rootdir", "root"}))
    return "takes the server's own files out of the pool; remove it";
  if (changes_identity(server, name, value))
    return "contradicts the parameters name, realm and workgroup; remove it, and set those";
  return {};
}

std::string share_objection(const SmbShare& share, const std::string& name) {
  const bool is_own = is_one_of(name, {"path", "directory", "readonly", "writeable", "writable", "writeok", "writelist",
                                       "browseable", "browsable", "available", "copy"});
  if (!is_own && (name != "validusers" || share.users.empty())) return {};
  return "has no effect on the share " + share.name + "; change it with hapair share, or remove it from shares";
}

}  // namespace

std::vector<std::string> refused_settings(const SmbServer& server, const std::string& directory,
                                          const std::string& text) {
  std::vector<std::string> sentences;
  const SambaSections written = written_sections(text);
  const bool has_too_many_lists =
      !server.clients.empty() && std::ranges::count(server.clients, ClientHost::Kind::anyone, &ClientHost::kind) == 0 &&
      needs_three_host_lists(written);
  for (const SambaSection& section : written) {
    const SmbShare* own = own_share(server, section.name);
    for (const std::string& line : section.lines) {
      const auto [name, value] = setting_in(line);
      std::string objection = file_objection(name, value, directory);
      if (objection.empty() && section.is_global()) objection = global_objection(server, name, value);
      if (has_too_many_lists && section.is_global() && is_host_list(name))
        objection =
            "cannot apply beside both the parameter clients and a share's own list, so that share admits nobody; "
            "remove it, and put the hosts that it admits into clients";
      if (objection.empty() && own != nullptr) objection = share_objection(*own, name);
      if (!objection.empty()) sentences.push_back(shown(line) + " " + objection);
    }
  }
  return sentences;
}

bool has_unseen_settings(const SambaSections& written) {
  return std::ranges::any_of(written, [](const SambaSection& section) {
    return std::ranges::any_of(section.lines, [](const std::string& line) {
      const auto [name, value] = setting_in(line);
      return reads_unseen_settings(name, value);
    });
  });
}

std::string refused_settings_file(const std::string& netns) { return "/run/hapair-smb/" + netns + ".refused"; }

}  // namespace hapair::files
