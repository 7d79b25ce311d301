// Who may use a pool's Samba server: the restrictions of its parameters and those of its included file, together. Pure.
#pragma once

#include <string>
#include "agent/types/smb/samba_sections.h"
#include "agent/types/smb/smb_settings.h"

namespace hapair::files {

// The `read list` of a read-only share. It changes nothing for a new client. But when smbd checks a connected client
// again, it reads only the lists, and would not notice that `read only` now applies to that client.
inline constexpr const char* kEveryUser = "S-1-1-0";

// Each share gets all of its lists, even the empty ones, because a reload keeps a setting that is left out.
class SambaAccess {
 public:
  // `included` has the effective sections of that file alone. Unless those are `complete`, its lists are left alone.
  // `strangers` are the users who must not log in, as Samba lists them.
  SambaAccess(SambaSections included, bool complete, std::string strangers);

  // These return settings that follow the included file. `clients` is a value of `hosts allow`, or empty for any host.
  [[nodiscard]] std::string of_server(const std::string& clients) const;
  [[nodiscard]] std::string of_own_share(const SmbShare& share) const;
  [[nodiscard]] std::string of_included_share(const SambaSection& share) const;

 private:
  SambaSections included_;
  bool complete_;
  std::string strangers_;
};

}  // namespace hapair::files
