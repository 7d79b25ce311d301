// The recipe for reserved disks.
#include "agent/types/setup/type_setup.h"

namespace hapair::cli {
namespace {

class ReservationSetup final : public TypeSetup {
 public:
  void add_resources(Recipe& recipe) const override {
    if (recipe.pool.reserved) recipe.resources.emplace_back(R"(        {"name": "disks", "type": "scsi:reservation"})");
  }
};

}  // namespace

const TypeSetup& reservation_setup() {
  static const ReservationSetup kSetup;
  return kSetup;
}

}  // namespace hapair::cli
