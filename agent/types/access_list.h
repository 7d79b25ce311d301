// Who may do what with the exports, shares and disks of a resource.
#pragma once

#include <map>
#include <string>
#include <vector>

namespace hapair::agent {

struct Grant {
  static constexpr unsigned kConnect = 1U << 0U;
  static constexpr unsigned kRead = 1U << 1U;
  static constexpr unsigned kWrite = 1U << 2U;
  static constexpr unsigned kRoot = 1U << 3U;
  static constexpr unsigned kOwnIds = 1U << 4U;  // its users are not all mapped to one
  static constexpr unsigned kNoChap = 1U << 5U;

  std::string who;
  // It covers each client whose key begins with this. So an empty key covers everyone.
  std::string key;
  unsigned rights = 0;
  int rank = 0;                // the server prefers a lower one
  bool may_match_any = false;  // it is matched by name, so it may cover clients that others list by address
  bool is_one_host = false;
};

// By object. A client gets the first grant that covers it. If there is none, it gets that of the object above, as in a
// path.
using AccessList = std::map<std::string, std::vector<Grant>>;

}  // namespace hapair::agent
