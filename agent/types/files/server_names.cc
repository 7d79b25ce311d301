#include "agent/types/files/server_names.h"

#include <unistd.h>
#include <filesystem>
#include "agent/base/os/folders.h"
#include "agent/types/files/name_relay.h"
#include "agent/types/files/settings.h"
#include "ccm/base/join.h"

namespace hapair::files {
namespace {

// Also follows a link whose target does not exist.
std::string target_of(std::filesystem::path path) {
  constexpr int kMostLinks = 8;
  std::error_code ignored;
  for (int links = 0; links < kMostLinks && std::filesystem::is_symlink(path, ignored); ++links)
    path = path.parent_path() / std::filesystem::read_symlink(path, ignored);
  return std::filesystem::weakly_canonical(path, ignored);
}

}  // namespace

std::string relayed_resolv_conf(const std::string& node_file, const std::string& host_name) {
  std::string text = "nameserver 127.0.0.1\n";
  std::string search = host_name.contains('.') ? host_name.substr(host_name.find('.') + 1) : "";
  for (const std::string& line : entries_of(node_file)) {
    std::vector<std::string> words = split_trimmed(line, " \t");
    const std::string key = words.front();
    words.erase(words.begin());
    if (key == "search" || key == "domain") search = joined(words, " ");
    for (const std::string& word : words) {
      if (key == "options" && word.starts_with("ndots:")) text += "options " + word + "\n";
    }
  }
  return text + "search " + (search.empty() ? "." : search) + "\n";
}

ServerNames::ServerNames(const ServerPlaces& places, const ServerNamespaces& namespaces)
    : places_(places),
      namespaces_(namespaces),
      resolv_conf_(relayed_resolv_conf(content_of("/etc/resolv.conf"), value_in("/proc/sys/kernel/hostname"))) {}

void ServerNames::cover_resolv_conf(Changes& changes) {
  const std::string own = std::string(kMarks) + "/resolv.conf";
  if (is_same_file("/etc/resolv.conf", own)) return;
  const std::string target = target_of("/etc/resolv.conf");
  if (path_exists(target)) {
    changes.bind(own, target);
  } else if (target.starts_with("/run/")) {
    changes.make_folder(target.substr(0, target.rfind('/')));
    changes.link(own, target);
  }
}

void ServerNames::use_relay(bool runs, Changes& changes) const {
  const std::string own = std::string(kMarks) + "/resolv.conf";
  if (content_of(own) != resolv_conf_) changes.write(own, resolv_conf_);
  cover_resolv_conf(changes);
  if (runs || !changes.ok()) return;
  changes.check(start_name_relay(
      {namespaces_.node_network().get(), namespaces_.node_mounts().get(), places_.state + "/names", kMarks}));
}

}  // namespace hapair::files
