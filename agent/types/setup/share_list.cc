#include "agent/types/setup/share_list.h"

#include "agent/base/os/text.h"

namespace hapair::cli {

ShareList client_list(std::string_view parameter, bool open_if_empty) {
  return {.key = "clients",
          .parameter = parameter,
          .name_of = [](const std::string& entry) { return in_lower_case(entry.substr(0, entry.find('('))); },
          .has_words = true,
          .open_if_empty = open_if_empty};
}

}  // namespace hapair::cli
