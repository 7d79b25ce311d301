#include "agent/types/setup/client_guide.h"

#include <fmt/core.h>
#include <algorithm>

namespace hapair::cli {

std::string shell_prompt(std::string_view question, std::string_view variables) {
  return fmt::format("printf '{}: ' && read -r {}", question, variables);
}

std::string unc_host(std::string address) {
  if (!address.contains(':')) return address;
  std::ranges::replace(address, ':', '-');
  return address + ".ipv6-literal.net";
}

// PowerShell also takes the typographic single quotes for quotes.
std::string powershell_quoted(std::string_view text) {
  constexpr std::array<std::string_view, 5> kQuotes{"'", "\u2018", "\u2019", "\u201a", "\u201b"};
  std::string quoted = "'";
  for (; !text.empty(); text.remove_prefix(1)) {
    for (const std::string_view quote : kQuotes) {
      if (text.starts_with(quote)) quoted += quote;
    }
    quoted += text.front();
  }
  return quoted + "'";
}

void add_hypervisor_timeouts(const ClientRequest& request, ClientGuide& guide) {
  constexpr std::int64_t kUsualPathsDownS = 140;
  if (request.kind == ClientKind::esxi)
    guide.steps.push_back(fmt::format("esxcli system settings advanced set --option /Misc/APDTimeout --int-value {}",
                                      std::max(request.timeout_s, kUsualPathsDownS)));
  guide.steps.push_back(fmt::format("# In each Linux guest, let a udev rule set /sys/block/sd*/device/timeout to {}.",
                                    request.timeout_s));
  guide.steps.push_back(
      fmt::format(R"(# In each Windows guest, set TimeOutValue in HKLM\SYSTEM\CurrentControlSet\Services\Disk to {}.)",
                  request.timeout_s));
}

}  // namespace hapair::cli
