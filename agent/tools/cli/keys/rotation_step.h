// The steps of a key rotation on one node. Both nodes complete a step before either starts the next, so each always
// accepts the key that the other signs with. Every step can be repeated.
#pragma once

#include <array>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

#include "ccm/wire/key_file.h"

namespace hapair::cli {

enum class RotationStep : std::uint8_t {
  accept,  // also accept the new key
  use,     // sign with the new key
  finish,  // stop accepting the old key
};
inline constexpr std::array kRotationSteps{RotationStep::accept, RotationStep::use, RotationStep::finish};
std::string_view text_of(RotationStep step);

std::expected<ccm::PairKeys, std::string> after_step(ccm::PairKeys keys, RotationStep step, const ccm::Key& next);

}  // namespace hapair::cli
