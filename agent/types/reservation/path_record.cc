#include "agent/types/reservation/path_record.h"

#include <unistd.h>

#include <sstream>

#include "ccm/base/fd.h"
#include "ccm/base/join.h"
#include "ccm/base/replace_file.h"

namespace hapair::agent {

PathRecord::Content PathRecord::read() const {
  constexpr std::size_t kLargestBytes = 65536;
  std::istringstream words(read_file(file_, kLargestBytes).value_or(""));
  Content content;
  words >> content.keys;
  for (std::string id; words >> id;) content.ids.insert(id);
  return content;
}

void PathRecord::write(const Content& content) const {
  const std::string text = std::to_string(content.keys) + " " + joined(content.ids, " ") + "\n";
  if (!replace_file(file_, text, Durability::until_reboot)) ::unlink(file_.c_str());
}

}  // namespace hapair::agent
