#include "agent/types/iscsi/lio_target.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <set>
#include <utility>
#include "agent/base/os/folders.h"
#include "agent/base/os/text.h"
#include "agent/types/block/backing_disks.h"
#include "agent/types/iscsi/stuck_logins.h"
#include "ccm/base/port_eviction.h"

namespace hapair::block {
namespace {

const std::string kLio = "/sys/kernel/config/target";
// Each LUN number has its own adapter, so that its store can be removed in parallel with the others.
constexpr unsigned long kFirstAdapter = 748000;

std::string serial_in(const std::string& store) {
  const std::string line = value_in(store + "/wwn/vpd_unit_serial");
  return line.substr(std::min(line.find(": "), line.size() - 2) + 2);
}

bool is_reserved(const std::string& store) {
  return value_in(store + "/pr/res_holder").starts_with("SPC-3 Reservation:");
}

std::string block_size_of(const Disk& disk, const std::string& store) {
  return disk.block_bytes == 0 ? value_in(store + "/attrib/hw_block_size") : std::to_string(disk.block_bytes);
}

// LIO accepts a size below the device's, whose reads and writes would then fail.
void set_block_size(Configfs& fs, const Disk& disk, const std::string& store) {
  if (disk.block_bytes == 0) return;
  if (disk.block_bytes < parse_number<std::uint32_t>(value_in(store + "/attrib/hw_block_size")))
    fs.fail(disk.device + " has larger blocks than its block_size=; remove that");
  fs.set(store + "/attrib/block_size", block_size_of(disk, store));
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
      store_name_("hapair-" + digits_for(target_.name).substr(0, 16)),
      reservations_(target_.reservation_folder, store_name_) {}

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
    if (same_identity && value_in(store + "/attrib/block_size") != block_size_of(disk, store))
      fs.fail("LUN " + number + " would change its block size under its clients; stop the pool first");
    if (same_identity) {
      std::erase(unwanted, number);
    } else {
      missing.push_back(disk);
    }
  }
  remove_luns(fs, unwanted);
  return missing;
}

// An initiator that is no longer listed has lost its registrations. They also leave the file, or they would return with
// the initiator.
Registrations LioTarget::saved_registrations(Configfs& fs, const Disk& disk) const {
  if (target_.reservation_folder.empty()) return {};
  auto saved = reservations_.read(disk.identity);
  if (!saved) {
    fs.fail(saved.error());
    return {};
  }
  Registrations kept = target_.open ? *saved : only_those_of(target_.hosts, *saved);
  if (kept == *saved || !fs.ok()) return kept;
  if (const Outcome written = reservations_.keep_only(target_.hosts, disk.identity); !written) fs.fail(written.error());
  return kept;
}

// LIO accepts a saved registration even if it never applies it, and a fenced client could then write.
void LioTarget::confirm_reservations(Configfs& fs) const {
  if (value_in(group_ + "/enable") == "1") return;
  for (const Disk& disk : target_.disks) {
    const std::string number = std::to_string(disk.number);
    const bool held = std::ranges::any_of(saved_registrations(fs, disk), &Registration::held_type);
    if (fs.ok() && held && !is_reserved(store_of(number)))
      fs.fail("LIO has not restored the reservation of LUN " + number + "; see the kernel's log");
  }
}

std::set<std::string> LioTarget::add_luns(Configfs& fs, const std::vector<Disk>& disks) const {
  std::map<std::string, std::pair<Disk, Registrations>> luns;
  std::vector<std::string> numbers;
  std::set<std::string> registrants;
  for (const Disk& disk : disks) {
    Registrations saved = saved_registrations(fs, disk);
    if (!fs.ok()) return {};
    for (const Registration& each : saved) registrants.insert(each.initiator);
    luns[numbers.emplace_back(std::to_string(disk.number))] = {disk, std::move(saved)};
  }
  fs.in_parallel(numbers, [&](Configfs& part, const std::string& number) {
    add_lun(part, luns.at(number).first, luns.at(number).second);
  });
  return registrants;
}

// LIO applies each registration when its initiator gets the LUN. force_pr_aptpl saves them for every client.
void LioTarget::set_up_reservations(Configfs& fs, const Disk& disk, const Registrations& saved) const {
  const std::string store = store_of(std::to_string(disk.number));
  if (target_.refuses_reservations) return fs.write(store + "/attrib/emulate_pr", "0");
  // PREEMPT AND ABORT also aborts the sender's own commands. With a status for those, LIO would wait for an
  // acknowledgement that only the waiting thread can receive.
  fs.write(store + "/attrib/emulate_tas", "0");
  if (target_.reservation_folder.empty()) return use_node_folder(disk.identity);
  reservations_.link(fs, disk.identity);
  fs.write(store + "/attrib/force_pr_aptpl", "1");
  for (const Registration& each : saved)
    fs.write(store + "/pr/res_aptpl_metadata", metadata_of(each, target_.name, disk.number));
}

// None of these settings can change once the store is linked.
void LioTarget::add_lun(Configfs& fs, const Disk& disk, const Registrations& saved) const {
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
  set_block_size(fs, disk, store);
  set_up_reservations(fs, disk, saved);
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

// An open target lists the initiators with saved registrations too. Otherwise their reservation would apply only from
// their next login, and a fenced client could write until then.
void LioTarget::apply_initiators(Configfs& fs, const ChapSecrets& chap, std::set<std::string> names) const {
  names.insert(target_.hosts.begin(), target_.hosts.end());
  for (const std::string& name : folders_in(group_ + "/acls")) {
    if (target_.open && !target_.reservation_folder.empty()) names.insert(name);
    if (names.contains(name)) continue;
    remove_initiator(fs, name);
    for (const Disk& disk : target_.disks) saved_registrations(fs, disk);
  }
  for (const std::string& name : names) {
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
  // Ends the sessions that have logged in without CHAP. apply() enables the group again.
  if (!chap.user.empty() && value_in(group_ + "/attrib/authentication") == "0") fs.set(group_ + "/enable", "0");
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
  if (Outcome kept = target_.reservation_folder.empty() ? Outcome() : reservations_.open(); !kept) return kept;
  const auto opened = open_disks(target_.disks);
  if (!opened) return std::unexpected(opened.error());
  Configfs fs;
  for (const std::string& folder : {kLio + "/iscsi", folder_, group_}) fs.make(folder);
  const std::vector<Disk> missing = remove_old_luns(fs);
  apply_initiators(fs, *chap, add_luns(fs, missing));
  confirm_reservations(fs);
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

bool LioTarget::is_stuck() const { return logins_are_stuck(target_.portals); }

std::string LioTarget::warning() const {
  if (!target_.reservation_folder.empty()) return reservations_.warning();
  for (const Disk& disk : target_.disks) {
    if (const std::string number = std::to_string(disk.number); is_reserved(store_of(number)))
      return "a client has reserved LUN " + number +
             ", and would lose that in a move; release the reservation, or set the parameter reservations";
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
  return fs.ok() ? reservations_.close() : fs.outcome();
}

}  // namespace hapair::block
