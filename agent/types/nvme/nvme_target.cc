#include "agent/types/nvme/nvme_target.h"

#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>
#include <cerrno>
#include "agent/base/os/folders.h"
#include "agent/types/block/backing_disks.h"
#include "ccm/base/fd.h"
#include "ccm/base/port_eviction.h"

namespace hapair::block {
namespace {

const std::string kNvmet = "/sys/kernel/config/nvmet";
const std::string kHosts = kNvmet + "/hosts/";
const std::string kPorts = kNvmet + "/ports/";
// A high ID, which avoids those of manually configured ports.
constexpr int kFirstPortId = 17480;

void remove_namespace(Configfs& fs, const std::string& folder) {
  fs.set(folder + "/enable", "0");
  fs.remove(folder);
}

// Other subsystems may list the host too. The kernel then refuses to remove it.
void remove_host(Configfs& fs, const std::string& subsystem, const std::string& host) {
  fs.remove(subsystem + "/allowed_hosts/" + host);
  ::rmdir((kHosts + host).c_str());
}

// Creating a folder reserves its ID, even against another pool that starts at the same time.
std::string new_port(Configfs& fs) {
  for (int id = kFirstPortId; id <= UINT16_MAX; ++id) {
    std::string folder = kPorts + std::to_string(id);
    if (::mkdir(folder.c_str(), 0755) == 0) return folder;
    if (errno != EEXIST) break;
  }
  fs.fail(errno_text("cannot create an nvmet port"));
  return {};
}

}  // namespace

NvmeSubsystem::NvmeSubsystem(Target target)
    : target_(std::move(target)), folder_(kNvmet + "/subsystems/" + target_.name) {}

KernelTarget::State NvmeSubsystem::state() const {
  if (!path_exists(folder_)) return State::absent;
  const auto is_enabled = [this](const Disk& disk) {
    return value_in(folder_ + "/namespaces/" + std::to_string(disk.number) + "/enable") == "1";
  };
  return std::ranges::any_of(target_.disks, is_enabled) ? State::serving : State::partial;
}

void NvmeSubsystem::apply_namespaces(Configfs& fs) const {
  const std::string above = folder_ + "/namespaces/";
  std::vector<std::string> unwanted = folders_in(above);
  for (const Disk& disk : target_.disks) {
    const std::string folder = above + std::to_string(disk.number);
    if (value_in(folder + "/enable") != "1" || value_in(folder + "/device_uuid") != disk.identity) continue;
    if (!is_same_device(value_in(folder + "/device_path"), disk.device))
      fs.fail("namespace " + std::to_string(disk.number) +
              " would keep its UUID with another device; give it a new number or uuid=");
    std::erase(unwanted, std::to_string(disk.number));
  }
  fs.in_parallel(unwanted,
                 [&above](Configfs& part, const std::string& number) { remove_namespace(part, above + number); });
  for (const Disk& disk : target_.disks) {
    const std::string folder = above + std::to_string(disk.number);
    if (path_exists(folder)) {
      fs.write(folder + "/revalidate_size", "1");  // notifies the hosts if the size has changed
      continue;
    }
    if (const Outcome unclaimed = require_unclaimed(disk.device); !unclaimed) return fs.fail(unclaimed.error());
    fs.make(folder);
    fs.write(folder + "/device_path", disk.device);
    fs.write(folder + "/device_uuid", disk.identity);
    fs.write(folder + "/enable", "1");
  }
}

void NvmeSubsystem::apply_hosts(Configfs& fs) const {
  for (const std::string& host : links_in(folder_ + "/allowed_hosts")) {
    if (std::ranges::count(target_.hosts, host) == 0) remove_host(fs, folder_, host);
  }
  fs.set(folder_ + "/attr_allow_any_host", target_.open ? "1" : "0");
  for (const std::string& host : target_.hosts) {
    fs.make(kHosts + host);
    fs.link(kHosts + host, folder_ + "/allowed_hosts/" + host);
  }
}

Outcome NvmeSubsystem::apply() const {
  if (Outcome loaded = load_module("nvmet"); !loaded) return loaded;
  const auto opened = open_disks(target_.disks);
  if (!opened) return std::unexpected(opened.error());
  Configfs fs;
  fs.make(folder_);
  fs.set(folder_ + "/attr_serial", target_.serial);
  apply_namespaces(fs);
  apply_hosts(fs);
  return fs.outcome();
}

Outcome NvmeSubsystem::remove() const {
  Configfs fs;
  for (const std::string& port : folders_in(kPorts))
    fs.remove((kPorts + port).append("/subsystems/").append(target_.name));
  fs.in_parallel(folders_in(folder_ + "/namespaces"), [this](Configfs& part, const std::string& number) {
    remove_namespace(part, folder_ + "/namespaces/" + number);
  });
  for (const std::string& host : links_in(folder_ + "/allowed_hosts")) remove_host(fs, folder_, host);
  fs.remove(folder_);
  return fs.outcome();
}

std::string NvmeListener::find() const {
  for (const std::string& id : folders_in(kPorts)) {
    std::string folder = kPorts + id;
    if (value_in(folder + "/addr_traddr") == port_.ip && value_in(folder + "/addr_trsvcid") == port_.port &&
        value_in(folder + "/addr_trtype") == port_.transport)
      return folder;
  }
  return {};
}

KernelTarget::State NvmeListener::state() const {
  const std::string folder = find();
  return !folder.empty() && path_exists(folder + "/subsystems/" + port_.nqn) ? State::serving : State::absent;
}

// The kernel starts to listen when the first subsystem is linked. An RDMA adapter learns of a new address a moment
// late.
Outcome NvmeListener::apply() const {
  constexpr int kLinkTries = 250;
  constexpr useconds_t kLinkPauseUs = 20'000;
  if (Outcome loaded = load_module("nvmet_" + port_.transport); !loaded) return loaded;
  Configfs fs;
  std::string folder = find();
  if (folder.empty()) {
    folder = new_port(fs);
    fs.write(folder + "/addr_adrfam", port_.ip.contains(':') ? "ipv6" : "ipv4");
    fs.write(folder + "/addr_trtype", port_.transport);
    fs.write(folder + "/addr_trsvcid", port_.port);
    fs.write(folder + "/addr_traddr", port_.ip);
  }
  Configfs linking = fs;
  for (int tries = 0; fs.ok() && tries < kLinkTries; ++tries, ::usleep(kLinkPauseUs)) {
    linking = Configfs();
    linking.link(kNvmet + "/subsystems/" + port_.nqn, folder + "/subsystems/" + port_.nqn);
    if (linking.ok()) return {};
    if (tries == 0 && port_.transport == "tcp") free_port(port_.ip + ":" + port_.port);
  }
  return std::unexpected("nvmet cannot listen on " + port_.ip + " over " + port_.transport + ": " +
                         linking.outcome().error());
}

Outcome NvmeListener::remove() const {
  Configfs fs;
  if (const std::string folder = find(); !folder.empty()) {
    fs.remove(folder + "/subsystems/" + port_.nqn);
    if (links_in(folder + "/subsystems").empty()) fs.remove(folder);
  }
  return fs.outcome();
}

}  // namespace hapair::block
