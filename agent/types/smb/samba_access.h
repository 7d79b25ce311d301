// Who may use a pool's Samba server: the restrictions of its parameters and those of its included file, together. Pure.
#pragma once

#include <string>
#include "agent/types/smb/samba_sections.h"
#include "agent/types/smb/smb_settings.h"

namespace hapair::files {

// The `read list` of a read-only share. It changes nothing for a new client. But when smbd checks a connected client
// again, it reads only the lists, and would not notice that `read only` now applies to that client.
inline constexpr const char* kEveryUser = "S-1-1-0";

// For a name from setting_in().
bool is_host_list(const std::string& name);
// A host must pass two pairs of lists, the server's and its share's, and Samba cannot merge two into one. So the
// parameter `clients` takes the server's place, and an included file's global lists move to each share. This returns
// whether that is impossible, because a share has lists too.
bool needs_three_host_lists(const SambaSections& written);

// Each share gets all of its lists, even the empty ones, because a reload keeps a setting that is left out.
class SambaAccess {
 public:
  // The sections are those of the included file alone. `clients` is a value of `hosts allow`, or empty for any host.
  // `strangers` are the users who must not log in, as Samba lists them.
  SambaAccess(const SambaSections& written, SambaSections effective, std::string clients, std::string strangers);

  // These return settings that follow the included file. The first continues [global], and may open a section.
  [[nodiscard]] std::string of_server() const;
  [[nodiscard]] std::string of_own_share(const SmbShare& share) const;
  [[nodiscard]] std::string of_included_share(const SambaSection& share) const;

 private:
  // The file's global lists as the share's settings. Empty if they stay where they are.
  [[nodiscard]] std::string moved_host_lists(const SambaSection& share) const;

  SambaSections included_;
  std::string clients_;
  std::string strangers_;
  bool complete_;            // otherwise hapair cannot see all of the file's lists, and leaves them alone
  bool takes_server_lists_;  // for `clients`
};

}  // namespace hapair::files
