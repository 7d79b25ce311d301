// The settings of an included file that could not mean in a pool's server what they mean in plain Samba.
#pragma once

#include <string>
#include <vector>
#include "agent/types/smb/samba_sections.h"
#include "agent/types/smb/smb_settings.h"

namespace hapair::files {

// A sentence for each, which quotes the setting. `text` is that of read_include(). Pure.
std::vector<std::string> refused_settings(const SmbServer& server, const std::string& directory,
                                          const std::string& text);
// Whether Samba reads further settings, which hapair cannot see. Those are among the refused ones.
bool has_unseen_settings(const SambaSections& written);

// hapaird's rules may run no program. So a running server saves those sentences for them, a line for each.
std::string refused_settings_file(const std::string& netns);

}  // namespace hapair::files
