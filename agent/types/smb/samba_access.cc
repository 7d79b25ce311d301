#include "agent/types/smb/samba_access.h"

#include <algorithm>
#include <utility>
#include "agent/base/os/text.h"
#include "agent/types/smb/include_rules.h"
#include "ccm/base/join.h"

namespace hapair::files {
namespace {

std::string quoted_names(const std::vector<std::string>& names) {
  return names.empty() ? "" : "\"" + joined(names, "\" \"") + "\"";
}

std::string list_setting(const std::string& name, const std::string& value) {
  return std::string(trimmed(name + " = " + value)) + "\n";
}

std::string host_lists(const SambaSection& section) {
  return list_setting("hosts allow", section.value("hostsallow")) +
         list_setting("hosts deny", section.value("hostsdeny"));
}

bool has_host_list(const SambaSection& section) {
  return std::ranges::any_of(section.values, [](const auto& setting) { return is_host_list(setting.first); });
}

}  // namespace

bool is_host_list(const std::string& name) {
  return is_one_of(name, {"hostsallow", "allowhosts", "hostsdeny", "denyhosts"});
}

bool needs_three_host_lists(const SambaSections& written) {
  const auto has_one = [&written](bool global) {
    return std::ranges::any_of(
        written, [global](const SambaSection& each) { return each.is_global() == global && has_host_list(each); });
  };
  return has_one(true) && has_one(false);
}

SambaAccess::SambaAccess(const SambaSections& written, SambaSections effective, std::string clients,
                         std::string strangers)
    : included_(std::move(effective)),
      clients_(std::move(clients)),
      strangers_(std::move(strangers)),
      complete_(!has_unseen_settings(written)),
      takes_server_lists_(!clients_.empty()) {}

// Samba replaces the path of IPC$, through which clients list the shares.
std::string SambaAccess::of_server() const {
  if (!takes_server_lists_) return {};
  return list_setting("hosts allow", clients_) + list_setting("hosts deny", "") +
         (has_host_list(included_.front()) ? "[IPC$]\npath = /tmp\n" + host_lists(included_.front()) : "");
}

std::string SambaAccess::of_own_share(const SmbShare& share) const {
  std::vector<std::string> admitted = share.users;
  if (!admitted.empty()) admitted.insert(admitted.end(), share.writers.begin(), share.writers.end());
  const SambaSection* extension = find_section(included_, share.name);
  SambaSection section = extension != nullptr ? *extension : included_.front();
  if (!complete_)
    return (admitted.empty() ? "" : list_setting("valid users", quoted_names(admitted))) +
           list_setting("write list", quoted_names(share.writers)) + moved_host_lists(section);
  section.values["readonly"] = share.read_only ? "Yes" : "No";
  section.values["writelist"] = quoted_names(share.writers);
  if (!admitted.empty()) section.values["validusers"] = quoted_names(admitted);
  return of_included_share(section);
}

std::string SambaAccess::of_included_share(const SambaSection& share) const {
  if (!complete_) return moved_host_lists(share);
  const std::string moved = moved_host_lists(share);
  return list_setting("valid users", share.value("validusers")) +
         list_setting("invalid users", std::string(trimmed(share.value("invalidusers") + " " + strangers_))) +
         list_setting("read list", share.value("readonly") == "No" ? share.value("readlist") : kEveryUser) +
         list_setting("write list", share.value("writelist")) + (moved.empty() ? host_lists(share) : moved);
}

// A share that has lists of its own cannot take the global ones too, so it admits nobody.
std::string SambaAccess::moved_host_lists(const SambaSection& share) const {
  if (!takes_server_lists_ || !has_host_list(included_.front())) return {};
  const SambaSection& global = included_.front();
  const auto is_own = [&](const char* list) {
    return !share.value(list).empty() && share.value(list) != global.value(list);
  };
  return !is_own("hostsallow") && !is_own("hostsdeny") ? host_lists(global) : "hosts allow = 127.0.0.1\nhosts deny =\n";
}

}  // namespace hapair::files
