#include "agent/types/smb/samba_access.h"

#include <utility>
#include "agent/base/os/text.h"
#include "ccm/base/join.h"

namespace hapair::files {
namespace {

std::string quoted_names(const std::vector<std::string>& names) {
  return names.empty() ? "" : "\"" + joined(names, "\" \"") + "\"";
}

std::string list_setting(const std::string& name, const std::string& value) {
  return std::string(trimmed(name + " = " + value)) + "\n";
}

}  // namespace

SambaAccess::SambaAccess(SambaSections included, bool complete, std::string strangers)
    : included_(std::move(included)), complete_(complete), strangers_(std::move(strangers)) {}

// With both lists, Samba admits a host unless it is denied and not allowed. So they cannot simply stand beside ours.
std::string SambaAccess::of_server(const std::string& clients) const {
  if (!complete_ || clients.empty()) return {};
  const std::string allowed = included_.front().value("hostsallow");
  const std::string denied = included_.front().value("hostsdeny");
  std::string list = clients;
  if (!allowed.empty() || !denied.empty()) list += " EXCEPT " + (denied.empty() ? "ALL" : denied);
  if (!allowed.empty()) list += " EXCEPT " + allowed;
  return list_setting("hosts allow", list) + list_setting("hosts deny", "");
}

std::string SambaAccess::of_own_share(const SmbShare& share) const {
  std::vector<std::string> admitted = share.users;
  if (!admitted.empty()) admitted.insert(admitted.end(), share.writers.begin(), share.writers.end());
  if (!complete_)
    return (admitted.empty() ? "" : list_setting("valid users", quoted_names(admitted))) +
           list_setting("write list", quoted_names(share.writers));
  const SambaSection* extension = find_section(included_, share.name);
  SambaSection section = extension != nullptr ? *extension : included_.front();
  section.values["readonly"] = share.read_only ? "Yes" : "No";
  section.values["writelist"] = quoted_names(share.writers);
  if (!admitted.empty()) section.values["validusers"] = quoted_names(admitted);
  return of_included_share(section);
}

std::string SambaAccess::of_included_share(const SambaSection& share) const {
  if (!complete_) return {};
  return list_setting("valid users", share.value("validusers")) +
         list_setting("invalid users", std::string(trimmed(share.value("invalidusers") + " " + strangers_))) +
         list_setting("read list", share.value("readonly") == "No" ? share.value("readlist") : kEveryUser) +
         list_setting("write list", share.value("writelist")) + list_setting("hosts allow", share.value("hostsallow")) +
         list_setting("hosts deny", share.value("hostsdeny"));
}

}  // namespace hapair::files
