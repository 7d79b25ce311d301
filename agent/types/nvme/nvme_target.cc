#include "agent/types/nvme/nvme_target.h"

#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>
#include <cerrno>
#include <chrono>
#include "agent/base/os/folders.h"
#include "agent/types/block/backing_disks.h"
#include "ccm/base/fd.h"
#include "ccm/base/lock_file.h"
#include "ccm/base/port_eviction.h"

namespace hapair::block {
namespace {

const std::string kNvmet = "/sys/kernel/config/nvmet";
const std::string kHosts = kNvmet + "/hosts/";
const std::string kPorts = kNvmet + "/ports/";
const std::string kSubsystems = kNvmet + "/subsystems/";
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

// The kernel starts to listen when the first subsystem is linked. An RDMA adapter learns of a new address a moment
// late.
Outcome link_to_port(const std::string& nqn, const std::string& port) {
  constexpr int kLinkTries = 250;
  constexpr useconds_t kLinkPauseUs = 20'000;
  const std::string ip = value_in(port + "/addr_traddr");
  const std::string transport = value_in(port + "/addr_trtype");
  const std::string link = port + "/subsystems/" + nqn;
  Configfs linking;
  for (int tries = 0; tries < kLinkTries; ++tries, ::usleep(kLinkPauseUs)) {
    linking = Configfs();
    linking.link(kSubsystems + nqn, link);
    if (linking.ok()) return {};
    if (tries == 0 && transport == "tcp") free_port(ip + ":" + value_in(port + "/addr_trsvcid"));
  }
  return std::unexpected("nvmet cannot listen on " + ip + " over " + transport + ": " + linking.outcome().error());
}

// Held while a running subsystem is away from its ports, so that their monitors do not take that for a failure.
// Access must end even without it.
Fd lock_ports() { return lock_file("/run/hapair-nvme.lock", std::chrono::seconds(10), "").value_or(Fd()); }

}  // namespace

NvmeSubsystem::NvmeSubsystem(Target target) : target_(std::move(target)), folder_(kSubsystems + target_.name) {}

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

// nvmet checks its list only when a host connects, and cannot disconnect a single one. So the subsystem leaves its
// ports for a moment, and the other hosts reconnect as after a move. It leaves first: if this process dies, the ports
// fail, whereas nothing would show that a removed host is still connected.
void NvmeSubsystem::revoke_hosts(Configfs& fs) const {
  std::vector<std::string> removed = links_in(folder_ + "/allowed_hosts");
  std::erase_if(removed, [this](const std::string& host) { return std::ranges::count(target_.hosts, host) > 0; });
  if (removed.empty() && (target_.open || value_in(folder_ + "/attr_allow_any_host") != "1")) return;
  const Fd lock = lock_ports();
  std::vector<std::string> ports;
  for (const std::string& id : target_.open ? std::vector<std::string>() : folders_in(kPorts)) {
    const std::string link = (kPorts + id).append("/subsystems/").append(target_.name);
    if (!path_exists(link)) continue;
    fs.remove(link);
    ports.push_back(kPorts + id);
  }
  for (const std::string& host : removed) remove_host(fs, folder_, host);
  fs.set(folder_ + "/attr_allow_any_host", "0");
  for (const std::string& port : ports) {
    if (const Outcome linked = link_to_port(target_.name, port); !linked) fs.fail(linked.error());
  }
}

void NvmeSubsystem::apply_hosts(Configfs& fs) const {
  fs.set(folder_ + "/attr_allow_any_host", target_.open ? "1" : "0");
  for (const std::string& host : target_.hosts) {
    fs.make(kHosts + host);
    fs.link(kHosts + host, folder_ + "/allowed_hosts/" + host);
  }
}

Outcome NvmeSubsystem::apply() const {
  if (Outcome loaded = load_module("nvmet"); !loaded) return loaded;
  Configfs fs;
  revoke_hosts(fs);
  const auto opened = open_disks(target_.disks);
  if (!opened) return std::unexpected(opened.error());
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
  if (folder.empty()) return State::absent;
  const std::string link = folder + "/subsystems/" + port_.nqn;
  if (path_exists(link)) return State::serving;
  const Fd lock = lock_ports();
  return path_exists(link) ? State::serving : State::absent;
}

Outcome NvmeListener::apply() const {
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
  return fs.ok() ? link_to_port(port_.nqn, folder) : fs.outcome();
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
