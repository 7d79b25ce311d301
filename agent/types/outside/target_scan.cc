// The node's own iSCSI and NVMe targets: those that targetcli and nvmetcli restore at boot, and those in the kernel.
#include <fmt/core.h>
#include <algorithm>
#include <filesystem>
#include <nlohmann/json.hpp>
#include "agent/base/os/folders.h"
#include "agent/types/files/settings.h"
#include "agent/types/outside/node_scan.h"

namespace hapair::cli::outside {
namespace {

using Saved = nlohmann::ordered_json;

constexpr const char* kSavedLio = "/etc/rtslib-fb-target/saveconfig.json";
constexpr const char* kSavedNvmet = "/etc/nvmet/config.json";

std::string saved_text(const Saved& object, const std::string& path) {
  const Saved::json_pointer pointer(path);
  return object.contains(pointer) && object[pointer].is_string() ? object[pointer].get<std::string>() : "";
}

// The items of a member that is a list.
std::vector<Saved*> saved_items(Saved& object, const char* key) {
  std::vector<Saved*> items;
  if (!object.contains(key) || !object[key].is_array()) return items;
  for (Saved& item : object[key]) items.push_back(&item);
  return items;
}

void erase_saved(Saved& object, const char* key, const std::function<bool(const Saved&)>& matches) {
  if (!saved_items(object, key).empty()) std::erase_if(object[key].get_ref<Saved::array_t&>(), matches);
}

void remove_lio_lun(Saved& group, const std::string& store) {
  std::vector<Saved> numbers;
  erase_saved(group, "luns", [&](const Saved& lun) {
    if (saved_text(lun, "/storage_object") != store) return false;
    numbers.push_back(lun.value("index", Saved()));
    return true;
  });
  for (Saved* initiator : saved_items(group, "node_acls")) {
    erase_saved(*initiator, "mapped_luns", [&numbers](const Saved& lun) {
      return lun.contains("tpg_lun") && std::ranges::count(numbers, lun["tpg_lun"]) > 0;
    });
  }
}

// A target goes with its last LUN, because its portal would keep the pool's target from listening.
void remove_lio_disk(Saved& saved, const std::string& device) {
  std::vector<std::string> stores;
  erase_saved(saved, "storage_objects", [&](const Saved& store) {
    if (saved_text(store, "/dev") != device) return false;
    stores.push_back(fmt::format("/backstores/{}/{}", saved_text(store, "/plugin"), saved_text(store, "/name")));
    return true;
  });
  std::vector<std::string> emptied;
  for (Saved* target : saved_items(saved, "targets")) {
    std::size_t before = 0;
    std::size_t after = 0;
    for (Saved* group : saved_items(*target, "tpgs")) {
      before += saved_items(*group, "luns").size();
      for (const std::string& store : stores) remove_lio_lun(*group, store);
      after += saved_items(*group, "luns").size();
    }
    if (before > 0 && after == 0) emptied.push_back(saved_text(*target, "/wwn"));
  }
  erase_saved(saved, "targets",
              [&emptied](const Saved& target) { return std::ranges::count(emptied, saved_text(target, "/wwn")) > 0; });
}

void remove_nvmet_disk(Saved& saved, const std::string& device) {
  std::vector<Saved> emptied;
  for (Saved* subsystem : saved_items(saved, "subsystems")) {
    const bool had_disks = !saved_items(*subsystem, "namespaces").empty();
    erase_saved(*subsystem, "namespaces",
                [&](const Saved& disk) { return saved_text(disk, "/device/path") == device; });
    if (had_disks && saved_items(*subsystem, "namespaces").empty())
      emptied.emplace_back(saved_text(*subsystem, "/nqn"));
  }
  const auto is_emptied = [&emptied](const Saved& name) { return std::ranges::count(emptied, name) > 0; };
  erase_saved(saved, "subsystems", [&](const Saved& subsystem) { return is_emptied(saved_text(subsystem, "/nqn")); });
  for (Saved* port : saved_items(saved, "ports")) erase_saved(*port, "subsystems", is_emptied);
}

Owner owner_of_target_disk(NodeScan& scan, const std::string& device) {
  if (!device.starts_with('/')) return std::nullopt;
  Owner owner = scan.owner_of_source(device);
  if (!owner && !device.starts_with("/dev/")) owner = scan.owner_of_folder(device);
  const bool restores_it = owner && scan.pool_runs(owner->pool, {"rtslib-fb-targetctl.service", "target.service",
                                                                 "targetcli.service", "nvmet.service"});
  return restores_it ? std::nullopt : owner;
}

void judge_saved_disk(NodeScan& scan, const std::string& file, const std::string& device,
                      void (*remove)(Saved&, const std::string&)) {
  const Owner owner = owner_of_target_disk(scan, device);
  if (!owner) return;
  const auto edit = [device, remove](const std::string& content) {
    Saved saved = Saved::parse(content, nullptr, false);
    if (saved.is_discarded()) return content;
    remove(saved, device);
    return saved.dump(2) + "\n";
  };
  scan.report({*owner,
               fmt::format("{} has {}, so a boot exports it without hapair", file, device),
               {.what = "remove the pools' disks from " + file, .file = file, .edit = edit}});
}

// targetcli also saves a pool's running target. The drop-in of the iSCSI type then keeps the file from being restored.
bool is_lio_restore_blocked(const std::string& saved) {
  const std::string folder = "/etc/systemd/system/rtslib-fb-targetctl.service.d/";
  return path_exists(folder + "hapair.conf") &&
         std::ranges::any_of(files::split_trimmed(settings_in(folder + "hapair-targets"), "\n"),
                             [&saved](const std::string& name) { return saved.contains(name); });
}

}  // namespace

void scan_saved_targets(NodeScan& scan) {
  const std::string lio_text = settings_in(kSavedLio);
  Saved lio = Saved::parse(is_lio_restore_blocked(lio_text) ? "" : lio_text, nullptr, false);
  for (const Saved* store : saved_items(lio, "storage_objects"))
    judge_saved_disk(scan, kSavedLio, saved_text(*store, "/dev"), remove_lio_disk);
  Saved nvmet = Saved::parse(settings_in(kSavedNvmet), nullptr, false);
  for (Saved* subsystem : saved_items(nvmet, "subsystems")) {
    for (const Saved* disk : saved_items(*subsystem, "namespaces"))
      judge_saved_disk(scan, kSavedNvmet, saved_text(*disk, "/device/path"), remove_nvmet_disk);
  }
}

// Its clients may be writing, so only the user removes it.
void scan_kernel_targets(NodeScan& scan) {
  for (const auto& [pattern, tool] : {std::pair{"/sys/kernel/config/target/core/*/*/udev_path", "targetcli"},
                                      {"/sys/kernel/config/nvmet/subsystems/*/namespaces/*/device_path", "nvmetcli"}}) {
    for (const std::string& file : paths_matching(pattern)) {
      // hapair's own agent has made such a backstore. If it runs in the wrong place, it is a stray resource.
      if (file.starts_with("/sys/kernel/config/target/") && file.contains("/hapair-")) continue;
      const std::string path = value_in(file);
      const agent::Usage disk{agent::Usage::Kind::device, path};
      const auto device = scan.resolver().device_of(disk);
      if (!device || scan.is_started(*device) || scan.is_started(disk)) continue;
      const Owner owner = owner_of_target_disk(scan, path);
      if (!owner) continue;
      scan.report({.resource = *owner,
                   .text = fmt::format("this node exports {} without hapair, as {}", path,
                                       std::filesystem::path(file).parent_path().string()),
                   .manual_remedy = fmt::format("if that is the right disk, delete that export with {}", tool)});
    }
  }
}

}  // namespace hapair::cli::outside
