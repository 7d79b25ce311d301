#include "agent/types/iscsi/lio_target.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <set>
#include <utility>
#include "agent/base/os/folders.h"
#include "agent/types/block/backing_disks.h"
#include "agent/types/block/port_eviction.h"

namespace hapair::block {
namespace {

const std::string kLio = "/sys/kernel/config/target";
// Each LUN number has its own adapter, so that its store can be removed in parallel with the others.
constexpr unsigned long kFirstAdapter = 748000;

std::string serial_in(const std::string& store) {
  const std::string line = value_in(store + "/wwn/vpd_unit_serial");
  return line.substr(std::min(line.find(": "), line.size() - 2) + 2);
}

// LIO shows an unset value as empty, or as the word that clears it.
void set_credentials(Configfs& fs, const std::string& folder, const ChapSecrets& chap) {
  for (const auto& [name, value] : {std::pair{"/userid", chap.user},
                                    {"/password", chap.secret},
                                    {"/userid_mutual", chap.target_user},
                                    {"/password_mutual", chap.target_secret}}) {
    if (!value.empty() || !value_in(folder + name).empty()) fs.set(folder + name, value.empty() ? "NULL" : value);
  }
}

}  // namespace

LioTarget::LioTarget(Target target)
    : target_(std::move(target)),
      folder_(kLio + "/iscsi/" + target_.name),
      group_(folder_ + "/tpgt_1"),
      store_name_("hapair-" + digits_for(target_.name).substr(0, 16)) {}

std::string LioTarget::store_of(const std::string& number) const {
  return kLio + "/core/iblock_" + std::to_string(kFirstAdapter + std::stoul(number)) + "/" + store_name_ + "-" + number;
}

std::vector<std::string> LioTarget::present_luns() const {
  std::set<std::string> numbers;
  for (const std::string& lun : folders_in(group_ + "/lun")) numbers.insert(lun.substr(lun.find('_') + 1));
  for (const std::string& adapter : folders_in(kLio + "/core")) {
    const unsigned long id =
        adapter.starts_with("iblock_") ? std::strtoul(&adapter[adapter.find('_') + 1], nullptr, 10) : 0;
    if (id >= kFirstAdapter && path_exists(store_of(std::to_string(id - kFirstAdapter))))
      numbers.insert(std::to_string(id - kFirstAdapter));
  }
  return {numbers.begin(), numbers.end()};
}

KernelTarget::State LioTarget::state() const {
  if (value_in(group_ + "/enable") == "1") return State::serving;
  return path_exists(folder_) || !present_luns().empty() ? State::partial : State::absent;
}

void LioTarget::remove_luns(Configfs& fs, const std::vector<std::string>& numbers) const {
  const std::vector<std::string> initiators = folders_in(group_ + "/acls");
  fs.in_parallel(numbers, [&](Configfs& part, const std::string& number) {
    for (const std::string& initiator : initiators)
      part.remove(std::string(group_).append("/acls/").append(initiator).append("/lun_").append(number));
    part.remove(group_ + "/lun/lun_" + number);
    part.remove(store_of(number));
  });
}

// A client would go on using its cached view of a disk that is exchanged under the same serial number.
std::vector<Disk> LioTarget::remove_old_luns(Configfs& fs) const {
  std::vector<std::string> unwanted = present_luns();
  std::vector<Disk> missing;
  for (const Disk& disk : target_.disks) {
    const std::string number = std::to_string(disk.number);
    const std::string store = store_of(number);
    const bool same_identity =
        path_exists(group_ + "/lun/lun_" + number + "/disk") && serial_in(store) == disk.identity;
    if (same_identity && !is_same_device(value_in(store + "/udev_path"), disk.device))
      fs.fail("LUN " + number + " would keep its serial number with another device; give it a new number or serial=");
    if (same_identity) {
      std::erase(unwanted, number);
    } else {
      missing.push_back(disk);
    }
  }
  remove_luns(fs, unwanted);
  return missing;
}

// The serial number and the model cannot change once the store is linked.
void LioTarget::add_lun(Configfs& fs, const Disk& disk) const {
  const std::string store = store_of(std::to_string(disk.number));
  const std::string lun = group_ + "/lun/lun_" + std::to_string(disk.number);
  fs.make(store.substr(0, store.rfind('/')));
  fs.make(store);
  fs.write(store + "/control", "udev_path=" + disk.device);
  fs.write(store + "/udev_path", disk.device);
  if (!fs.ok()) return;
  Configfs claim;
  claim.write(store + "/enable", "1");
  if (!claim.ok())
    return fs.fail("LIO cannot use " + disk.device + ", which may be in use: " + claim.outcome().error());
  fs.write(store + "/wwn/vpd_unit_serial", disk.identity);
  fs.write(store + "/wwn/product_id", disk.model);
  // LIO refuses this for a disk that cannot discard. It does not make sure that discarded blocks read as zeros.
  Configfs discards;
  discards.set(store + "/attrib/unmap_zeroes_data", "0");
  discards.write(store + "/attrib/emulate_tpu", "1");
  fs.make(lun);
  fs.link(store, lun + "/disk");
}

void LioTarget::remove_initiator(Configfs& fs, const std::string& name) const {
  const std::string folder = group_ + "/acls/" + name + "/";
  for (const std::string& lun : folders_in(folder)) {
    if (lun.starts_with("lun_")) fs.remove(folder + lun);
  }
  fs.remove(folder);
}

void LioTarget::apply_initiators(Configfs& fs, const ChapSecrets& chap) const {
  for (const std::string& name : folders_in(group_ + "/acls")) {
    if (std::ranges::count(target_.hosts, name) == 0) remove_initiator(fs, name);
  }
  for (const std::string& name : target_.hosts) {
    const std::string folder = group_ + "/acls/" + name;
    fs.make(folder);
    for (const Disk& disk : target_.disks) {
      const std::string lun = "/lun_" + std::to_string(disk.number);
      if (path_exists(folder + lun + "/disk")) continue;
      fs.make(folder + lun);
      fs.link(group_ + "/lun" + lun, folder + lun + "/disk");
    }
    set_credentials(fs, folder + "/auth", chap);
  }
  const bool open = target_.open;
  set_credentials(fs, group_ + "/auth", open ? chap : ChapSecrets());
  fs.set(group_ + "/attrib/authentication", chap.user.empty() ? "0" : "1");
  fs.set(group_ + "/attrib/demo_mode_write_protect", "0");
  fs.set(group_ + "/attrib/generate_node_acls", open ? "1" : "0");
}

// Logins are accepted last, when all LUNs exist.
Outcome LioTarget::apply() const {
  const auto chap = read_chap_file(target_.chap_file);
  if (!chap) return std::unexpected(chap.error());
  for (const char* module : {"iscsi_target_mod", "target_core_iblock"}) {
    if (Outcome loaded = load_module(module); !loaded) return loaded;
  }
  const auto opened = open_disks(target_.disks);
  if (!opened) return std::unexpected(opened.error());
  Configfs fs;
  for (const std::string& folder : {kLio + "/iscsi", folder_, group_}) fs.make(folder);
  std::map<std::string, Disk> missing;
  std::vector<std::string> numbers;
  for (Disk& disk : remove_old_luns(fs)) missing[numbers.emplace_back(std::to_string(disk.number))] = std::move(disk);
  fs.in_parallel(numbers, [&](Configfs& part, const std::string& number) { add_lun(part, missing.at(number)); });
  apply_initiators(fs, *chap);
  // LIO uses the larger of both sides' values, so the initiator needs this setting too.
  fs.set(group_ + "/param/DefaultTime2Wait", "0");
  for (const std::string& portal : folders_in(group_ + "/np")) {
    if (std::ranges::count(target_.portals, portal) == 0) fs.remove(group_ + "/np/" + portal);
  }
  for (const std::string& portal : target_.portals) {
    if (fs.ok() && !path_exists(group_ + "/np/" + portal)) free_port(portal);
    fs.make(group_ + "/np/" + portal);
  }
  enable(fs);
  return fs.outcome();
}

// Since Linux 6.4, the relative target port would depend on the order of the starts. It must be unique on the node.
void LioTarget::enable(Configfs& fs) const {
  constexpr unsigned long kFirstPort = 1024;
  constexpr unsigned long kTries = 16;
  const bool numbers_ports = path_exists(group_ + "/rtpi") && value_in(group_ + "/enable") != "1";
  const unsigned long first = kFirstPort + std::stoul(digits_for(target_.name).substr(0, 4), nullptr, 16) / 2;
  for (unsigned long port = first; numbers_ports && fs.ok() && port < first + kTries; ++port) {
    Configfs attempt;
    attempt.write(group_ + "/rtpi", std::to_string(port));
    attempt.write(group_ + "/enable", "1");
    if (attempt.ok()) return;
  }
  fs.set(group_ + "/enable", "1");
}

std::string LioTarget::warning() const {
  for (const Disk& disk : target_.disks) {
    const std::string number = std::to_string(disk.number);
    if (value_in(store_of(number) + "/pr/res_holder").starts_with("SPC-3 Reservation:"))
      return "a client has reserved LUN " + number + ", and would lose that in a move; release the reservation";
  }
  return {};
}

Outcome LioTarget::remove() const {
  Configfs fs;
  if (path_exists(group_)) fs.set(group_ + "/enable", "0");
  for (const std::string& portal : folders_in(group_ + "/np")) fs.remove(group_ + "/np/" + portal);
  remove_luns(fs, present_luns());
  for (const std::string& name : folders_in(group_ + "/acls")) remove_initiator(fs, name);
  fs.remove(group_);
  fs.remove(folder_);
  return fs.outcome();
}

}  // namespace hapair::block
