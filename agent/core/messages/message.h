// Decisions emit a message: a struct with typed fields. Its render() in this folder produces the text.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "agent/core/model/engine_events.h"
#include "agent/core/model/model.h"

namespace hapair::agent::msg {

// Selects the commands and terms that a text mentions.
struct Wording {
  bool pacemaker = false;
  bool corosync = false;  // leases rest on Corosync's quorum
  bool options = true;    // the reader can add an option to a command
};

struct Names {
  std::string_view self;
  std::string_view partner;
  std::string_view pool;  // empty in a message about the node
  Wording wording;

  // `advice` names an option of the refused command.
  [[nodiscard]] std::string_view if_options(std::string_view advice) const { return wording.options ? advice : ""; }
};

// An entry of the event log. `kind` is stable; deploy/journal/hapair.catalog explains each one.
struct Message {
  Severity severity = Severity::info;
  std::string kind;
  std::string text;
  std::vector<std::pair<std::string, std::string>> fields{};
};

// The names of `pools`, separated by commas.
std::string list_of(const EngineConfig& config, const std::vector<PoolIndex>& pools);
// "once" or "3 times".
std::string times(int count);
// `detail` after a colon, or nothing if it is empty.
std::string after_colon(std::string_view detail);

}  // namespace hapair::agent::msg
