#include "agent/tools/cli/report/redaction.h"

#include <algorithm>

#include "agent/base/os/secrets.h"
#include "ccm/config/keys.h"

namespace hapair::cli {
namespace {

constexpr std::string_view kRedacted = "(redacted)";

// The options of fence agents and the parameters of resources whose values are known to be harmless.
constexpr std::string_view kHarmlessOptions =
    " ip ipaddr ipport port plug username login lanplus cipher privlvl method ssl ssl_insecure systems_uri power_wait"
    " power_timeout login_timeout shell_timeout delay password_file identity_file ipmitool_path devices"
    " cidr_netmask nic netns gateway create_netns ipv6addr device directory fstype force_unmount run_fsck vgname lvname"
    " vg_access_mode partial_activation pool md_dev mdadm_conf iqn nqn lun luns path backing_path namespaces portals"
    " initiators hosts allowed_initiators implementation transport serial chap_file clients clientspec exports fsid "
    "shares"
    " name realm workgroup idmap id_range include durable resource minor disk addresses verify_partner ";

// `path` is that of the schema, and `key` its last part.
bool is_harmless(const std::string& path, const std::string& key) {
  const std::string above = path.substr(0, path.size() - key.size());
  if (agent::names_secret(key)) return false;
  if (above == "fencing.devices[].options." || above == "pools[].resources[].parameters.")
    return kHarmlessOptions.contains(" " + key + " ");
  return ccm::find_definition(path) != nullptr;
}

void redact_below(nlohmann::json& value, const std::string& path, const std::string& key,
                  std::vector<std::string>& secrets) {
  if (value.is_object()) {
    for (const auto& [name, member] : value.items())
      redact_below(member, path.empty() ? name : std::string(path).append(".").append(name), name, secrets);
  } else if (value.is_array()) {
    const bool command = key == "program" || key.ends_with("command");
    for (std::size_t i = 0; i < value.size(); ++i)
      redact_below(value[i],
                   value[i].is_object() ? path + "[]"
                   : command && i > 0   ? "argument"
                                        : path,
                   command && i > 0 ? "argument" : key, secrets);
  } else if (const std::string text = value.is_string() ? value.get<std::string>() : value.dump();
             !is_harmless(path, key) || agent::holds_secret(text)) {
    // Other files are searched for it too, unless it is a short word or number that would match ordinary text.
    constexpr std::size_t kShortestUnknown = 8;
    if (agent::names_secret(key) || key == "argument" || text.size() >= kShortestUnknown) secrets.push_back(text);
    value = kRedacted;
  }
}

}  // namespace

std::vector<std::string> redact(nlohmann::json& config) {
  std::vector<std::string> secrets;
  for (nlohmann::json& each : config) redact_below(each, "", "", secrets);
  // A longer secret may contain a shorter one.
  std::ranges::sort(secrets, std::greater(), &std::string::size);
  return secrets;
}

std::string without_secrets(std::string text, const std::vector<std::string>& secrets) {
  constexpr std::size_t kShortest = 4;  // a shorter value would match ordinary text everywhere
  for (const std::string& secret : secrets) {
    if (secret.size() < kShortest) continue;
    const std::string quoted = nlohmann::json(secret).dump();
    for (const std::string& form : {secret, quoted.substr(1, quoted.size() - 2)}) {
      for (std::size_t at = text.find(form); at != std::string::npos; at = text.find(form, at + kRedacted.size()))
        text.replace(at, form.size(), kRedacted);
    }
  }
  return text;
}

}  // namespace hapair::cli
