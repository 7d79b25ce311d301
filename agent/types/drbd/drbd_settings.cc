#include "agent/types/drbd/drbd_settings.h"

#include <fmt/core.h>
#include <algorithm>
#include <array>
#include <map>
#include <sstream>
#include "agent/base/os/text.h"

namespace hapair::agent {
namespace {

struct Rule {
  const char* option;
  const char* usual;  // the kernel's default
  std::array<std::string_view, 2> allowed;
};
constexpr auto kDrbdRules = std::to_array<Rule>({
    {"protocol", "C", {"C"}},
    {"fencing", "dont-care", {"resource-and-stonith"}},
    {"allow-two-primaries", "no", {"no"}},
    {"after-sb-0pri", "disconnect", {"disconnect"}},
    {"after-sb-1pri", "disconnect", {"disconnect"}},
    {"after-sb-2pri", "disconnect", {"disconnect"}},
    {"rr-conflict", "disconnect", {"disconnect"}},
    {"always-asbp", "no", {"no"}},
    {"on-congestion", "block", {"block"}},
    {"on-io-error", "detach", {"detach", "call-local-io-error"}},
    {"disk-flushes", "yes", {"yes"}},
    {"disk-drain", "yes", {"yes"}},
    {"md-flushes", "yes", {"yes"}},
});

std::string node_section(const std::string& name, const std::string& disk, const std::string& address, int port) {
  return fmt::format("  on \"{}\" {{\n    disk \"{}\";\n    address {}:{};\n  }}\n", name, disk,
                     address.contains(':') ? "ipv6 [" + address + "]" : address, port);
}

}  // namespace

// The ping settings find a dead link in at most 4.5 s, and ride out a pause of 3 s. ko-count gives up on a
// partner's disk that hangs after 18 s.
std::string drbd_resource_file(const DrbdConfig& drbd, const std::string& host_name,
                               const std::string& authentication) {
  return fmt::format(R"(# Written by hapair prepare.
resource "{}" {{
  device {} minor {};
  meta-disk internal;
  net {{
    protocol C;
    ping-int 1;
    ping-timeout 35;
    connect-int 2;
    ko-count 3;
    verify-alg sha256;
{}  }}
  disk {{
    fencing resource-and-stonith;
    on-io-error detach;
    c-fill-target 2M;
    c-min-rate 10M;
    c-max-rate 500M;
  }}
  handlers {{
    fence-peer "{} fence-peer";
  }}
{}{}}}
)",
                     drbd.resource, drbd.device(), drbd.minor, authentication, drbd.program,
                     node_section(host_name, drbd.disk, drbd.address, drbd.port),
                     node_section("partner-of-" + host_name, drbd.partner_disk, drbd.partner_address, drbd.port));
}

std::string authentication_in(const std::string& file_text) {
  std::string lines;
  std::istringstream words(file_text);
  for (std::string word, value; words >> word;) {
    if (word.starts_with('#')) std::getline(words, value);
    if (word != "cram-hmac-alg" && word != "shared-secret") continue;
    const bool quoted = (words >> std::ws).peek() == '"';
    std::getline(words.ignore(quoted ? 1 : 0), value, quoted ? '"' : ';');
    lines += fmt::format("    {} \"{}\";\n", word, quoted ? value : trimmed(value));
  }
  return lines;
}

std::vector<std::string> unsafe_drbd_settings(const DrbdConfig& drbd, std::string_view up, std::string_view handler) {
  std::map<std::string, std::string> options;
  std::vector<std::string> minors;
  std::istringstream words{std::string(up)};
  for (std::string word; words >> word;) {
    const std::size_t equals = word.find('=');
    if (word.starts_with("--"))
      options[word.substr(2, equals - 2)] = equals == std::string::npos ? "yes" : word.substr(equals + 1);
    if (word == "new-minor") words >> word >> minors.emplace_back();
  }
  std::vector<std::string> problems;
  if (minors != std::vector{std::to_string(drbd.minor)})
    problems.push_back("it must have exactly one volume, " + drbd.device());
  for (const Rule& rule : kDrbdRules) {
    const std::string value = options.contains(rule.option) ? options[rule.option] : rule.usual;
    if (value.empty() || std::ranges::count(rule.allowed, value) == 0)
      problems.push_back(
          fmt::format("\"{0} {1}\" could lose writes; set \"{0} {2}\"", rule.option, value, rule.allowed[0]));
  }
  if (!handler.contains(drbd.program + "\\ fence-peer"))
    problems.push_back(fmt::format("its handlers must have: fence-peer \"{} fence-peer\"", drbd.program));
  return problems;
}

}  // namespace hapair::agent
