// The dashboard's view of its hapaird. All pages share one status, and the last one is kept when hapaird goes away.
// Thread-safe.
#pragma once

#include <condition_variable>
#include <expected>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

#include "agent/tools/client/contact.h"
#include "agent/tools/dashboard/web_server.h"

namespace hapair::dashboard {

class NodeDaemon {
 public:
  // A hapaird of another pair or node counts as absent. Empty names match any.
  NodeDaemon(const std::string& socket, std::string pair, std::string node);

  [[nodiscard]] const cli::Common& contact() const { return contact_; }
  // The status is at most a fifth of a second old.
  std::expected<std::shared_ptr<const control::v1::StatusReply>, std::string> status();
  // What `hapair status --json` prints. A failure also has the "last" status and its "age_ms", if there is one.
  WebResponse status_response();

 private:
  void refresh();
  void keep_fresh(const std::stop_token& stop);

  cli::Common contact_;
  const std::string pair_;
  const std::string node_;
  std::mutex mutex_;  // guards the members up to the next blank line, also while hapaird is asked
  std::optional<Instant> asked_at_;
  std::string problem_;
  std::shared_ptr<const control::v1::StatusReply> last_;
  Instant last_at_;
  std::optional<WebResponse> response_;  // for `last_`

  std::jthread thread_;
};

}  // namespace hapair::dashboard
