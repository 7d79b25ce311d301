#include "agent/tools/cli/keys/rotation_step.h"

#include <utility>

namespace hapair::cli {

std::string_view text_of(RotationStep step) {
  switch (step) {
    case RotationStep::accept:
      return "accept";
    case RotationStep::use:
      return "use";
    case RotationStep::finish:
      return "finish";
  }
  return "unknown";
}

std::expected<ccm::PairKeys, std::string> after_step(ccm::PairKeys keys, RotationStep step, const ccm::Key& next) {
  using Stage = ccm::RotationStage;
  if (keys.current == next) {
    if (step != RotationStep::finish) return keys;
    keys.other.reset();
    keys.stage = Stage::none;
    return keys;
  }
  if (step == RotationStep::accept && keys.stage != Stage::switched) {
    keys.other = next;
    keys.stage = Stage::accepting;
    return keys;
  }
  if (step == RotationStep::use && keys.stage == Stage::accepting && keys.other == next) {
    keys.other = std::exchange(keys.current, next);
    keys.stage = Stage::switched;
    return keys;
  }
  return std::unexpected("this node is in the middle of another key rotation");
}

}  // namespace hapair::cli
