#include "agent/types/type_name.h"

#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>
#include <array>
#include <filesystem>
#include "agent/types/config_words.h"

namespace hapair::agent {
namespace {

bool is_systemd_unit(std::string_view unit) {
  constexpr std::array<std::string_view, 7> kSuffixes{".service", ".socket", ".mount", ".automount",
                                                      ".target",  ".timer",  ".path"};
  const bool known = std::ranges::any_of(
      kSuffixes, [unit](std::string_view suffix) { return unit.size() > suffix.size() && unit.ends_with(suffix); });
  return known && unit.size() <= 255 && unit.front() != '-' && letters_and(unit, ":_.\\@-");
}

}  // namespace

void read_type(ccm::ConfigObject& object, const std::string& ocf_root, ResourceConfig& into) {
  into.type = object.text("type", std::nullopt);
  if (into.type.empty()) return;
  if (into.type == "scsi:reservation") {
    into.kind = ResourceKind::reservation;
    return;
  }
  if (into.type == "address") {
    into.kind = ResourceKind::address;
    return;
  }
  static const std::string kForms =
      "\"ocf:PROVIDER:AGENT\", \"systemd:UNIT\", \"address\" or \"scsi:reservation\", such as " +
      std::string("\"ocf:heartbeat:Filesystem\" or \"systemd:nfs-server.service\"");
  const std::size_t colon = into.type.find(':');
  const std::string standard = into.type.substr(0, colon);
  const std::string rest = colon == std::string::npos ? "" : into.type.substr(colon + 1);
  if (standard == "systemd" && is_systemd_unit(rest)) {
    into.kind = ResourceKind::systemd;
    into.unit = rest;
    return;
  }
  const std::size_t second = rest.find(':');
  into.provider = rest.substr(0, second);
  into.agent = second == std::string::npos ? "" : rest.substr(second + 1);
  const auto plain = [](const std::string& part) { return letters_and(part, "._-") && part.front() != '.'; };
  if (standard != "ocf" || !plain(into.provider) || !plain(into.agent)) {
    object.problems().add(object.path("type"), in_quotes(into.type), kForms);
    return;
  }
  const std::string& program = into.program = ocf_program(ocf_root, into);
  if (const std::string why = why_not_runnable(program); !why.empty()) {
    object.problems().add(
        object.path("type"), in_quotes(into.type) + ", whose agent " + program + " " + why,
        "an installed agent (Debian's resource-agents provides ocf:heartbeat:*; OCF_ROOT=" + ocf_root + ")");
  }
}

std::string ocf_program(const std::string& ocf_root, const ResourceConfig& resource) {
  const std::string name = "/resource.d/" + resource.provider + "/" + resource.agent;
  std::string usual = ocf_root + name;
  if (resource.provider != "hapair" || ::access(usual.c_str(), F_OK) == 0) return usual;
  std::error_code error;
  const auto prefix = std::filesystem::read_symlink("/proc/self/exe", error).parent_path().parent_path();
  std::string own = (prefix / "lib/ocf").string() + name;
  return ::access(own.c_str(), F_OK) == 0 ? own : usual;
}

std::string why_not_runnable(const std::string& program) {
  struct stat st{};
  if (::stat(program.c_str(), &st) != 0) return "does not exist on this node";
  if (!S_ISREG(st.st_mode)) return "is not a regular file";
  if (::access(program.c_str(), X_OK) != 0) return "is not executable";
  return "";
}

}  // namespace hapair::agent
