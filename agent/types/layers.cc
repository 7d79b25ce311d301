// The registry of storage layers.
#include <algorithm>
#include <array>
#include "agent/storage/layer.h"

namespace hapair::agent {

const StorageLayer& zfs_layer();
const StorageLayer& lvm_layer();
const StorageLayer& drbd_layer();
const StorageLayer& md_layer();

// ZFS precedes LVM, because any folder in /dev could be a volume group's.
std::span<const StorageLayer* const> storage_layers() {
  static const std::array kLayers{&zfs_layer(), &lvm_layer(), &drbd_layer(), &md_layer()};
  return kLayers;
}

const StorageLayer* layer_named(std::string_view text) {
  const auto found = std::ranges::find(storage_layers(), text.substr(0, text.find_first_of(":/")),
                                       [](const StorageLayer* layer) { return layer->traits.prefix; });
  return found == storage_layers().end() ? nullptr : *found;
}

const StorageLayer* layer_for(Usage::Kind usage) {
  const auto found =
      std::ranges::find(storage_layers(), usage, [](const StorageLayer* layer) { return layer->traits.usage; });
  return found == storage_layers().end() ? nullptr : *found;
}

}  // namespace hapair::agent
