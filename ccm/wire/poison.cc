#include "ccm/wire/poison.h"

namespace hapair::ccm {

std::string_view text_of(PoisonState state) {
  switch (state) {
    case PoisonState::none:
      return "none";
    case PoisonState::accepted:
      return "accepted";
    case PoisonState::stopped:
      return "stopped";
    case PoisonState::resetting:
      return "resetting";
    case PoisonState::cannot:
      return "cannot";
  }
  return "unknown";
}

std::string_view text_of(PoisonReason reason) {
  switch (reason) {
    case PoisonReason::none:
      return "no error";
    case PoisonReason::no_reset:
      return "its ccm.poison.reset is \"none\"";
    case PoisonReason::no_watchdog:
      return "its ccmd holds no watchdog";
    case PoisonReason::watchdog_failed:
      return "its watchdog did not reset it after feeding stopped";
    case PoisonReason::sysrq_failed:
      return "its kernel refused the sysrq reset";
  }
  return "unknown reason";
}

bool is_final(PoisonProgress progress) {
  switch (progress) {
    case PoisonProgress::none:
    case PoisonProgress::written:
    case PoisonProgress::accepted:
    case PoisonProgress::resetting:
      return false;
    case PoisonProgress::stopped:
    case PoisonProgress::cannot:
    case PoisonProgress::no_rail:
    case PoisonProgress::not_known:
    case PoisonProgress::lost:
    case PoisonProgress::restarted:
    case PoisonProgress::rebooted:
      return true;
  }
  return false;
}

}  // namespace hapair::ccm
